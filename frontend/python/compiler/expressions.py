"""Translates expressions."""

import ast
from collections.abc import Callable
from typing import Any

from . import builtin_calls, calls, hints, loops, objects, operators, prelude_calls, statements, text, values
from .body import Body, Given
from .builder import NOTHING, Value
from .classes import Class
from .errors import CLASS, CONSTRUCT, TYPE, Refusal, unsupported
from .modules import Constant, Library, Symbol
from .types import BOOL, Slot, named

OUTSIDE = {
    ast.Lambda: ("a lambda, except as key=,", "write a function, and call it by its name"),
    ast.GeneratorExp: ("a generator that is not consumed at once", "write a list comprehension"),
    ast.Starred: ("* in this place", "write each item"),
    ast.Yield: ("yield", "return a list"),
    ast.YieldFrom: ("yield from", "return a list"),
}


def evaluate(body: Body, node: ast.expr) -> Value:
    """Adds the code for an expression, and returns its value."""
    if body.is_prelude or isinstance(node, Given):
        return _evaluate(body, node)
    b = body.b
    outer = b.line, b.column
    if hasattr(node, "lineno") and not body.is_default:
        b.line, b.column = node.lineno, node.col_offset + 1
    try:
        v = _evaluate(body, node)
        is_read = isinstance(node, ast.Name | ast.Attribute | ast.Subscript) and bool(v.type.parts)
        return Value(v.expr, named(v.type)) if is_read else v
    except Refusal as refusal:
        raise refusal.place(body.module.file, node) from None
    finally:
        b.line, b.column = outer


def _evaluate(body: Body, node: ast.expr) -> Value:
    match node:
        case Given():
            return node.value
        case ast.Constant(value):
            return values.literal(value)
        case ast.Name() if body.flow.is_local(node):
            return _escaping_variable(body, node)
        case ast.Name() | ast.Attribute():
            return _global_or_attribute(body, node)
        case ast.Call():
            return calls.call(body, node)
        case ast.Subscript():
            return _subscript(body, node)
        case ast.BinOp(ast.Constant(str(template)), ast.Mod(), right):
            return text.percent_format(body, template, evaluate(body, right))
        case ast.BinOp(left, op, right):
            return operators.binary(body, op, evaluate(body, left), evaluate(body, right), right)
        case ast.UnaryOp(ast.USub(), ast.Constant(int() | float() as number)):
            return values.literal(-number)
        case ast.UnaryOp(ast.Not(), operand):
            return values.negated(condition(body, operand))
        case ast.UnaryOp(op, operand):
            return operators.unary(body, op, evaluate(body, operand))
        case ast.BoolOp():
            return _boolean(body, node, 0)
        case ast.Compare(left):
            return _comparison(body, node, evaluate(body, left), 0)
        case ast.IfExp(test, yes, no):
            return values.either(
                body, condition(body, test), lambda: evaluate(body, yes), lambda: evaluate(body, no), body.slot(node)
            )
        case ast.NamedExpr(target, operand):
            v = evaluate(body, operand)
            statements.assign(body, target, v)
            return v
        case ast.JoinedStr():
            return text.f_string(body, node)
        case ast.Tuple(items):
            return values.pack(body, [evaluate(body, item) for item in items])
        case ast.List() | ast.Set() | ast.Dict():
            return _display(body, node)
        case ast.ListComp() | ast.SetComp() | ast.DictComp():
            return loops.comprehension(body, node)
    raise unsupported(*OUTSIDE.get(type(node), (f"the expression {type(node).__name__}", "write it in another way")))


def condition(body: Body, node: ast.expr) -> Value:
    """Returns the truth of an expression. Here the operands of `and` and `or` may differ in type."""
    if not isinstance(node, ast.BoolOp):
        return values.truth(body, evaluate(body, node))
    first = condition(body, node.values[0])
    rest = node.values[1] if len(node.values) == 2 else ast.BoolOp(node.op, node.values[1:])
    if isinstance(node.op, ast.And):
        return values.both(body, first, lambda: condition(body, rest))
    return values.either(body, first, lambda: values.literal(True), lambda: condition(body, rest), Slot(BOOL))


def symbol(body: Body, node: ast.expr) -> Symbol | None:
    """Returns what a name with dots stands for, or None if it begins with a variable."""
    head = node
    while isinstance(head, ast.Attribute):
        head = head.value
    if not isinstance(head, ast.Name):
        return None
    if body.flow.is_local(head):
        bound = body.bound.get(body.flow.variable(head))
        return bound if isinstance(bound, Class) and head is node else None
    return body.module.resolve(node)


def variable(body: Body, node: ast.Name) -> Value:
    """Reads a variable of the function."""
    web = body.flow.variable(node)
    bound = body.bound.get(web)
    if isinstance(bound, Class):
        raise unsupported("a class as a value", "call the class, or use one of its attributes")
    if bound:
        return bound
    t = body.slot(web).read(f'the variable "{node.id}"')
    if node in body.flow.unsure:
        with body.b.when(values.negated(Value(statements.flag(body, node.id), BOOL))):
            failure = "unassigned_free" if node in body.flow.free else "unassigned"
            prelude_calls.call(body, failure, values.literal(node.id))
    local = statements.local(body, web, node.id)
    return body.b.value(local, t) if body.flow.has_walrus else Value(local, t)


def _escaping_variable(body: Body, node: ast.Name) -> Value:
    v = variable(body, node)
    if v.type.kind == "draft":
        advice = "create the entity first, and pass it on afterwards, for example in a function"
        raise Refusal(CLASS, "an entity does not exist until its __init__ has returned", advice)
    if node in body.flow.assigned_fields:
        objects.check_assigned(body, node, set(v.type.of.fields))
    return v


def constant(body: Body, declared: Constant) -> Value:
    """Reads a constant of a module or class."""
    if declared.module.is_prelude:
        return values.literal(ast.literal_eval(declared.node))
    if declared not in body.program.initialized:
        if hints.is_alias(declared):
            raise unsupported(f'the alias "{declared.name}" outside of a hint', "use the name of the class")
        raise Refusal(CONSTRUCT, f'"{declared.name}" is used as a value before it has one', "move its assignment up")
    t = declared.slot.read(f'"{declared.name}"')
    if isinstance(declared.node, ast.Constant):
        return values.coerce(body, values.literal(declared.node.value), t)
    return body.b.value({"var": body.program.initialized[declared]}, t)


def _global_or_attribute(body: Body, node: ast.Name | ast.Attribute) -> Value:
    found = symbol(body, node)
    if isinstance(found, Constant):
        return constant(body, found)
    if isinstance(found, Library):
        return builtin_calls.library_constant(body, found.name)
    if found or isinstance(node, ast.Name):
        raise unsupported(f"{ast.unparse(node)} as a value", "call it; only key= takes a function")
    if isinstance(cls := symbol(body, node.value), Class):
        return objects.class_attribute(body, cls, node.attr)
    return objects.load(body, objects.receiver(body, node.value, node.attr), node.attr)


def _subscript(body: Body, node: ast.Subscript) -> Value:
    if isinstance(cls := symbol(body, node.value), Class) and cls.kind == "enum":
        return objects.member_with_name(body, cls, evaluate(body, node.slice))
    v = evaluate(body, node.value)
    if v.type.present.kind == "tuple":
        return _tuple_item(body, values.present(body, v), node)
    if isinstance(node.slice, ast.Slice):
        return prelude_calls.call(body, "get_slice", v, *slice_bounds(body, node.slice), what="a slice")
    is_raw = body.is_prelude and v.type.kind == "list"
    return prelude_calls.call(body, "element" if is_raw else "get_item", v, evaluate(body, node.slice), what="[]")


def slice_bounds(body: Body, node: ast.Slice) -> list[Value]:
    """Evaluates the start, stop and step of a slice."""
    return [evaluate(body, bound) if bound else NOTHING for bound in (node.lower, node.upper, node.step)]


def _tuple_item(body: Body, v: Value, node: ast.Subscript) -> Value:
    items = values.unpack(v)
    parts = [node.slice.lower, node.slice.upper, node.slice.step] if isinstance(node.slice, ast.Slice) else [node.slice]
    try:
        numbers: list[Any] = [part and ast.literal_eval(part) for part in parts]
        return values.pack(body, items[slice(*numbers)]) if isinstance(node.slice, ast.Slice) else items[numbers[0]]
    except ValueError, TypeError, IndexError:
        if isinstance(node.slice, ast.Slice):
            raise Refusal(TYPE, "the bounds of a tuple's slice must be literals", "use a list") from None
    as_list = values.new_container(body, body.elements(node, "list"), items)
    return prelude_calls.call(body, "tuple_item", as_list, evaluate(body, node.slice), what="[]")


def _boolean(body: Body, node: ast.BoolOp, i: int) -> Value:
    first = evaluate(body, node.values[i])
    if i + 1 == len(node.values):
        return first
    branches: list[Callable[[], Value]] = [lambda: _boolean(body, node, i + 1), lambda: first]
    if isinstance(node.op, ast.Or):  # a true value is not None
        branches = [lambda: values.inside(body, first), branches[0]]
    return values.either(body, values.truth(body, first), branches[0], branches[1], body.slot((node, i)))


def _comparison(body: Body, node: ast.Compare, left: Value, i: int) -> Value:
    op, is_last = node.ops[i], i + 1 == len(node.ops)
    if isinstance(op, ast.In | ast.NotIn) and is_last:
        found = operators.contains(body, left, node.comparators[i])
        return found if isinstance(op, ast.In) else values.negated(found)
    right = evaluate(body, node.comparators[i])
    result = operators.compare(body, op, left, right)
    return result if is_last else values.both(body, result, lambda: _comparison(body, node, right, i + 1))


def _display(body: Body, node: ast.List | ast.Set | ast.Dict) -> Value:
    if isinstance(node, ast.Dict):
        made = values.new_container(body, body.elements(node, "dict"))
        for key, value in zip(node.keys, node.values):
            operands = [evaluate(body, part) for part in (key, value) if part]
            prelude_calls.call(body, "dict_put" if key else "dict_update", made, *operands, what="**")
        return made
    t = body.elements(node, "list" if isinstance(node, ast.List) else "set")
    if t.kind == "list" and not any(isinstance(item, ast.Starred) for item in node.elts):
        return values.new_container(body, t, [evaluate(body, item) for item in node.elts])
    made = values.new_container(body, t)
    for item in node.elts:
        if isinstance(item, ast.Starred):
            loops.each(body, item.value, lambda v: loops.add(body, made, v))
        else:
            loops.add(body, made, evaluate(body, item))
    return made
