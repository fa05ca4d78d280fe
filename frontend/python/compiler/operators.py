"""Translates arithmetic and comparisons. The prelude has the operators of each type."""

import ast

from . import expressions, loops, objects, prelude_calls, values
from .body import Body
from .builder import Value
from .errors import TYPE, Refusal, unsupported
from .types import BOOL, CONTAINERS, FLOAT, INT, NONE, SCALARS, Slot, fill, same

BINARY: dict[type, tuple[str, str]] = {
    ast.Add: ("add", "+"),
    ast.Sub: ("sub", "-"),
    ast.Mult: ("mul", "*"),
    ast.Div: ("truediv", "/"),
    ast.FloorDiv: ("floordiv", "//"),
    ast.Mod: ("mod", "%"),
    ast.Pow: ("power", "**"),
    ast.LShift: ("lshift", "<<"),
    ast.RShift: ("rshift", ">>"),
    ast.BitAnd: ("bit_and", "&"),
    ast.BitOr: ("bit_or", "|"),
    ast.BitXor: ("bit_xor", "^"),
}
# In the prelude, the operators on numbers are those of the IR: integers wrap, and // truncates.
RAW = {
    "+": "add",
    "-": "sub",
    "*": "mul",
    "/": "div",
    "//": "div",
    "%": "rem",
    "<<": "shl",
    ">>": "shr",
    "&": "and",
    "|": "or",
    "^": "xor",
}
UNARY: dict[type, tuple[str, str]] = {
    ast.USub: ("negative", "-"),
    ast.UAdd: ("positive", "+"),
    ast.Invert: ("invert", "~"),
}
ORDER: dict[type, str] = {ast.Lt: "lt", ast.LtE: "le", ast.Gt: "gt", ast.GtE: "ge"}
# The operators that make a container whose elements have a type of their own, and how they fill it.
MERGES = {("+", "list", "list"): "list_extend", ("|", "dict", "dict"): "dict_update"}
NUMBERS = ("bool", "int", "float")


def binary(body: Body, op: ast.operator, a: Value, b: Value, right: ast.expr) -> Value:
    """Applies an operator. right is the syntax of the second operand."""
    if type(op) not in BINARY:
        raise unsupported("the operator @", "write a function")
    name, sign = BINARY[type(op)]
    if body.is_prelude and {a.type.kind, b.type.kind} <= {"int", "float"}:
        t = a.type if same(a.type, b.type) else FLOAT
        raw = {RAW[sign]: [values.coerce(body, v, t).expr for v in (a, b)]}
        return body.b.value({"convert": raw, "as": t}, t)  # the conversion keeps Go from fusing * and +
    if not body.is_prelude and (sign, a.type.kind, b.type.kind) in MERGES:
        made = values.new_container(body, body.elements(right, a.type.kind, sign))
        for operand in (a, b):
            prelude_calls.call(body, MERGES[sign, a.type.kind, b.type.kind], made, operand, what=f'"{sign}"')
        return made
    is_negative_literal = (
        isinstance(right, ast.UnaryOp) and isinstance(right.op, ast.USub) and isinstance(right.operand, ast.Constant)
    )
    if name == "power" and is_negative_literal and b.expr != {"int": 0} and a.type.present is INT:
        a = values.coerce(body, a, FLOAT)
    result = prelude_calls.call(body, name, a, b, what=f'"{sign}"')
    repeated = a.type if a.type.kind == "list" else b.type
    repeats_display = sign == "*" and repeated.kind == "list" and not repeated.is_named  # so `[None] * n` can widen
    return Value(result.expr, repeated) if repeats_display else result


def unary(body: Body, op: ast.unaryop, v: Value) -> Value:
    """Applies -, + or ~."""
    if body.is_prelude and isinstance(op, ast.USub):
        return body.b.value({"neg": v.expr}, v.type)
    name, sign = UNARY[type(op)]
    return prelude_calls.call(body, name, v, what=f'"{sign}"')


def compare(body: Body, op: ast.cmpop, a: Value, b: Value) -> Value:
    """Applies a comparison, except in and not in."""
    if type(op) in ORDER:
        return order(body, ORDER[type(op)], a, b)
    if isinstance(op, ast.In | ast.NotIn):
        raise unsupported('"in" within a chain of comparisons', 'join two comparisons with "and"')
    if isinstance(op, ast.Is | ast.IsNot):
        result = _equal(body, a, b, identity=True)
    else:
        result = equal(body, a, b)
    return result if isinstance(op, ast.Eq | ast.Is) else values.negated(result)


def equal(body: Body, a: Value, b: Value) -> Value:
    """Returns a == b."""
    return _equal(body, a, b, identity=False)


def _equal(body: Body, a: Value, b: Value, *, identity: bool) -> Value:
    if NONE in (a.type, b.type):
        return values.is_none(b if a.type is NONE else a)
    if b.type.kind == "optional" and a.type.kind != "optional":
        a, b = b, a
    if a.type.kind == "optional":
        return values.either(
            body,
            values.is_none(a),
            lambda: values.is_none(b),
            lambda: _equal(body, values.inside(body, a), b, identity=identity),
            Slot(BOOL),
        )
    fill(a.type, b.type)
    if identity:
        if a.type.kind not in ("bool", "enum", "entity", "object", "list") or not same(a.type, b.type):
            raise Refusal(TYPE, f'"is" cannot be applied to ({a.type}, {b.type})', 'use "=="')
        return body.b.value({"eq": [a.expr, b.expr]})
    if not same(a.type, b.type):
        a, b = values.decayed(a), values.decayed(b)
    kind = a.type.kind
    if kind in NUMBERS and b.type.kind in NUMBERS:
        return _compare_numbers(body, "eq", a, b)
    if kind == b.type.kind == "tuple" and len(a.type.items) == len(b.type.items):
        return all_equal(body, values.unpack(a), values.unpack(b))
    if kind == b.type.kind and kind in CONTAINERS:
        return prelude_calls.call(body, "equal", a, b)
    if same(a.type, b.type) and kind == "object" and a.type.of.options.get("eq"):
        name = "equal_objects" if objects.identity_matters(a.type) else "equal_fields"
        return prelude_calls.call(body, name, a, b)
    if same(a.type, b.type) and kind in (*SCALARS, "object"):
        return body.b.value({"eq": [a.expr, b.expr]})
    raise Refusal(
        TYPE,
        f"values of the types {a.type} and {b.type} are compared",
        "convert one of them, for example with .value or str()",
    )


def all_equal(body: Body, xs: list[Value], ys: list[Value]) -> Value:
    """Returns whether two lists of values are equal in each place."""
    if not xs:
        return values.literal(True)
    return values.both(body, equal(body, xs[0], ys[0]), lambda: all_equal(body, xs[1:], ys[1:]))


def _compare_numbers(body: Body, op: str, a: Value, b: Value) -> Value:
    if op != "eq" or not same(a.type, b.type):
        a, b = (prelude_calls.call(body, "bool_to_int", v) if v.type.kind == "bool" else v for v in (a, b))
    if same(a.type, b.type):
        return body.b.value({op: [a.expr, b.expr]})
    whole, other = (a, b) if a.type.kind == "int" else (b, a)
    is_exact = isinstance(whole.expr, dict) and isinstance(whole.expr.get("int"), int)  # a literal up to 2**53
    if is_exact:
        return body.b.value({op: [values.coerce(body, v, FLOAT).expr for v in (a, b)]})
    operands = [prelude_calls.call(body, "int_minus_float", whole, other).expr, values.literal(0.0).expr]
    return body.b.value({op: operands if whole is a else operands[::-1]})


def order(body: Body, op: str, a: Value, b: Value) -> Value:
    """Applies lt, le, gt or ge."""
    a, b = (values.decayed(values.present(body, v)) for v in (a, b))
    kind = a.type.kind
    if kind in NUMBERS and b.type.kind in NUMBERS:
        return _compare_numbers(body, op, a, b)
    if kind == b.type.kind == "tuple":
        return _order_items(body, op, values.unpack(a), values.unpack(b))
    if same(a.type, b.type) and kind == "object" and a.type.of.options.get("order"):
        return _order_items(body, op, objects.data_fields(body, a), objects.data_fields(body, b))
    if kind == b.type.kind and kind in ("list", "set"):
        smaller, larger = (a, b) if op in ("lt", "le") else (b, a)
        return prelude_calls.call(body, "less", smaller, larger, values.literal(op in ("le", "ge")))
    if kind != b.type.kind or kind not in ("str", "date", "datetime", "timedelta", "uuid"):
        raise Refusal(
            TYPE,
            f"values of the types {a.type} and {b.type} have no order",
            "compare one of their fields, or sort with key=",
        )
    if kind == "datetime":
        prelude_calls.call(body, "check_zones", a, b, values.literal("compare"))
    return body.b.value({op: [a.expr, b.expr]})


def _order_items(body: Body, op: str, xs: list[Value], ys: list[Value]) -> Value:
    if not xs or not ys:
        return body.b.value({op: [values.literal(len(xs)).expr, values.literal(len(ys)).expr]})
    return values.either(
        body,
        equal(body, xs[0], ys[0]),
        lambda: _order_items(body, op, xs[1:], ys[1:]),
        lambda: _order_or_raise(body, op, xs[0], ys[0]),
        Slot(BOOL),
    )


def _order_or_raise(body: Body, op: str, a: Value, b: Value) -> Value:
    """Orders two items. Python only fails for items without an order if all earlier ones are equal."""
    has_no_order = a.type.kind in ("entity", "object", "enum", "dict") and not (
        a.type.cls and (a.type.of.mixin or a.type.of.options.get("order"))
    )
    if has_no_order:
        return prelude_calls.call(body, "no_order", values.literal(str(a.type)))
    return order(body, op, a, b)


def contains(body: Body, v: Value, node: ast.expr) -> Value:
    """Returns `v in node`."""
    match node:
        case ast.Call(function, args, []) if loops.builtin_name(body, function) == "range":
            bounds = [expressions.evaluate(body, arg) for arg in args]
            return prelude_calls.call(body, "range_contains", v, *loops.range_bounds(body, bounds), what='"in range"')
    source = loops.source(body, node)
    if isinstance(source, loops.View) and source.part == "keys":
        source = source.of
    if isinstance(source, Value) and source.type.kind in ("str", *CONTAINERS):
        return prelude_calls.call(body, "contains", source, v, what='"in"')
    found, after = body.b.value(values.literal(True).expr), body.b.label()

    def step(item: Value) -> None:
        body.b.unless(values.negated(equal(body, item, v)), after)

    if isinstance(source, Value) and source.type.kind == "tuple":
        for item in values.unpack(source):
            step(item)
    else:
        loops.run(body, node, source, step)
    body.b.emit({"set": found.expr, "to": values.literal(False).expr})
    body.b.start(after)
    return found
