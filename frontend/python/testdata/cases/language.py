# ruff: noqa: UP006, UP035, UP037, UP045
"""Classes, inference, scopes and control flow."""

from dataclasses import dataclass, field, replace
from enum import Enum, IntEnum, StrEnum, auto
from typing import Dict, Final, List, Optional

from sfc import AlreadyExists, InvalidArgument, NotFound, delete, entity, exists, get

TIMES = 30
RATES: Final = {"a": 2, "b": 3}
LIMIT = 2 * RATES["b"]
Cents = int
type Names = list[str]


class Color(Enum):
    RED = auto()
    GREEN = auto()
    CRIMSON = 1

    def other(self) -> "Color":
        return Color.GREEN if self is Color.RED else Color.RED


class Size(StrEnum):
    SMALL = auto()
    LARGE = "b"


class Level(IntEnum):
    NONE = 0
    HIGH = 3


class Mode(str, Enum):
    ON = "a"


class ShopError(Exception):
    pass


class Short(ShopError):
    def __init__(self, name: str, missing: int):
        super().__init__(f"{name} lacks {missing}")
        self.missing = missing


class Silent(KeyError):
    def __init__(self, a: int, b: str):
        self.a = a


@dataclass(frozen=True, order=True)
class Point:
    x: int
    y: int = 7

    @property
    def size(self):
        return abs(self.x % 100) + self.y % 100

    @classmethod
    def origin(cls):
        return cls(0, 0)


@dataclass
class Node:
    value: int
    children: list["Node"] = field(default_factory=list)
    type: str = "leaf"

    def total(self) -> int:
        return self.value + sum(child.total() for child in self.children)


@dataclass
class Positive:
    n: int

    def __post_init__(self):
        if self.n < 0:
            raise ValueError("negative")
        self.n %= 10


class Tracer:
    STEP = 2

    def __init__(self, suppress):
        self.log = []
        self.suppress = suppress

    def __enter__(self):
        self.log.append("in")
        return self

    def __exit__(self, kind, error, traceback):
        self.log.append("out" if kind is None else f"{kind.__name__} {error}")
        return self.suppress

    def __str__(self):
        return "/".join(self.log * self.STEP)


@entity
class Shelf:
    SLOTS = 3

    def __init__(self, name: str, first: int = 4):
        self.name = name
        self._check(first)
        self.items = [first]
        self.counts = {}
        self.groups = {}
        self.best = None
        self.owner: Optional["Clerk"] = None
        self.tags = set()
        self.range = Point(first)

    def _check(self, n):
        if n == -1:
            raise ShopError(self.name)

    def __key__(self):
        return self.name

    def __repr__(self):
        return f"<{self.name}>"

    def count(self, word: str) -> Dict[str, int]:
        self.counts[word] = self.counts.get(word, 0) + 1
        if len(word) not in self.groups:
            self.groups[len(word)] = []
        self.groups[len(word)].append(word)
        self.tags.add(Size.SMALL if word else Size.LARGE)
        return dict(self.counts)

    def forget(self, word: str):
        return self.counts.pop(word, None)

    def select(self, p: Point):
        if self.best is None or p.size > self.best.size:
            self.best = p
        return self.best

    def push(self, numbers: List[int]) -> int:
        self.items += numbers
        return self.items[-1] + self.SLOTS

    def shift(self):
        return self.items.pop(0), self.items[-2:]

    def _renew(self) -> int:
        self.items = [8, 9]
        return 0

    def rebind(self, b: bool):
        old = self.items
        if b:
            self.items.append(self._renew())
        return self.items[self._renew()] if len(old) > 20 else len(old)

    def take(self, n: int) -> None:
        self.items.append(n)
        if n > 2:
            raise Short(self.name, n - 2)

    def vanish(self) -> int:
        delete(self)
        return len(self.items) + int(exists(self))

    @property
    def load(self) -> int:
        return len(self.items)

    @staticmethod
    def twice(n: int) -> int:
        return 2 * n


@entity
@dataclass
class Clerk:
    id: int
    shelf: Shelf
    notes: Names = field(default_factory=list)

    def __post_init__(self):
        self.notes.append(f"{self.shelf}")

    def __key__(self) -> int:
        return self.id

    def fetch(self, n: int):
        try:
            self.shelf.take(n)
        except Short as e:
            return f"{e}: {e.missing} of {self.shelf.load}"
        except NotFound as e:
            return str(e)
        finally:
            self.notes.append("tried")
        self.shelf.owner = self
        return str(self.shelf.owner == self)


def make(name: str):
    try:
        return Shelf(name).load
    except (AlreadyExists, InvalidArgument) as e:
        return len(str(e))


def lookup(name: str):
    return exists(get(Shelf, name))


def enums(c: Color, s: Size, level: Level, n: int, text: str):
    texts = [str(c), repr(c), f"{s:>6}", str(level), f"{Mode.ON}", c.other().name, s.upper(), str([c, Color.CRIMSON])]
    return texts, list(Color), s == text, Mode.ON == text, level + n % 5, bool(level), level > Level.NONE, {c: s}, RATES.get(s)


def members(n: int, text: str):
    return Color(n), Size(text) if text else Size["LARGE"]


def points(a: Point, b: Point):
    return a < b, a == b, sorted([a, b, Point.origin()]), replace(a, y=LIMIT), str(b)


def tree(n: int):
    root = Node(n % 9, [Node(1), Node(2, [Node(3)], type="inner")])
    root.children[0].children.append(Node(4))
    return root.total(), root == replace(root), repr(root), root


def validated(items: dict[str, list[Positive]], one: Positive | None):
    return items, one


def ways_out(numbers: list[int]):
    log = []
    for n in numbers:
        try:
            try:
                if n == 0:
                    continue
                if n == 1:
                    break
                if n == 2:
                    return log
                log.append(10 // (n + 1))
            finally:
                log.append(-n % 7)
        except ZeroDivisionError:
            log.append(99)
        else:
            log.append(50)
    else:
        log.append(77)
    return log


def managed(n: int, suppress: bool):
    with Tracer(suppress) as tracer:
        if n == 1:
            return "early"
        tracer.log.append(str(6 // n))
    return str(tracer)


def exceptions(n: int):
    try:
        if n == 0:
            raise Silent(n, "b")
        if n == 1:
            raise ShopError("x", 2)
        if n == 2:
            raise KeyError("k")
        raise ShopError
    except LookupError as e:
        return str(e) + str(isinstance(e, Silent))


def variables(text: str, numbers: list[int]):
    for x in text:
        text = x
    for x in numbers:
        last = x
    text = len(text)
    rests = [text := v % 5 for v in numbers if v % 2]
    return text, rests, last


def _fib(n):
    if n < 2:
        return n
    return _fib(n - 1) + _fib(n - 2)


def _describe(value, *, prefix="<", times=LIMIT):
    return prefix * (times - 5) + str(value)


def calls(n: Cents, x: float):
    return _fib(n % 12), _describe(n), _describe(x, prefix="["), _describe(value=[n], times=7)


def falls_off(n: int) -> int:
    if n > 0:
        return n


def total(prices: list[float]):
    amount = 0
    for price in prices:
        amount += price
    return amount


def swap(numbers: list[int], i: int):
    i, numbers[i] = 0, i
    a = b = numbers
    a.append(1)
    return b, i


def unpacked(x: float, text: str):
    low, high = map(abs, [x, -1.5])
    wrong: int = low + high
    first, second = (c.upper() for c in text)
    return wrong, first + second


class Worded(ShopError):
    def __init__(self, n: int):
        self.n = n

    def __str__(self):
        return f"worded {self.n}"


class Heir(Worded):
    pass


def worded(n: int):
    try:
        raise Heir(n) if n > 1 else Short("a", n)
    except ShopError as e:
        if n > 3:
            raise
        return f"{e}"


def by_entity(a: Clerk, b: Clerk):
    votes = {a: 1}
    votes[a] += 1
    return votes.pop(b, None), votes
