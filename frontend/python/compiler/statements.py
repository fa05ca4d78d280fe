"""Translates statements."""

import ast

from . import calls, exceptions, expressions, hints, loops, objects, operators, prelude_calls, values
from .body import Body, Cleanup, Loop
from .builder import NOTHING, Value
from .classes import builtin_exception
from .errors import TYPE, Refusal, unsupported
from .flow import is_always_true, parameters
from .types import BOOL, CONTAINERS, NONE, same

OUTSIDE = {
    ast.FunctionDef: ("a function within a function", "move it to the module, and pass it what it needs"),
    ast.ClassDef: ("a class within a function", "move it to the module"),
    ast.Global: ("global", "keep what changes in an entity"),
    ast.Import: ("an import within a function", "move it to the top of the module"),
    ast.ImportFrom: ("an import within a function", "move it to the top of the module"),
    ast.Match: ("match", "write if and elif"),
}


def function_body(body: Body, args: list[Value]) -> None:
    """Translates the statements of a function, given the values of its parameters."""
    function, declared = body.function, parameters(body.function.node.args)
    if function.kind == "classmethod" and function.owner:
        body.bound[body.flow.variable(declared.pop(0))] = function.owner
    if function.kind in ("method", "property"):
        body.receiver = args[0]
        if _assigns(function.node, declared[0].arg):
            body.refuse(unsupported("an assignment to self", "use another name"), function.node)
    for parameter, v in zip(declared, args):
        if body.flow.variable(parameter) in body.flow.reassigned:
            assign_variable(body, parameter, parameter.arg, v)
        else:
            body.bound[body.flow.variable(parameter)] = v
            _mark_assigned(body, parameter.arg)
    block(body, function.node.body)
    if body.flow.falls_off:
        try:
            _return(body, function.node, NOTHING)
        except Refusal as refusal:
            body.refuse(refusal, function.node)
    body.b.end({"unreachable": "the end of the function"})


def _assigns(function: ast.FunctionDef, name: str) -> bool:
    return any(
        isinstance(node, ast.Name) and node.id == name and isinstance(node.ctx, ast.Store)
        for node in ast.walk(function)
    )


def block(body: Body, statements: list[ast.stmt]) -> None:
    """Translates statements. After a refusal, it goes on with the next one."""
    b = body.b
    for node in statements:
        if node not in body.flow.reached:
            return
        outer = b.unwind, body.around, body.handling, b.line, b.column
        if not body.is_prelude:
            b.settle()
            b.line, b.column = node.lineno, node.col_offset + 1
        try:
            _statement(body, node)
        except Refusal as refusal:
            body.refuse(refusal, node)
        b.unwind, body.around, body.handling, b.line, b.column = outer


def _statement(body: Body, node: ast.stmt) -> None:
    match node:
        case ast.Expr(ast.Constant()) | ast.Pass() | ast.AnnAssign(value=None):
            pass
        case ast.Expr(value):
            expressions.evaluate(body, value)
        case ast.Assign([ast.Tuple() | ast.List() as pattern], value):  # the value may be an iterator
            _unpack(body, pattern, loops.source(body, value))
        case ast.Assign(targets, value):
            v = expressions.evaluate(body, value)
            for target in targets:
                v = _held(body, v) if targets[1:] else v
                assign(body, target, v)
        case ast.AnnAssign(target, hint, ast.expr() as value):
            if isinstance(target, ast.Name):
                _declare(body, target, hint)
            assign(body, target, expressions.evaluate(body, value))
        case ast.AugAssign():
            _augmented(body, node)
        case ast.Delete(targets):
            for target in targets:
                _delete(body, target)
        case ast.If():
            _if(body, node)
        case ast.While():
            _while(body, node)
        case ast.For():
            _for(body, node)
        case ast.Break() | ast.Continue():
            _leave_loop(body, node)
        case ast.Return(value):
            _return(body, node, expressions.evaluate(body, value) if value else NOTHING)
        case ast.Raise():
            exceptions.raise_statement(body, node)
        case ast.Assert(test, message):
            with body.b.when(values.negated(expressions.condition(body, test))):
                args = [expressions.evaluate(body, message)] if message else []
                exceptions.throw(body, calls.construct(body, builtin_exception("AssertionError"), (args, {})))
        case ast.Try():
            exceptions.try_statement(body, node)
        case ast.With(items, inside):
            exceptions.with_statement(body, items, inside)
        case _:
            raise unsupported(
                *OUTSIDE.get(type(node), (f"the statement {type(node).__name__}", "write it in another way"))
            )


def _held(body: Body, v: Value) -> Value:
    """Returns a value in a variable of its own, which later assignments cannot change."""
    return v if v.type is NONE else body.b.value(v.expr, v.type)


def local(body: Body, web: ast.AST, name: str) -> str:
    """Returns the name of a variable in the IR."""
    if web not in body.locals:
        body.locals[web] = body.b.variable(body.slot(web).type, name)
    return body.locals[web]


def flag(body: Body, name: str) -> str:
    """Returns the variable of the IR that says whether a name is assigned."""
    if name not in body.flags:
        body.flags[name] = body.b.variable(BOOL, "")
    return body.flags[name]


def _mark_assigned(body: Body, name: str) -> None:
    if name in body.flow.flagged:
        body.b.emit({"set": flag(body, name), "to": values.literal(True).expr})


def _declare(body: Body, target: ast.Name, hint: ast.expr) -> None:
    """Gives a variable the type of its hint. A hint such as int adds nothing to inference."""
    slot = body.slot(body.flow.variable(target))
    is_simple = ast.unparse(hint) in ("bool", "int", "float", "str")
    if not slot.fixed and not is_simple and not hints.is_bare(body.module, hint):
        slot.become(hints.resolve(body.module, hint, body.instance.variables))
        slot.fixed = True


def assign_variable(body: Body, node: ast.AST, name: str, v: Value) -> None:
    """Assigns the variable that a name, a parameter or an except clause stands for."""
    web = body.flow.variable(node)
    v = values.store(body, body.slot(web), v)
    body.b.emit({"set": local(body, web, name), "to": v.expr})
    if node not in body.flow.inner:
        _mark_assigned(body, name)


def assign(body: Body, target: ast.expr, v: Value) -> None:
    """Assigns to any target."""
    match target:
        case ast.Name(name):
            assign_variable(body, target, name, v)
        case ast.Attribute(owner, name):
            objects.store(body, objects.receiver(body, owner, ""), name, v)
        case ast.Subscript(owner, ast.Slice() as bounds):
            operands = [expressions.evaluate(body, owner), *expressions.slice_bounds(body, bounds), v]
            prelude_calls.call(body, "set_slice", *operands, what="an assignment to a slice")
        case ast.Subscript(owner, index):
            _set_item(body, expressions.evaluate(body, owner), expressions.evaluate(body, index), v)
        case ast.Tuple() | ast.List():
            _unpack(body, target, values.present(body, v))
        case _:
            raise unsupported("this target", "assign to a variable")


def _set_item(body: Body, owner: Value, index: Value, v: Value) -> None:
    is_raw = body.is_prelude and owner.type.kind == "list"
    prelude_calls.call(body, "set_element" if is_raw else "set_item", owner, index, v, what="an assignment to an item")


def _unpack(body: Body, node: ast.Tuple | ast.List, source: loops.Source) -> None:
    for part, item in zip(node.elts, _items(body, node, node.elts, source)):
        assign(body, part.value if isinstance(part, ast.Starred) else part, item)


def _items(body: Body, node: ast.expr, targets: list[ast.expr], v: loops.Source) -> list[Value]:
    """Returns the values for the targets of an unpacking assignment."""
    star = next((i for i, target in enumerate(targets) if isinstance(target, ast.Starred)), None)
    if isinstance(v, Value) and v.type.kind == "tuple":
        items = values.unpack(_held(body, v))
        if len(items) != len(targets) if star is None else len(items) < len(targets) - 1:
            raise Refusal(
                TYPE, f"{len(targets)} targets do not fit a value of type {v.type}", "give each item one target"
            )
        if star is not None:
            end = len(items) - len(targets) + star + 1
            items[star:end] = [values.new_container(body, body.elements(node, "list"), items[star:end])]
        return items
    has_length = isinstance(v, Value) and v.type.kind in ("list", "dict")
    if not isinstance(v, Value) or v.type.kind != "list":  # Python takes at most one item too many
        v = loops.collect(body, node, v, limit=None if has_length or star is not None else len(targets) + 1)
    prelude_calls.call(body, "check_unpacked", v, *map(values.literal, (len(targets), star is not None, has_length)))
    items = []
    for i in range(len(targets)):
        from_end = values.literal(i + 1 - len(targets) or None)
        if i == star:
            items.append(prelude_calls.call(body, "get_slice", v, values.literal(i), from_end, NOTHING))
        else:
            items.append(
                prelude_calls.call(
                    body, "get_item", v, values.literal(i if star is None or i < star else i - len(targets))
                )
            )
    return items


def _augmented(body: Body, node: ast.AugAssign) -> None:
    def combined(old: Value) -> Value:
        if old.type.present.kind not in CONTAINERS:
            return operators.binary(body, node.op, old, expressions.evaluate(body, node.value), node.value)
        name, sign = operators.BINARY.get(type(node.op), ("", "@"))
        if sign == "+" and old.type.present.kind == "list":
            loops.feed(body, "list_extend", values.present(body, old), node.value)
            return old
        if name + "_in_place" not in prelude_calls.overloads():
            raise Refusal(TYPE, f'"{sign}=" cannot be applied to {old.type}', "check the operator")
        prelude_calls.call(body, name + "_in_place", old, expressions.evaluate(body, node.value), what=f'"{sign}="')
        return old

    match node.target:
        case ast.Name():
            assign(body, node.target, combined(expressions.variable(body, node.target)))
        case ast.Attribute(owner, name):
            v = values.present(body, objects.receiver(body, owner, name), name)
            old = objects.load(body, v, name)
            new = combined(old)
            is_unchanged = (
                new is old and v.expr == calls.SELF and name not in body.program.rebound and name in v.type.of.fields
            )
            if not is_unchanged:
                objects.store(body, v, name, new)
        case ast.Subscript(owner, index) if not isinstance(index, ast.Slice):
            v, i = expressions.evaluate(body, owner), expressions.evaluate(body, index)
            _set_item(body, v, i, combined(prelude_calls.call(body, "get_item", v, i, what="[]")))
        case _:
            raise unsupported("an augmented assignment to a slice", "write a plain assignment")


def _delete(body: Body, target: ast.expr) -> None:
    if not isinstance(target, ast.Subscript):
        raise unsupported("del of a variable or an attribute", "assign None; sfc.delete removes an entity")
    owner = expressions.evaluate(body, target.value)
    if isinstance(target.slice, ast.Slice):
        prelude_calls.call(body, "delete_slice", owner, *expressions.slice_bounds(body, target.slice), what="del")
    else:
        prelude_calls.call(body, "delete_item", owner, expressions.evaluate(body, target.slice), what="del")


def _test(body: Body, node: ast.expr) -> Value:
    """Returns a condition. If it is refused, the branches are still read, for the types in them."""
    try:
        return expressions.condition(body, node)
    except Refusal as refusal:
        body.refuse(refusal, node)
        return values.literal(False)


def _if(body: Body, node: ast.If) -> None:
    otherwise, after = body.b.label(), body.b.label()
    body.b.unless(_test(body, node.test), otherwise)
    block(body, node.body)
    body.b.jump(after, otherwise)
    block(body, node.orelse)
    body.b.start(after)


def _loop_body(body: Body, statements: list[ast.stmt], after: str) -> None:
    around, again = body.around, body.b.label()
    body.around = [*around, Loop(again, after)]
    block(body, statements)
    body.around = around
    body.b.start(again)


def _while(body: Body, node: ast.While) -> None:
    b = body.b
    head, done, after = b.label(), b.label(), b.label()
    b.start(head)
    b.unless(values.literal(True) if is_always_true(node.test) else _test(body, node.test), done)
    _loop_body(body, node.body, after)
    b.jump(head, done)
    block(body, node.orelse)
    b.start(after)


def _for(body: Body, node: ast.For) -> None:
    after = body.b.label()

    def step(item: Value) -> None:
        assign(body, node.target, item)
        _loop_body(body, node.body, after)

    loops.each(body, node.iter, step)
    block(body, node.orelse)
    body.b.start(after)


def _clean_up(body: Body, *, to_loop: bool) -> None:
    """Adds the finally clauses on the way out, each under the handler that is outside of it."""
    while body.around and not (to_loop and isinstance(body.around[-1], Loop)):
        *body.around, inner = body.around
        if isinstance(inner, Cleanup):
            body.b.guard(inner.unwind)
            inner.emit()


def _leave_loop(body: Body, node: ast.Break | ast.Continue) -> None:
    unwind = body.b.unwind
    _clean_up(body, to_loop=True)
    loop = body.around[-1]
    assert isinstance(loop, Loop)
    body.b.unwind = unwind
    body.b.jump(loop.after if isinstance(node, ast.Break) else loop.next)


def _return(body: Body, node: ast.AST, v: Value) -> None:
    b, unwind = body.b, body.b.unwind
    if node in body.flow.assigned_fields and body.function.owner:
        objects.check_assigned(body, node, set(body.function.owner.fields))
    v = values.store(body, body.instance.result, v)
    if any(isinstance(inner, Cleanup) for inner in body.around):
        v = _held(body, v)
        _clean_up(body, to_loop=False)
    b.unwind = unwind
    results = [] if same(v.type, NONE) else [v.expr]
    if body.inlined is None:
        b.end({"return": results})
        return
    for result in results:
        b.emit({"set": body.inlined[0], "to": result})
    b.jump(body.inlined[1])
