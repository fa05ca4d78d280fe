"""Sets. Python leaves their order open. Here, numbers and strings are in ascending order."""

from .failures import missing_key
from .primitives import Items, Like, Put, count, delete_member, has_member, inline, list_of, member_count, members


@inline
def builtins_len__set[T](s: set[T], /) -> int:
    return member_count(s)


@inline
def contains__set[T](s: set[T], x: Like[T]) -> bool:
    return x is not None and has_member(s, x)


@inline
def set_discard[T](s: set[T], x: Like[T], /) -> None:
    if x is not None:
        delete_member(s, x)


@inline
def set_remove[T](s: set[T], x: Like[T], /) -> None:
    if x not in s:
        missing_key(x)
    delete_member(s, x)


def keys_of__set[T](s: set[T]) -> list[T]:
    return list_of(members(s))


def check_size__set[T](s: set[T], keys: list[T]) -> None:
    if len(s) != count(keys):
        raise RuntimeError("Set changed size during iteration")


def set_pop[T](s: set[T], /) -> T:
    if not s:
        raise KeyError("pop from an empty set")
    x = keys_of__set(s)[0]
    delete_member(s, x)
    return x


def set_copy[T](s: set[T], /) -> set[T]:
    return {x for x in s}


@inline
def set_update[T](s: set[T], items: Items[Put[T]], /) -> None:
    for x in items:
        s.add(x)


def set_difference_update[T](s: set[T], items: Items[Like[T]], /) -> None:
    for x in items:
        s.discard(x)


def set_intersection_update[T](s: set[T], items: Items[Like[T]], /) -> None:
    s.difference_update(s.difference(items))


def set_union[T](s: set[T], items: Items[Like[T]], /) -> set[T]:
    out = s.copy()
    out.update(items)
    return out


def set_intersection[T](s: set[T], items: Items[Like[T]], /) -> set[T]:
    return {x for x in items if x in s}


def set_difference[T](s: set[T], items: Items[Like[T]], /) -> set[T]:
    out = s.copy()
    for x in items:
        out.discard(x)
    return out


def set_symmetric_difference[T](s: set[T], items: Items[Like[T]], /) -> set[T]:
    return s.union(items).difference(s.intersection(items))


def set_symmetric_difference_update[T](s: set[T], items: Items[Like[T]], /) -> None:
    result = s.symmetric_difference(items)
    s.clear()
    s.update(result)


def set_issuperset[T](s: set[T], items: Items[Like[T]], /) -> bool:
    return all(x in s for x in items)


def set_issubset[T](s: set[T], items: Items[Like[T]], /) -> bool:
    return not s.difference(items)


def set_isdisjoint[T](s: set[T], items: Items[Like[T]], /) -> bool:
    return not any(x in s for x in items)


def bit_or__sets[T](a: set[T], b: set[T]) -> set[T]:
    return a.union(b)


def bit_and__sets[T](a: set[T], b: set[T]) -> set[T]:
    return a.intersection(b)


def bit_xor__sets[T](a: set[T], b: set[T]) -> set[T]:
    return a.symmetric_difference(b)


def sub__sets[T](a: set[T], b: set[T]) -> set[T]:
    return a.difference(b)


def bit_or_in_place__set[T](s: set[T], other: set[T]) -> None:
    s.update(other)


def bit_and_in_place[T](s: set[T], other: set[T]) -> None:
    s.intersection_update(other)


def bit_xor_in_place[T](s: set[T], other: set[T]) -> None:
    s.symmetric_difference_update(other)


def sub_in_place[T](s: set[T], other: set[T]) -> None:
    s.difference_update(other)


def equal__sets[T](a: set[T], b: set[T]) -> bool:
    return len(a) == len(b) and a.issuperset(b)


def less__sets[T](a: set[T], b: set[T], or_equal: bool) -> bool:
    return (or_equal or len(a) < len(b)) and b.issuperset(a)


def as_repr__set[T](s: set[T]) -> str:
    return "{" + ", ".join([repr(x) for x in s]) + "}" if s else "set()"
