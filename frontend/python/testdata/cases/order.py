# ruff: noqa: F811
"""The order of evaluation, the scopes of names, and values that several names share."""

from collections.abc import Sequence
from dataclasses import dataclass, field

import sfc

TIMES = 20
LIMIT = 1
size = 9
__version__ = "1"


def extend_sees_its_items(ys: list[int]):
    xs = [1]
    xs.extend(y for y in ys + ys if y not in xs)
    xs += (len(xs) for _ in range(3))
    return xs


def extend_keeps_the_items_before_an_error():
    xs: list[int] = []
    try:
        xs.extend(map(int, ["1", "2", "x"]))
    except ValueError:
        pass
    return xs


def update_sees_its_items():
    s = {1}
    s.update(x for x in [2, 3, 4] if x - 1 in s)
    s.difference_update(x for x in [1, 2] if len(s) > 3)
    return sorted(s)


def first_iterable_comes_first():
    xs = [1, 2, 3]
    return next((x for x in xs[:] if x > 2), xs.pop() * 10), sum((x for x in xs), xs.pop())


def receiver_is_evaluated_once():
    ds = [{1: 1, 2: 2}, {1: 10, 2: 20}, {1: 2, 2: 1}, {1: 0, 2: 5}, {1: 7, 2: 3}]
    return sorted([1, 2], key=ds.pop().get), list(filter(ds.pop().get, [1, 2])), max([1, 2], key=ds.pop().get), list(map(ds.pop().get, [1, 2]))


def _mean(xs: Sequence[float]) -> float:
    return sum(xs) / len(xs)


def ints_stay_ints():
    ids, counts, d = [1, 9007199254740993], [1, 2], {"x": 1}
    return f"{len(ids + [0.5])} {_mean(counts)} {_mean([1, 2])} {len(d | {'y': 0.5})} {ids} {counts} {d}"


def containers_of_none(xs: list[int]):
    slots = [None] * 3
    slots[1] = len(xs)
    hinted: list[int | None] = [None] * 2
    hinted[0] = 1
    nones = [None] * 2
    nones[0] = None
    return slots, hinted, nones.count(None), list(dict.fromkeys(xs)), list({x: None for x in xs})


def sets_in_place(xs: list[int]):
    a = {1, 2}
    b = a
    a ^= set(xs)
    a.symmetric_difference_update([2, 3, 3])
    c = {1, 2}
    c ^= c
    return sorted(b), len(c)


class NotFound(Exception):
    pass


class LookupError(Exception):
    pass


@sfc.entity
class Item:
    def __init__(self, name: str):
        self.name = name

    def __key__(self):
        return self.name


class NoStock(Exception):
    def __init__(self, item: Item):
        self.item = item


class Negative(Exception):
    def __init__(self, n: int):
        if n > 0:
            return
        super().__init__("negative")


def own_exceptions_are_other_classes():
    out = []
    try:
        out.append(sfc.get(Item, "no such item").name)
    except NotFound:
        out.append("own")
    except sfc.NotFound:
        out.append("sfc")
    try:
        out.append(out[3])
    except LookupError:
        out.append("own")
    except IndexError:
        out.append("built in")
    return out


def exception_without_super(n: int):
    try:
        raise NoStock(sfc.get(Item, "a"))
    except NoStock as e:
        return e.item == sfc.get(Item, "a"), str(Negative(n))


def exception_variable_is_deleted(n: int):
    e = ValueError("first")
    try:
        for _ in range(2):
            try:
                if n % 3:
                    raise ValueError("second")
            except ValueError as e:
                if n % 3 == 1:
                    break
                raise KeyError(str(e)) from None
    except KeyError:
        pass
    return str(e)


class Suppress:
    def __enter__(self):
        return 1

    def __exit__(self, kind, e, traceback):
        return True


class Broken:
    def __enter__(self):
        return 1 // 0

    def __exit__(self, kind, e, traceback):
        return False


def second_manager_fails():
    y = 7
    with Suppress(), Broken() as y:
        pass
    return y


class Scope:
    def before(self, n: int = LIMIT):
        return n + self.__own()

    LIMIT = 2
    TWICE = LIMIT * 2

    def after(self, n: int = LIMIT):
        return n, LIMIT

    def __own(self):
        return 0


@dataclass
class Sized:
    LIMIT = 5
    size: int = 3
    twice: int = size * 2
    xs: list[int] = field(default_factory=lambda: [LIMIT])


def class_scopes():
    return Scope().before(), Scope().after(), Scope.TWICE, str(Sized()), __version__


@dataclass
class Node:
    parent: Node | None
    children: list[Node]


def object_equals_itself():
    root = Node(None, [])
    child = Node(root, [])
    root.children.append(child)
    return root.children.index(child), child.parent == root


def init():
    return str((2**-0, 2**-1))


def floats_in_one_function():
    counts, rows = {"a": {"x": 0}}, {"a": [0]}
    counts["a"]["x"] += 0.5
    rows["a"].append(0.5)
    return counts["a"]["x"], sum(rows.get("b", [0])) + 0.5


def ints_in_another():
    counts, rows = {"a": {"x": 0}}, {"a": [1]}
    counts["a"]["x"] += 1
    hinted: dict[str, list[int]] = {"a": [2]}
    return f"{counts} {rows['a']} {hinted['a']}"


def _doubled(xs: list[int]):
    return [2 * x for x in xs]


def inner_ints_stay_ints():
    d, rows = {"a": [1, 2]}, [[1, 2], [3], [9007199254740993]]
    means = [_mean(d.get("a", [])), _mean(rows.pop(1)), _mean(sorted(d["a"])), _mean(_doubled([1])), *map(_mean, rows)]
    return f"{means} {max(rows, key=_mean)} {d} {rows}"


def options_of_sorted_come_first():
    ys = [1, 2]
    return sorted((ys.pop(0) for _ in range(2)), reverse=len(ys) > 0)


def dicts_from_pairs(keys: list[str]):
    d: dict[str, int | None] = dict.fromkeys(keys)
    d.update([("b", 2)], c=len(d))
    d.update((key + "x", len(d)) for key in keys)
    slots: list[int | None] = 2 * [None]
    return d, slots


def new_inner_lists_take_the_hint():
    m: list[list[float]] = []
    m += [[2]]
    m.extend([[0], [1]])
    n: list[list[str | None]] = []
    n += [["a"]]
    g: dict[str, list[float]] = dict(zip("ab", [[0], [1]]))
    g.update({"c": [3]})
    return sum(row[0] + 0.5 for row in m), n, sum(row[0] + 0.5 for row in g.values())


def unassigned_in_a_closure(n: int):
    if n == 1:
        late = [1]
    if n % 4 == 0:
        return sum(late[0] for _ in range(2))
    if n % 4 == 2:
        return max([1, 2], key=lambda x: x + late[0])
    return sum(x for x in late) if n < 0 else len([late[0] for _ in range(2)])
