"""Computes the JSON of constant expressions: the defaults in requests, and the initial values of fields."""

import ast
import json
import math
import operator
from collections.abc import Callable
from datetime import UTC, date, datetime, timedelta
from typing import Any
from uuid import UUID

from .classes import Class
from .errors import Refusal
from .flow import parameters
from .modules import Constant, Module
from .types import Type, is_mutable

OPERATORS: dict[type, Callable[[Any, Any], object]] = {
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
}
OPERATORS |= {
    ast.Div: operator.truediv,
    ast.FloorDiv: operator.floordiv,
    ast.Pow: lambda a, b: a**b if 0 <= b < 64 else None,
}
EMPTY: dict[str, object] = {"builtins.list": [], "builtins.set": [], "builtins.dict": {}}
CONSTRUCTORS: dict[str, Callable[..., object]] = {
    "datetime.date": date,
    "datetime.datetime": datetime,
    "datetime.timedelta": timedelta,
    "uuid.UUID": UUID,
}
LIBRARY: dict[str, object] = {"math.inf": math.inf, "datetime.UTC": UTC, "datetime.timezone.utc": UTC}
LIBRARY |= {f"datetime.{cls.__name__}.{end}": getattr(cls, end) for cls in (date, datetime) for end in ("min", "max")}


def as_json(module: Module, node: ast.expr | None, t: Type, owner: Class | None = None) -> str:
    """Returns the JSON of an expression of type t, or "" if it is no simple constant."""
    try:
        return json.dumps(_shaped(_evaluate(module, node, owner), t), separators=(",", ":"), allow_nan=False)
    except ValueError, TypeError, ArithmeticError, AttributeError, Refusal:
        return ""


def _evaluate(module: Module, node: ast.expr | None, owner: Class | None) -> Any:
    def part(node: ast.expr | None) -> Any:
        return _evaluate(module, node, owner)

    match node:
        case ast.Constant(value):
            return value
        case ast.UnaryOp(ast.USub(), operand):
            return -part(operand)
        case ast.BinOp(left, op, right) if type(op) in OPERATORS:
            return _number(OPERATORS[type(op)](_number(part(left)), _number(part(right))))
        case ast.List(items) | ast.Tuple(items) | ast.Set(items):
            return list(map(part, items))
        case ast.Dict(keys, values):
            return {part(key): part(value) for key, value in zip(keys, values)}
        case ast.Call(_, [], []) if module.library_name(node) in EMPTY:
            return EMPTY[module.library_name(node)]
        case ast.Call(_, args, keywords) if module.library_name(node) in CONSTRUCTORS:
            return CONSTRUCTORS[module.library_name(node)](
                *map(part, args), **{keyword.arg or "": part(keyword.value) for keyword in keywords}
            )
        case ast.Attribute(ast.Name("self"), name) if owner and name in owner.constants and name not in owner.fields:
            return _evaluate(module, owner.constants[name].node, None)
        case ast.Attribute(head, name) if isinstance(cls := module.resolve(head), Class) and name in cls.constants:
            return _evaluate(cls.constants[name].module, cls.constants[name].node, None)
        case ast.Attribute(head, name) if isinstance(cls := module.resolve(head), Class) and name in cls.members:
            return cls.members[name]
        case ast.Name() | ast.Attribute() if isinstance(constant := module.resolve(node), Constant):
            return _evaluate(constant.module, constant.node, None)
        case ast.Name() | ast.Attribute() if module.library_name(node) in LIBRARY:
            return LIBRARY[module.library_name(node)]
    raise ValueError("no constant")


def _number(value: object) -> int | float:
    """Returns a value that must be a float, or an int of at most 64 bits."""
    if isinstance(value, float) or isinstance(value, int) and -(2**63) <= value < 2**63:
        return value
    raise ValueError("no number")


def _shaped(value: Any, t: Type) -> object:
    """Returns a value in the shape that the JSON of its type has."""
    t = t.present
    if isinstance(value, dict) and t.kind == "dict":
        pairs = [[_shaped(key, t.parts[0]), _shaped(item, t.parts[1])] for key, item in value.items()]
        return pairs if t.parts[0].kind in ("bool", "tuple") else {str(key): item for key, item in pairs}
    if isinstance(value, list):
        return [_shaped(item, t.parts[i if t.kind == "tuple" else 0]) for i, item in enumerate(value)]
    if isinstance(value, float) and math.isinf(value):
        return "+Inf" if value > 0 else "-Inf"
    if isinstance(value, timedelta):
        return _number(value // timedelta(microseconds=1))
    return value.isoformat() if isinstance(value, date) else str(value) if isinstance(value, UUID) else value


def field_values(cls: Class, name: str) -> dict[str, str]:
    """Returns the keys initial and default of a field, as far as it has such values.

    The initial value is the constant that `__init__` gives the field, or the default of the
    parameter that it gives the field. Nothing else that `__init__` runs may change the field.
    """
    init, t = cls.methods["__init__"], cls.fields[name].type
    uses = cls.uses_of_self("__init__")
    changes = [node for node in uses or [] if node.attr == name and (isinstance(node.ctx, ast.Store) or is_mutable(t))]
    source: ast.expr | None = None
    own_field = f"{parameters(init.node.args)[0].arg}.{name}"
    for statement in init.node.body:
        if isinstance(statement, ast.Assign | ast.AnnAssign):
            targets = statement.targets if isinstance(statement, ast.Assign) else [statement.target]
            is_shared = len(targets) > 1 and is_mutable(t)
            if own_field in map(ast.unparse, targets) and not is_shared:
                source = statement.value
    uses_locals = source is not None and any(
        init.flow.is_local(node) for node in ast.walk(source) if getattr(node, "id", "self") != "self"
    )
    if isinstance(source, ast.Name) and uses_locals:
        variable = init.flow.variable(source)
        is_parameter = isinstance(variable, ast.arg) and variable not in init.flow.reassigned
        source = init.defaults.get(source.id) if is_parameter else None
    elif uses_locals:
        source = None
    text = as_json(init.module, source, t, cls)
    has = {"initial": len(changes) == 1, "default": cls.kind == "object" and bool(cls.options)}
    return {key: text for key in has if text and has[key]}
