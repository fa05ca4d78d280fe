"""Dicts. A dict is a single map of the IR, so that a large one can be stored in pages.

Each entry has the position at which its key was added, counted from 1. The entry under the zero
key, such as "" or 0, also has the last position that was ever given out. If the dict lacks that
key, the entry has the position 0. So {"b": 7, "a": 8} is this map:

    "":  position 0, last 2      "a": position 2, value 8      "b": position 1, value 7
"""

from typing import Any

from .failures import missing_key, outside_subset
from .primitives import (
    Entry,
    Like,
    Put,
    count,
    delete_entry,
    entry_at,
    entry_count,
    entry_keys,
    inline,
    last_of,
    list_of,
    new_entry,
    no_entry,
    position_of,
    set_entry,
    value_of,
    zero_key,
)


@inline
def lookup[K, V](d: dict[K, V], key: Like[K]) -> Entry[V]:
    return no_entry(d) if key is None else entry_at(d, key)


@inline
def builtins_len__dict[K, V](d: dict[K, V], /) -> int:
    entries = entry_count(d)
    return entries - 1 if entries > 0 and position_of(entry_at(d, zero_key(d))) == 0 else entries


@inline
def contains__dict[K, V](d: dict[K, V], key: Like[K]) -> bool:
    return position_of(lookup(d, key)) != 0


@inline
def get_item__dict[K, V](d: dict[K, V], key: Like[K]) -> V:
    entry = lookup(d, key)
    if position_of(entry) == 0:
        missing_key(key)
    return value_of(entry)


def dict_put[K, V](d: dict[K, V], key: Put[K], value: Put[V]) -> None:
    """Is set_item for the code that builds a dict, which is shorter with a call."""
    set_item__dict(d, key, value)


@inline
def set_item__dict[K, V](d: dict[K, V], key: Put[K], value: Put[V]) -> None:
    entry = entry_at(d, key)
    position = position_of(entry)
    if position == 0:
        header = entry_at(d, zero_key(d))
        position = last_of(header) + 1
        set_entry(d, zero_key(d), new_entry(position_of(header), position, value_of(header)))
        entry = entry_at(d, key)
    set_entry(d, key, new_entry(position, last_of(entry), value))


@inline
def remove[K, V](d: dict[K, V], key: K) -> None:
    last = last_of(entry_at(d, key))
    if last == 0:
        delete_entry(d, key)
    else:
        set_entry(d, key, new_entry(0, last, value_of(no_entry(d))))


@inline
def delete_item__dict[K, V](d: dict[K, V], key: Like[K]) -> None:
    dict_pop__required(d, key)


@inline
def dict_pop__required[K, V](d: dict[K, V], key: Like[K], /) -> V:
    value = get_item__dict(d, key)
    remove(d, key)
    return value


@inline
def dict_pop__default[K, V](d: dict[K, V], key: Like[K], default: Like[V], /) -> Any:
    return dict_pop__required(d, key) if contains__dict(d, key) else default


@inline
def dict_get__optional[K, V](d: dict[K, V], key: Like[K], /) -> V | None:
    entry = lookup(d, key)
    return value_of(entry) if position_of(entry) != 0 else None


@inline
def dict_get__default[K, V](d: dict[K, V], key: Like[K], default: Like[V], /) -> Any:
    entry = lookup(d, key)
    return value_of(entry) if position_of(entry) != 0 else default


@inline
def dict_setdefault[K, V](d: dict[K, V], key: Put[K], default: Put[V], /) -> V:
    if not contains__dict(d, key):
        set_item__dict(d, key, default)
    return value_of(entry_at(d, key))


def keys_of__dict[K, V](d: dict[K, V]) -> list[K]:
    """Returns the keys in the order of their positions. The IR sorts the keys of a map."""
    by_position: dict[int, K] = {}
    for key in list_of(entry_keys(d)):
        set_entry(by_position, position_of(entry_at(d, key)), new_entry(0, 0, key))
    return [value_of(entry_at(by_position, position)) for position in list_of(entry_keys(by_position)) if position != 0]


def check_size__dict[K, V](d: dict[K, V], keys: list[K]) -> None:
    if len(d) != count(keys):
        raise RuntimeError("dictionary changed size during iteration")


def last_position[K, V](d: dict[K, V]) -> int:
    return last_of(entry_at(d, zero_key(d)))


def iterated_value[K, V](d: dict[K, V], key: K, last: int) -> V:
    """Returns the value of a key that the dict had when its last position was last."""
    entry = entry_at(d, key)
    if position_of(entry) == 0 or position_of(entry) > last:
        outside_subset("the removal of a key that a loop over its dict has yet to reach")
    return value_of(entry)


def dict_popitem[K, V](d: dict[K, V], /) -> tuple[K, V]:
    if not d:
        raise KeyError("popitem(): dictionary is empty")
    key = keys_of__dict(d).pop()
    return key, d.pop(key)


def dict_copy[K, V](d: dict[K, V], /) -> dict[K, V]:
    out: dict[K, V] = {}
    dict_update(out, d)
    return out


def dict_update[K, V](d: dict[K, V], other: dict[Put[K], Put[V]], /) -> None:
    for key, value in other.items():
        dict_put(d, key, value)


def bit_or__dicts[K, V](a: dict[K, V], b: dict[K, V]) -> dict[K, V]:
    out = dict_copy(a)
    dict_update(out, b)
    return out


def bit_or_in_place__dict[K, V](d: dict[K, V], other: dict[Put[K], Put[V]]) -> None:
    dict_update(d, other)


def equal__dicts[K, V, W](a: dict[K, V], b: dict[K, W]) -> bool:
    return len(a) == len(b) and all(key in b and value == b[key] for key, value in a.items())


def as_repr__dict[K, V](d: dict[K, V]) -> str:
    return "{" + ", ".join([f"{key!r}: {value!r}" for key, value in d.items()]) + "}"
