"""Translates the attributes of entities, objects, enumerations and exceptions."""

import ast

from . import builtin_calls, calls, expressions, loops, prelude_calls, text, values
from .body import Body
from .builder import NOTHING, Value
from .classes import Class
from .errors import CLASS, TYPE, Refusal, unsupported
from .layout import field_name
from .modules import Function
from .types import CONTAINERS, INT, STR, Type, reachable


def receiver(body: Body, node: ast.expr, attribute: str) -> Value:
    """Evaluates the expression before the dot, which may be an object under construction."""
    if not isinstance(node, ast.Name) or not body.flow.is_local(node):
        return expressions.evaluate(body, node)
    v = expressions.variable(body, node)
    if node in body.flow.assigned_fields:
        check_assigned(body, node, _needed_fields(v.type.of, attribute))
    return v


def check_assigned(body: Body, node: ast.AST, needed: set[str]) -> None:
    """Refuses a point of `__init__` at which a needed field may be missing."""
    assert body.function.owner
    cls = body.function.owner
    missing = [name for name in cls.fields if name in needed and name not in body.flow.assigned_fields[node]]
    if missing and cls.owner_of(missing[0]) is cls:
        raise Refusal(
            CLASS, f'the field "{missing[0]}" may not be assigned here', "assign it earlier in __init__, on every path"
        )


def _needed_fields(cls: Class, attribute: str) -> set[str]:
    """Returns the fields that the use of an attribute may read."""
    uses = cls.uses_of_self(attribute)
    return set(cls.fields) if uses is None else {attribute, *(node.attr for node in uses)}


def check_private(body: Body, cls: Class, name: str) -> None:
    """Refuses a name such as __x outside of its class, where Python would look for another name."""
    if name.startswith("__") and not name.endswith("__") and body.function.owner is not cls and not body.is_prelude:
        raise Refusal(CLASS, f'"{name}" is private to {cls.name}', "begin the name with a single underscore")


def load(body: Body, v: Value, name: str) -> Value:
    """Reads an attribute. On another entity, that is a call."""
    v = values.present(body, v, name)
    cls = v.type.cls
    if cls is None:
        return builtin_calls.attribute(body, v, name)
    check_private(body, cls.owner_of(name) or cls, name)
    if cls.kind == "enum" and name in ("name", "value"):
        return values.member_value(v) if name == "value" else member_text(body, v, "{name}")
    if name in cls.methods and cls.methods[name].kind == "property":
        return calls.call_function(body, cls.methods[name], v, ([], {}))
    owner = cls.owner_of(name)
    if owner is None:
        return class_attribute(body, cls, name)
    t = owner.fields[name].read(f'the field "{name}"')
    if v.type.kind == "entity" and v.expr != calls.SELF:
        return body.b.call({"invoke": body.program.accessor(cls, name, "get"), "on": v.expr}, t)
    place = {"field": [v.expr, field_name(owner, name)]}
    if v.expr != calls.SELF or t.kind not in CONTAINERS:
        return body.b.value(place, t)
    return body.b.defer(place, t) if name in body.program.rebound else Value(place, t)


def class_attribute(body: Body, cls: Class, name: str) -> Value:
    """Reads a constant of a class, or a member of an enumeration."""
    if name in cls.members:
        return values.member(cls.type, cls.members[name])
    if name in cls.constants:
        return expressions.constant(body, cls.constants[name])
    if name in cls.methods:
        raise unsupported("a method as a value", "call it")
    raise Refusal(TYPE, f'{cls.name} has no attribute "{name}"', "a class has the fields that its __init__ assigns")


def store(body: Body, v: Value, name: str, new: Value) -> None:
    """Assigns a field. On another entity, that is a call."""
    v = values.present(body, v, name)
    owner = v.type.cls and v.type.of.owner_of(name)
    if owner is None:
        raise Refusal(CLASS, f'{v.type} has no field "{name}"', "assign every field in __init__")
    check_private(body, owner, name)
    in_init = body.function.owner is owner and body.function.node.name == "__init__"
    if owner.options.get("frozen") and not in_init:
        raise Refusal(CLASS, f"the dataclass {owner.name} is frozen", "make a new value with dataclasses.replace")
    if v.type.kind == "entity" and name in _needed_fields(owner, "__key__"):
        advice = "set it in __init__ only; what users may change is a field of its own"
        raise Refusal("SF1107", f'the field "{name}" is a part of the key of {owner.name}, which cannot change', advice)
    new = values.store(body, owner.fields[name], new)
    if v.type.kind == "entity" and v.expr != calls.SELF:
        body.b.split({"invoke": body.program.accessor(owner, name, "set"), "on": v.expr, "args": [new.expr]})
    else:
        body.b.emit({"set": {"field": [v.expr, field_name(owner, name)]}, "to": new.expr})


def data_fields(body: Body, v: Value) -> list[Value]:
    """Returns the fields by which a dataclass is compared and printed."""
    return [load(body, v, name) for name in v.type.of.data_fields]


def identity_matters(t: Type) -> bool:
    """Reports whether `x == x` can depend on CPython's rule that a dataclass equals itself.

    Without that rule, a NaN in x would differ from itself, and the comparison of an x that contains
    itself would not end. Other dataclasses are compared by their fields alone, so that a program
    may compare one with its copy from another entity.
    """
    return any(part.kind == "float" or _is_recursive(part) for part in reachable(t))


def _is_recursive(t: Type) -> bool:
    if t.kind != "object":
        return False
    return any(part.cls is t.cls for slot in t.of.fields.values() for part in reachable(slot.type))


def has_post_init(t: Type) -> bool:
    """Reports whether values of a type may contain a dataclass with `__post_init__`."""
    return any(part.kind == "object" and "__post_init__" in part.of.methods for part in reachable(t))


def post_init(body: Body, v: Value) -> Value:
    """Calls `__post_init__` for each dataclass in a decoded argument, as building it would have."""
    parts: list[Value] = []
    if v.type.kind == "optional":
        with body.b.when(values.negated(values.is_none(v))):
            post_init(body, values.inside(body, v))
    elif v.type.kind in ("list", "dict"):
        items = v if v.type.kind == "list" else loops.View(v, "values")
        loops.run(body, ast.Constant(None), items, lambda item: _post_init_each(body, [item]))
    else:
        parts = values.unpack(v) if v.type.kind == "tuple" else data_fields(body, v)
    _post_init_each(body, parts)
    if method := special_method(v, "__post_init__"):
        calls.call_function(body, method, v, ([], {}))
    return NOTHING


def _post_init_each(body: Body, parts: list[Value]) -> None:
    for part in parts:
        if has_post_init(part.type):
            prelude_calls.call(body, "built", part)


def special_method(v: Value, name: str) -> Function | None:
    """Returns a method such as `__str__`, if the class of a value has it."""
    return v.type.of.methods.get(name) if v.type.cls else None


def member_text(body: Body, v: Value, form: str) -> Value:
    """Returns a text about a member of an enumeration. form has the fields cls, name and value."""
    cls = v.type.of
    texts = {
        value: form.format(cls=cls.name, name=name, value=value) for value, name in cls.canonical_members().items()
    }
    cases = [(values.member(cls.type, value), values.literal(shown)) for value, shown in texts.items()]
    return values.select(body, v, cases, lambda: body.b.end({"unreachable": "no member of " + cls.name}))


def member_with_value(body: Body, cls: Class, v: Value) -> Value:
    """Returns Color(v)."""
    v = values.present(body, v)
    if v.type.cls is cls:
        return v
    cases = [(values.literal(value), values.member(cls.type, value)) for value in cls.canonical_members()]
    v = values.coerce(body, v, INT if cases[0][0].type is INT else STR)
    return values.select(
        body, v, cases, lambda: prelude_calls.call(body, "no_member", text.to_repr(body, v), values.literal(cls.name))
    )


def member_with_name(body: Body, cls: Class, v: Value) -> Value:
    """Returns Color[v]."""
    v = values.coerce(body, v, STR)
    cases = [(values.literal(name), values.member(cls.type, value)) for name, value in cls.members.items()]
    return values.select(body, v, cases, lambda: prelude_calls.call(body, "missing_key", v))
