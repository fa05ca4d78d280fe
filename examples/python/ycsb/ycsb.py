"""The accounts of the benchmark YCSB+T, with its transfer."""

from sfc import entity


class Overdraft(Exception):
    pass


@entity
class Account:
    def __init__(self, key: str, balance: int) -> None:
        self.key = key
        self.balance = balance

    def __key__(self) -> str:
        return self.key

    def read(self) -> tuple[str, int]:
        return self.key, self.balance

    def update(self, balance: int) -> None:
        self.balance = balance

    def credit(self, amount: int) -> None:
        self.balance += amount

    def transfer(self, to: Account, amount: int) -> None:
        if amount > self.balance:
            raise Overdraft(f"{self.key} lacks {amount - self.balance}")
        self.balance -= amount
        to.credit(amount)
