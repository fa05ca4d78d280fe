"""Makes and converts values."""

import math
from collections.abc import Callable
from contextlib import suppress

from . import prelude_calls
from .body import Body
from .builder import FALSE, NOTHING, TRUE, Value
from .errors import TYPE, Refusal, unsupported
from .types import BOOL, CONTAINERS, FLOAT, INT, NONE, STR, Slot, Type, join, makes_floats, optional, same


def literal(constant: object) -> Value:
    """Returns the value of a constant."""
    match constant:
        case None:
            return NOTHING
        case bool():
            return Value({"bool": constant}, BOOL)
        case int() if -(2**63) <= constant < 2**63:
            return Value({"int": constant if abs(constant) <= 2**53 else str(constant)}, INT)
        case int():
            raise unsupported("an integer of more than 64 bits", "use a smaller unit, or a float")
        case float():
            special = {"inf": "+Inf", "-inf": "-Inf", "nan": "NaN"}
            return Value({"f64": repr(constant) if math.isfinite(constant) else special[repr(constant)]}, FLOAT)
        case str() if not any("\ud800" <= c <= "\udfff" for c in constant):
            return Value({"string": constant}, STR)
    raise unsupported(f"the constant {constant!a}", "use None, a bool, an int, a float or a str without surrogates")


def member(t: Type, value: int | str) -> Value:
    """Returns the member of an enumeration that has a value."""
    return Value({"convert": literal(value).expr, "as": t}, t)


def member_value(v: Value) -> Value:
    """Returns the value of an enumeration's member."""
    t = INT if isinstance(next(iter(v.type.of.members.values())), int) else STR
    return Value({"convert": v.expr, "as": t}, t)


def decayed(v: Value) -> Value:
    """Returns the int or str that a member of an IntEnum or StrEnum is, and other values unchanged."""
    return member_value(v) if v.type.kind == "enum" and v.type.of.mixin else v


def negated(v: Value) -> Value:
    """Returns the opposite of a bool."""
    return Value(FALSE if v.expr == TRUE else TRUE if v.expr == FALSE else {"not": v.expr}, BOOL)


def is_none(v: Value) -> Value:
    """Returns whether a value is None."""
    return Value({"isnil": v.expr}, BOOL) if v.type.kind == "optional" else literal(v.type is NONE)


def inside(body: Body, v: Value) -> Value:
    """Returns the content of an optional value that is known not to be None."""
    return body.b.value({"deref": v.expr}, v.type.present) if v.type.kind == "optional" else v


def present(body: Body, v: Value, attribute: str = "") -> Value:
    """Returns a value without None. For None, the code raises what a use of the attribute would."""
    if v.type is NONE:
        raise Refusal(TYPE, "this value is always None", "give its variable or field a hint, such as `int | None`")
    if v.type.kind == "optional":
        with body.b.when(is_none(v)):
            prelude_calls.call(body, "none_used", literal(attribute))
    return inside(body, v)


def pack(body: Body, items: list[Value]) -> Value:
    """Returns a tuple."""
    if not items:
        raise unsupported("an empty tuple", "use an empty list")
    t = Type("tuple", tuple(item.type for item in items))
    return body.b.value({"struct": t, "fields": {f"v{i}": item.expr for i, item in enumerate(items)}}, t)


def unpack(v: Value) -> list[Value]:
    """Returns the items of a tuple."""
    return [Value({"field": [v.expr, f"v{i}"]}, t) for i, t in enumerate(v.type.items)]


def coerce(body: Body, v: Value, t: Type) -> Value:
    """Converts a value to the type of the place that gets it."""
    have = v.type
    share_elements(have, t)
    if t.kind == "optional" and have is NONE:
        return Value({"nil": t}, t)
    if t.kind == "optional" and have.kind == "optional" and not (same(have, t) and t.known):
        return either(body, is_none(v), lambda: NOTHING, lambda: coerce(body, inside(body, v), t.present), Slot(t))
    if t.kind == "optional" and have.kind != "optional":
        content = coerce(body, v, t.present)
        pointer = body.b.into({"new": t.present, "to": content.expr}, Type("pointer", (t.present,)))
        return Value({"convert": pointer.expr, "as": t}, t)
    if have.kind == t.kind == "tuple" and len(have.items) == len(t.items) and not (same(have, t) and t.known):
        return pack(body, [coerce(body, item, part) for item, part in zip(unpack(v), t.items)])
    if same(have, t) or have.kind == t.kind == "exception" and t.of in have.of.lineage():
        return Value(v.expr, t)
    if have.kind == "optional":
        return coerce(body, present(body, v), t)
    if (have.kind, t.kind) == ("int", "float"):
        return Value({"convert": v.expr, "as": t}, t)
    advice = "convert the value, or change the hint" if have is not NONE else f"write `{t} | None` in the hint"
    if (have.kind, t.kind) == ("float", "int"):
        advice = "convert the value with int or round, or give its variable or container a hint with float"
    if have.kind in CONTAINERS and makes_floats(have, t):
        advice = f"give the {have.kind} the hint {t} where it is made, or convert each element"
    raise Refusal(TYPE, f"a value of type {have} is used where {t} is expected", advice)


def share_elements(have: Type, want: Type) -> None:
    """Widens the slots of two containers alike. If that fails, coerce refuses them in better words."""
    if have.kind == want.kind and want.kind in CONTAINERS:
        with suppress(Refusal):
            join(have, want)


def store(body: Body, slot: Slot, v: Value) -> Value:
    """Converts a value for a variable, a field or a result, whose slot widens if it can.

    The literal None makes even a hinted place optional, as in `self.owner: str = None`.
    """
    if v is NOTHING and slot.fixed:
        slot.become(optional(slot.type))
    return coerce(body, v, slot.accept(v.type))


def either(body: Body, condition: Value, yes: Callable[[], Value], no: Callable[[], Value], slot: Slot) -> Value:
    """Returns one of two values, of which the code computes only one."""
    b, otherwise, after = body.b, body.b.label(), body.b.label()
    b.unless(condition, otherwise)
    first = yes()
    out = b.local(slot.accept(first.type))
    b.emit({"set": out, "to": coerce(body, first, slot.type).expr})
    b.jump(after, otherwise)
    second = no()
    b.emit({"set": out, "to": coerce(body, second, slot.accept(second.type)).expr})
    b.start(after)
    return Value(out, slot.type)


def both(body: Body, first: Value, second: Callable[[], Value]) -> Value:
    """Returns `first and second()` for bools."""
    return second() if first.expr == TRUE else either(body, first, second, lambda: literal(False), Slot(BOOL))


def select(body: Body, v: Value, cases: list[tuple[Value, Value]], otherwise: Callable[[], object]) -> Value:
    """Returns the second value of the first case that equals v. If none does, otherwise must raise."""
    b, after = body.b, body.b.label()
    out = b.variable(cases[0][1].type, "")
    for key, result in cases:
        with b.when(Value({"eq": [v.expr, key.expr]}, BOOL)):
            b.emit({"set": out, "to": result.expr})
            b.jump(after)
    otherwise()
    b.start(after)
    return Value(out, cases[0][1].type)


def truth(body: Body, v: Value) -> Value:
    """Returns bool(v)."""
    v = decayed(v)
    match v.type.kind:
        case "bool":
            return v
        case "optional":
            return both(body, negated(is_none(v)), lambda: truth(body, inside(body, v)))
        case "int" | "float" | "str" | "timedelta":
            return body.b.value({"ne": [v.expr, {"zero": v.type}]})
        case "list" | "dict" | "set":
            return truth(body, prelude_calls.call(body, "builtins_len", v))
    return literal(v.type is not NONE)


def new_container(body: Body, t: Type, items: list[Value] | None = None) -> Value:
    """Returns a new list with items, or an empty dict or set."""
    if t.kind != "list":
        return body.b.into({"makemap": t}, t)
    for item in items or []:
        t.slots[0].accept(item.type)
    elements = [coerce(body, item, t.parts[0]).expr for item in items or []]
    array = Type("array", slots=t.slots)
    return body.b.into({"new": array, "to": body.b.into({"list": array, "elems": elements}, array).expr}, t)
