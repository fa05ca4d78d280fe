"""The running example of the paper: a user buys an item."""

from sfc import entity


class NegativeAmount(ValueError):
    pass


@entity
class Item:
    def __init__(self, name: str, price: int) -> None:
        self.name = name
        self.price = price
        self.stock = 0

    def __key__(self) -> str:
        return self.name

    def update_stock(self, change: int) -> bool:
        if self.stock + change < 0:
            return False
        self.stock += change
        return True


@entity
class User:
    def __init__(self, name: str, balance: int = 0) -> None:
        self.name = name
        self.balance = balance
        self.bought: dict[str, int] = {}

    def __key__(self) -> str:
        return self.name

    def buy_item(self, amount: int, item: Item) -> bool:  # item may be on another machine
        total = amount * item.price
        if self.balance < total or not item.update_stock(-amount):
            return False
        if amount < 0:
            raise NegativeAmount(f"cannot buy {amount} pieces")  # also undoes the change of the stock
        self.balance -= total
        self.bought[item.name] = self.bought.get(item.name, 0) + amount
        return True
