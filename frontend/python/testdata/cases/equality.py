"""Compares dataclasses with themselves, and with their copies from other entities."""

import math
from dataclasses import dataclass

from sfc import entity


@dataclass(frozen=True)
class Line:
    count: int
    tags: tuple[str, int] = ("a", 1)


@dataclass
class Reading:
    values: list[float]


@dataclass
class Ring:
    next: Ring | None = None


@entity
class Cart:
    def __init__(self, key: int):
        self.key = key
        self.lines = [Line(1), Line(2)]

    def __key__(self) -> int:
        return self.key

    def first(self) -> Line:
        return self.lines[0]

    def has(self, line: Line) -> bool:
        return line in self.lines

    def compare(self, other: Cart):
        line = other.first()
        return line == other.first(), line != self.first(), other.has(line), other.has(Line(3))


def with_nan(x: float):
    a, b = Reading([math.inf - math.inf, x]), Reading([math.inf - math.inf, x])
    same = a
    return a == same, a == b


def with_cycle():
    ring = Ring()
    ring.next = ring
    return ring == ring.next, ring == Ring()
