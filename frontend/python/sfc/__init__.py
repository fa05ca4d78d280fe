"""What a program in the paper's Python subset imports.

The compiler only reads these names. Under CPython, this module keeps the entities in memory, so
that the same file runs in a test:

    def test_purchase() -> None:
        sfc.reset()
        alice, pen = User("alice", 100), Item("pen", 3)
        with sfc.transaction():
            alice.buy_item(2, pen)
"""

import copy
import functools
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from types import FunctionType
from typing import Any, cast, overload

__all__ = [
    "AlreadyExists",
    "InvalidArgument",
    "NotFound",
    "delete",
    "entity",
    "exists",
    "get",
    "reset",
    "stored",
    "transaction",
]

_MAX_KEY_BYTES = 512


class NotFound(Exception):
    """An entity that does not exist is used."""


class AlreadyExists(Exception):
    """A new entity has the key of one that exists."""


class InvalidArgument(Exception):
    """No entity can have a key, because it is empty or too long."""


# Each key has one object, whether its entity exists or not. So `is` and == compare keys.
_objects: dict[tuple[type, object], Any] = {}
_keys: dict[int, object] = {}  # by the id of the object
_missing: set[int] = set()  # the ids of the objects whose entities do not exist


def _fields(x: object) -> dict[str, Any]:
    return cast("dict[str, Any]", object.__getattribute__(x, "__dict__"))


def _name(x: object) -> str:
    return f"{type(x).__name__}/{_keys[id(x)]}"


def _check(x: object) -> None:
    """Raises NotFound for a missing entity. A method that has deleted its own entity may go on."""
    if id(x) not in _missing:
        return
    caller = sys._getframe(2)
    is_method = "." in caller.f_code.co_qualname
    if not is_method or not any(caller.f_locals.get(name) is x for name in (*caller.f_code.co_varnames[:1], "self")):
        raise NotFound(f"{_name(x)} does not exist")


def _checked(method: Callable[..., object]) -> Callable[..., object]:
    @functools.wraps(method)
    def call(self: object, /, *args: object, **keywords: object) -> object:
        _check(self)
        return method(self, *args, **keywords)

    return call


def _make_entity(cls: Any) -> None:
    init = cls.__init__

    def create(cls: Any, /, *args: object, **keywords: object) -> object:
        draft = object.__new__(cls)
        init(draft, *args, **keywords)
        made = get(cls, draft.__key__())
        if exists(made):
            raise AlreadyExists(f"{_name(made)} exists already")
        _missing.remove(id(made))
        object.__setattr__(made, "__dict__", _fields(draft))
        return made

    def get_attribute(self: object, name: str) -> object:
        is_field = name in getattr(cls, "__dataclass_fields__", ()) or name in _fields(self) or not hasattr(cls, name)
        if is_field and not name.startswith("__") or isinstance(getattr(cls, name, None), property):
            _check(self)
        return object.__getattribute__(self, name)

    def set_attribute(self: object, name: str, value: object) -> None:
        _check(self)
        object.__setattr__(self, name, value)

    for name, member in list(vars(cls).items()):
        if isinstance(member, FunctionType) and name not in ("__init__", "__annotate_func__"):
            setattr(cls, name, _checked(member))
    cls.__new__, cls.__init__ = staticmethod(create), functools.wraps(init)(lambda *_, **__: None)
    cls.__getattribute__, cls.__setattr__ = get_attribute, set_attribute
    cls.__eq__, cls.__hash__, cls.__deepcopy__ = object.__eq__, object.__hash__, lambda self, _: self


@overload
def entity[T: type](cls: T, /) -> T: ...
@overload
def entity[T: type](*, was: Mapping[str, str] = ..., drop: Sequence[str] = ...) -> Callable[[T], T]: ...
def entity(cls: type | None = None, /, *, was: Mapping[str, str] | None = None, drop: Sequence[str] = ()) -> object:
    """Makes a class an entity type. Its method `__key__` returns the key, a str or an int.

    For upgrades, was maps the new names of fields to their old ones, and drop lists removed fields.
    """
    if cls is None:
        return entity
    _make_entity(cls)
    return cls


def stored[T: type](*, was: Mapping[str, str] | None = None, drop: Sequence[str] = ()) -> Callable[[T], T]:
    """Declares the renamed and removed fields of a class whose objects entities hold."""
    return lambda cls: cls


def get[T](cls: type[T], key: str | int, /) -> T:
    """Returns the entity with a key. If there is none, its first use raises NotFound."""
    size = len(str(key).encode())
    if size == 0:
        raise InvalidArgument("key is empty")
    if size > _MAX_KEY_BYTES:
        raise InvalidArgument(f"key has {size} bytes, more than {_MAX_KEY_BYTES}")
    if (cls, key) not in _objects:
        made = _objects[cls, key] = object.__new__(cls)
        _keys[id(made)] = key
        _missing.add(id(made))
    return cast("T", _objects[cls, key])


def exists(entity: object, /) -> bool:
    """Reports whether an entity exists."""
    if id(entity) not in _keys:
        raise TypeError("the value is None" if entity is None else f"{entity!r} is no entity")
    return id(entity) not in _missing


def delete(entity: object, /) -> None:
    """Deletes an entity, or raises NotFound."""
    if not exists(entity):
        raise NotFound(f"{_name(entity)} does not exist")
    _missing.add(id(entity))


def reset() -> None:
    """Deletes all entities. It is for tests under CPython."""
    _missing.update(_keys)


@contextmanager
def transaction() -> Iterator[None]:
    """Runs a block as a request: an exception that leaves it undoes its changes. It is for tests."""
    before = copy.deepcopy({id(x): _fields(x) for x in _objects.values() if exists(x)})
    try:
        yield
    except BaseException:
        for x in _objects.values():
            object.__setattr__(x, "__dict__", before.get(id(x), {}))
        _missing.update(_keys)
        _missing.difference_update(before)
        raise
