# A program that is written directly in the IR (docs/internals/ir.md). In Python it might read:
#
#   class Wallet:
#       def key(self): return self.owner
#       def receive(self, amount): self.coins += amount
#       def pay(self, amount, to):
#           to.receive(amount)
#           if self.coins < amount: raise Error("not enough coins")
#           self.coins -= amount
ir: sfc/v1
id: example.com/wallet
name: wallet
version: 1
types:
  Wallet: {struct: [{owner: string}, {coins: int}]}
entities:
  Wallet: {key: Wallet.Key}
externs:
  go:errors.New: {params: [string], results: [error], bytes: "64"}
funcs:
  NewWallet:
    creates: Wallet
    exported: true
    params: [{owner: string}, {coins: int}]
    results: [ref Wallet]
    locals: {draft: ptr Wallet, wallet: ref Wallet}
    blocks:
      build:
        do:
          - {new: Wallet, to: {struct: Wallet, fields: {owner: owner, coins: coins}}, into: draft}
        end: {create: draft, into: wallet, then: done}
      done: {end: {return: [wallet]}}
  Wallet.Key:
    entity: Wallet
    self: w
    results: [string]
    blocks:
      entry: {end: {return: [{field: [w, owner]}]}}
  Wallet.Receive:
    entity: Wallet
    self: w
    params: [{amount: int}]
    blocks:
      entry:
        do:
          - {set: {field: [w, coins]}, to: {add: [{field: [w, coins]}, amount]}}
        end: {return: []}
  Wallet.Pay:
    entity: Wallet
    self: w
    exported: true
    params: [{amount: int}, {to: ref Wallet}]
    results: [error]
    locals: {err: error}
    blocks:
      entry: {end: {invoke: Wallet.Receive, on: to, args: [amount], then: check}}
      check: {end: {if: {lt: [{field: [w, coins]}, amount]}, then: fail, else: debit}}
      fail:
        do:
          - {extern: go:errors.New, args: [{string: not enough coins}], into: [err]}
        end: {return: [err]}
      debit:
        do:
          - {set: {field: [w, coins]}, to: {sub: [{field: [w, coins]}, amount]}}
        end: {return: [{nil: error}]}
