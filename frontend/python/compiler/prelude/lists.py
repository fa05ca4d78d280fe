"""Lists. A list is a pointer to a list of the IR, so that all its names see an append."""

import math
from typing import Any

from .integers import add__ints, as_int, mul__ints
from .primitives import (
    Items,
    Like,
    Put,
    appended,
    count,
    fields_equal,
    fields_text,
    inline,
    point_to,
    post_init,
    shorten,
)


@inline
def builtins_len__list[T](xs: list[T], /) -> int:
    return count(xs)


def position(i: int, length: int, what: str) -> int:
    if i < -length or i >= length:
        raise IndexError(what + " index out of range")
    return i + length if i < 0 else i


@inline
def get_item__list[T](xs: list[T], i: int) -> T:
    return xs[position(i, count(xs), "list")]


def tuple_item[T](xs: list[T], i: int) -> T:
    return xs[position(i, count(xs), "tuple")]


@inline
def set_item__list[T](xs: list[T], i: int, x: Put[T]) -> None:
    xs[position(i, count(xs), "list assignment")] = x


def delete_item__list[T](xs: list[T], i: int) -> None:
    remove_at(xs, position(i, count(xs), "list assignment"))


def remove_at[T](xs: list[T], i: int) -> None:
    for later in range(i + 1, count(xs)):
        xs[later - 1] = xs[later]
    shorten(xs, 0, count(xs) - 1)


@inline
def list_append[T](xs: list[T], x: Put[T], /) -> None:
    point_to(xs, appended(xs, x))


def popped_position(i: int, length: int) -> int:
    if length == 0:
        raise IndexError("pop from empty list")
    return position(i, length, "pop")


@inline
def list_pop[T](xs: list[T], index: int = -1, /) -> T:
    length = count(xs)
    i = popped_position(index, length)
    x = xs[i]
    if i == 0:
        shorten(xs, 1, length)
    elif i == length - 1:
        shorten(xs, 0, i)
    else:
        remove_at(xs, i)
    return x


def bound(i: int | None, length: int, step: int, absent: int) -> int:
    """Returns the start or stop of a slice within a sequence."""
    if i is None:
        return absent
    lowest = -1 if step < 0 else 0
    return max(i + length, lowest) if i < 0 else min(i, length + lowest)


def slice_positions(length: int, start: int | None, stop: int | None, step: int | None) -> tuple[int, int, int]:
    stride = 1 if step is None else as_int(step)
    if stride == 0:
        raise ValueError("slice step cannot be zero")
    first, last = (length - 1, -1) if stride < 0 else (0, length)
    return bound(start, length, stride, first), bound(stop, length, stride, last), stride


@inline
def get_slice__list[T](xs: list[T], start: int | None, stop: int | None, step: int | None) -> list[T]:
    low, high, stride = slice_positions(count(xs), start, stop, step)
    return [xs[i] for i in range(low, high, stride)]


def set_slice[T](xs: list[T], start: int | None, stop: int | None, step: int | None, new: list[Put[T]]) -> None:
    low, high, stride = slice_positions(count(xs), start, stop, step)
    items: list[T] = [x for x in new]
    if stride == 1:
        replace_all(xs, add__lists(add__lists(xs[:low], items), xs[max(low, high) :]))
        return
    places = [i for i in range(low, high, stride)]
    if count(places) != count(items):
        raise ValueError(f"attempt to assign sequence of size {count(items)} to extended slice of size {count(places)}")
    for i, x in zip(places, items):
        xs[i] = x


def delete_slice[T](xs: list[T], start: int | None, stop: int | None, step: int | None) -> None:
    low, high, stride = slice_positions(count(xs), start, stop, step)
    replace_all(xs, [x for i, x in enumerate(xs) if i not in range(low, high, stride)])


def list_copy[T](xs: list[T], /) -> list[T]:
    return [x for x in xs]


@inline
def list_clear[T](xs: list[T], /) -> None:
    shorten(xs, 0, 0)


@inline
def list_extend[T](xs: list[T], items: Items[Put[T]], /) -> None:
    for i in range(count(items)):
        xs.append(items[i])


def replace_all[T](xs: list[T], items: list[T]) -> None:
    list_clear(xs)
    list_extend(xs, items)


def add__lists[T](xs: list[T], ys: list[T]) -> list[T]:
    out = list_copy(xs)
    list_extend(out, ys)
    return out


def mul__list[T](xs: list[T], times: int) -> list[T]:
    return [xs[i % count(xs)] for i in range(mul__ints(count(xs), max(times, 0)))]


def mul__times_list[T](times: int, xs: list[T]) -> list[T]:
    return mul__list(xs, times)


def mul_in_place[T](xs: list[T], times: int) -> None:
    replace_all(xs, mul__list(xs, times))


def list_insert[T](xs: list[T], index: int, x: Put[T], /) -> None:
    place, i = bound(index, count(xs), 1, 0), count(xs)
    xs.append(x)
    while i > place:
        xs[i], i = xs[i - 1], i - 1
    xs[place] = x


def list_reverse[T](xs: list[T], /) -> None:
    last = count(xs) - 1
    for i in range(count(xs) // 2):
        xs[i], xs[last - i] = xs[last - i], xs[i]


def find[T](xs: list[T], wanted: Like[T]) -> int:
    return next((i for i, x in enumerate(xs) if x == wanted), -1)


def contains__list[T](xs: list[T], x: Like[T]) -> bool:
    return find(xs, x) >= 0


def list_index[T](xs: list[T], x: Like[T], /) -> int:
    i = find(xs, x)
    if i < 0:
        raise ValueError("list.index(x): x not in list")
    return i


def list_remove[T](xs: list[T], x: Like[T], /) -> None:
    i = find(xs, x)
    if i < 0:
        raise ValueError("list.remove(x): x not in list")
    remove_at(xs, i)


def list_count[T](xs: list[T], wanted: Like[T], /) -> int:
    return count([x for x in xs if x == wanted])


def equal__lists[T, U](xs: list[T], ys: list[U]) -> bool:
    return count(xs) == count(ys) and all(x == y for x, y in zip(xs, ys))


def less__lists[T: Any, U: Any](xs: list[T], ys: list[U], or_equal: bool) -> bool:
    for x, y in zip(xs, ys):
        if x != y:
            return bool(x < y)
    return count(xs) < count(ys) or or_equal and count(xs) == count(ys)


def any_true(tests: list[bool]) -> bool:
    return any(tests)


def check_unpacked[T](xs: list[T], targets: int, has_star: bool, has_length: bool) -> None:
    if count(xs) < targets - int(has_star):
        expected = f"at least {targets - 1}" if has_star else str(targets)
        raise ValueError(f"not enough values to unpack (expected {expected}, got {count(xs)})")
    if count(xs) > targets and not has_star:
        got = f", got {count(xs)}" if has_length else ""
        raise ValueError(f"too many values to unpack (expected {targets}{got})")


def builtins_sum__ints(numbers: Items[int], /, start: int = 0) -> int:
    for n in numbers:
        start = add__ints(start, n)
    return start


def builtins_sum__floats(numbers: Items[float], /, start: float = 0.0) -> float:
    """Sums with Neumaier's compensation, as CPython does."""
    total, lost = start, 0.0
    for number in numbers:
        x = float(number)
        following = total + x
        lost += (total - following) + x if math.fabs(total) >= math.fabs(x) else (x - following) + total
        total = following
    return total + lost if lost != 0 and math.isfinite(lost) else total


def math_prod__ints(numbers: Items[int], /, *, start: int = 1) -> int:
    for n in numbers:
        start = mul__ints(start, n)
    return start


def math_prod__floats(numbers: Items[float], /, *, start: float = 1.0) -> float:
    for x in numbers:
        start *= float(x)
    return start


def sorted_by[T, K: Any](xs: list[T], keys: list[K], reverse: bool) -> list[T]:
    """Sorts by keys that have the same positions as the elements. It is a stable merge sort."""
    order, width, length = [i for i in range(count(xs))], 1, count(xs)
    while width < length:
        merged: list[int] = []
        for low in range(0, length, 2 * width):
            i, middle, high = low, min(low + width, length), min(low + 2 * width, length)
            j = middle
            while i < middle or j < high:
                if (
                    i == middle
                    or j < high
                    and (keys[order[i]] < keys[order[j]] if reverse else keys[order[j]] < keys[order[i]])
                ):
                    merged.append(order[j])
                    j += 1
                else:
                    merged.append(order[i])
                    i += 1
        order, width = merged, 2 * width
    return [xs[i] for i in order]


def as_repr__list[T](xs: list[T]) -> str:
    return "[" + ", ".join([repr(x) for x in xs]) + "]"


# A dataclass may contain itself, so the code for its fields must be a function that can recur.
def equal_objects[T](a: T, b: T) -> bool:
    return a is b or fields_equal(a, b)


def equal_fields[T](a: T, b: T) -> bool:
    return fields_equal(a, b)


def object_repr[T](x: T) -> str:
    return fields_text(x)


def built[T](x: T) -> None:
    post_init(x)
