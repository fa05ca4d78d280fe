"""The program of kinds.tar, a backup with a value of each kind. Later releases must read it."""

import uuid
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from enum import Enum

from sfc import entity


class Color(Enum):
    RED = "red"


@dataclass
class Point:
    type: Color
    at: tuple[int, float]


@entity
class Kinds:
    def __init__(self, name: str, number: int):
        self.name = name
        self.number = number
        self.points = [Point(Color.RED, (1, 0.5)), None]
        self.same = self.points
        self.order = {"b": date(2027, 1, 9), "": date.min, "a": date.max}
        self.members = {3, 1}
        self.times = (datetime(2027, 1, 9, 12, tzinfo=UTC), datetime.min, timedelta(seconds=-1))
        self.id = uuid.UUID("c9bf9e57-1685-4c89-bafb-ff5af830be8a")
        self.long_list = [f"item {i}" for i in range(3000)]
        self.long_dict = {-i: i for i in range(3000)}

    def __key__(self):
        return f"{self.name}-{self.number}"

    def show(self):
        self.same.append(None)
        self.order["c"] = date.min
        return self.points, list(self.order.items()), self.members, self.times, self.id, self.long_list[2999], list(self.long_dict)[-1]
