"""Types, and their inference.

A slot is a place whose type is inferred: a variable, a field, a result, or the elements of a list.
A slot begins as unknown, and widens to hold all that is stored in it: int and float give float,
and None and str give `str | None`. The compiler translates the program again until no slot widens.
"""

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, ClassVar

from .errors import TYPE, Refusal, Unknown

if TYPE_CHECKING:
    from .classes import Class

MAX_DEPTH = 12
CONTAINERS = ("list", "dict", "set")
# The kinds of which equal values have equal representations, so that the IR can compare them.
SCALARS = ("bool", "int", "str", "enum", "entity", "date", "datetime", "timedelta", "uuid", "timezone")


@dataclass(frozen=True, eq=False)
class Type:
    """A type of the subset. Tuples and optional values have items, and containers have slots."""

    kind: str
    items: tuple[Type, ...] = ()
    slots: tuple[Slot, ...] = ()
    cls: Class | None = None
    name: str = ""  # of a type variable in the prelude, or of a type of the IR
    is_named: bool = False  # the container has not just been made, so a variable or field may also hold it

    def __str__(self) -> str:
        if self.kind == "optional":
            return f"{self.items[0]} | None"
        if self.parts:
            return f"{self.kind}[{', '.join(map(str, self.parts))}]"
        if self.kind == "draft":
            return f"{self.of.name} under construction"
        return self.cls.name if self.cls else self.name or {"none": "None", "unknown": "?"}.get(self.kind, self.kind)

    @property
    def parts(self) -> tuple[Type, ...]:
        """The types of the items or elements."""
        return self.items or tuple(named(slot.type) if self.is_named else slot.type for slot in self.slots)

    @property
    def of(self) -> Class:
        """The class of an entity, an object, an enumeration or an exception."""
        assert self.cls
        return self.cls

    @property
    def present(self) -> Type:
        """The type without None."""
        return self.items[0] if self.kind == "optional" else self

    @property
    def known(self) -> bool:
        """Whether no part of the type is unknown."""
        return self.kind != "unknown" and all(part.known for part in self.parts)


UNKNOWN, NONE, BOOL, INT, FLOAT, STR = map(Type, ("unknown", "none", "bool", "int", "float", "str"))


class Slot:
    """A place with a type. A fixed slot has its type from a hint, and does not widen."""

    # What has happened in this pass over the program:
    learned: ClassVar[bool] = False  # an unknown slot has got a type
    widened: ClassVar[bool] = False  # a known slot has widened, so code may have used a wrong type
    unsure: ClassVar[bool] = False  # two unknown slots must get the same type

    def __init__(self, hint: Type | None = None) -> None:
        self.type = hint or UNKNOWN
        self.fixed = hint is not None

    def accept(self, t: Type) -> Type:
        """Widens the slot to hold values of a type, if it can, and returns the slot's type."""
        if not self.fixed:
            self.become(join(self.type, t))
        return self.type

    def become(self, t: Type) -> None:
        """Gives the slot a type that is at least as wide as its present one."""
        if same(t, self.type):
            return
        if _depth(t, self) > MAX_DEPTH:
            raise Refusal(
                TYPE, "this value would contain values of its own type", "keep them in a field of a dataclass"
            )
        Slot.learned = True
        Slot.widened = Slot.widened or self.type is not UNKNOWN
        self.type = t

    def read(self, what: str) -> Type:
        """Returns the slot's type, which must not be unknown."""
        if self.type is UNKNOWN:
            raise Unknown(what)
        return self.type


def _depth(t: Type, outer: Slot) -> int:
    """Returns how deeply a type is nested, which is too deep if it contains the slot outer."""
    return MAX_DEPTH + 1 if outer in t.slots else 1 + max((_depth(part, outer) for part in t.parts), default=0)


def container(kind: str, *parts: Type) -> Type:
    """Returns the type of a list, dict or set with fixed slots."""
    return Type(kind, slots=tuple(map(Slot, parts)))


def optional(t: Type) -> Type:
    """Returns `t | None`."""
    return t if t.kind in ("optional", "none") else Type("optional", (t,))


def frozen(t: Type) -> Type:
    """Returns a type like t whose slots are fixed."""
    if t.slots:
        return container(t.kind, *map(frozen, t.parts))
    return Type(t.kind, tuple(map(frozen, t.items))) if t.items else t


def same(a: Type, b: Type) -> bool:
    """Reports whether two types are equal at present."""
    if a is b:
        return True
    is_alike = (a.kind, a.cls, a.name) == (b.kind, b.cls, b.name) and len(a.parts) == len(b.parts)
    return is_alike and all(map(same, a.parts, b.parts))


def mismatch(a: Type, b: Type) -> Refusal:
    """Returns the refusal of a place that would hold values of two types."""
    advice = "use one type here; a dataclass or a tuple can hold values of several types"
    return Refusal(TYPE, f"values of the types {a} and {b} are mixed", advice)


def join(a: Type, b: Type) -> Type:
    """Returns the narrowest type that holds the values of two types.

    A container is shared, so it cannot be converted. Instead, join widens the slots of both. The ints
    of a named container never become floats in this way: after `t = counts if c else [0.5]`, the
    name counts would show floats.
    """
    if UNKNOWN in (a, b):
        Slot.unsure = Slot.unsure or a is b
        return b if a is UNKNOWN else a
    kinds = {a.kind, b.kind}
    if "none" in kinds:
        return optional(b if a.kind == "none" else a)
    if "optional" in kinds:
        return optional(join(a.present, b.present))
    if kinds == {"int", "float"}:
        return FLOAT
    if kinds == {"exception"}:
        return next(cls for cls in a.of.lineage() if cls in b.of.lineage()).type
    if len(kinds) > 1 or (a.cls, a.name, len(a.items)) != (b.cls, b.name, len(b.items)):
        raise mismatch(a, b)
    if a.items:
        return Type(a.kind, tuple(map(join, a.items, b.items)))
    if a.is_named and makes_floats(a, b) or b.is_named and makes_floats(b, a):
        raise Refusal(
            TYPE, f"values of the types {a} and {b} are mixed", "give both a hint with float, or convert each element"
        )
    parts = list(map(join, a.parts, b.parts))
    for slot, part in zip(a.slots + b.slots, parts + parts):
        if not slot.fixed:
            slot.become(part)
    return a if all(map(same, a.parts, parts)) else b


def makes_floats(have: Type, want: Type) -> bool:
    """Reports whether a type has ints in a place where another type has floats."""
    have, want = have.present, want.present
    return (have.kind, want.kind) == ("int", "float") or any(map(makes_floats, have.parts, want.parts))


def named(t: Type) -> Type:
    """Returns the type with which a variable, a field, an item or the result of a call is read."""
    if t.items:
        return replace(t, items=tuple(map(named, t.items)))
    return replace(t, is_named=True) if t.slots and not t.is_named else t


def fill(a: Type, b: Type) -> None:
    """Gives the unknown slots of each type the type of the other's, as in `names == []`."""
    a, b = a.present, b.present
    if a.kind != b.kind:
        return
    for x, y in zip(a.slots, b.slots):
        if x.type is UNKNOWN:
            x.accept(y.type)
        if y.type is UNKNOWN:
            y.accept(x.type)
    for part, other in zip(a.parts, b.parts):
        fill(part, other)


def check_key(t: Type) -> None:
    """Refuses a type whose values cannot be the keys of a dict, or the members of a set."""
    if t.kind == "tuple":
        for item in t.items:
            check_key(item)
    elif t.kind not in SCALARS and t is not UNKNOWN:
        advice = "use str, int, an Enum, a date, a UUID, an entity, or a tuple of these"
        raise Refusal(TYPE, f"a value of type {t} cannot be a key of a dict or a member of a set", advice)


def reachable(t: Type) -> list[Type]:
    """Returns t and the types of all that its values contain, without the fields of entities."""
    found, classes = [t], set()
    for part in found:
        found += part.parts
        if part.kind == "object" and part.cls not in classes:
            classes.add(part.cls)
            found += [slot.type for slot in part.of.fields.values()]
    return found


def is_mutable(t: Type) -> bool:
    """Reports whether a value of a type, or something that the value contains, can change."""
    return any(
        part.kind in CONTAINERS or part.kind == "object" and not part.of.options.get("frozen") for part in reachable(t)
    )
