"""Translates iteration. There are no iterator objects: a generator is a loop in its consumer."""

import ast
from collections.abc import Callable
from dataclasses import dataclass

from . import expressions, objects, prelude_calls, statements, values
from .body import Body, Given
from .builder import Value
from .classes import Class
from .errors import TYPE, Refusal, unsupported
from .flow import Comprehension
from .modules import Library
from .types import BOOL, INT, named

# A cursor adds the code that takes the next item, or else jumps to the block with the given name.
type Cursor = Callable[[str], Value]
type Step = Callable[[Value], None]

# The methods that change a container for each item of an iterable, and what they do for one item.
FED = {"list_extend": "list_append", "set_update": "set_add", "set_difference_update": "set_discard"}


@dataclass
class View:
    """The keys, values or items of a dict."""

    of: Value
    part: str


@dataclass
class Generator:
    """A generator expression. Python evaluates its first iterable at once, and the rest on demand."""

    node: ast.GeneratorExp
    first: Source


type Source = Value | View | Cursor | Generator


def builtin_name(body: Body, node: ast.expr) -> str:
    """Returns the name of the built-in function that a node stands for, or ""."""
    found = expressions.symbol(body, node)
    return found.name.removeprefix("builtins.") if isinstance(found, Library) else ""


def source(body: Body, node: ast.expr) -> Source:
    """Evaluates an expression over which code is going to iterate."""
    match node:
        case ast.GeneratorExp(_, [clause, *_]):
            first = source(body, clause.iter)
            return Generator(node, first if isinstance(first, Generator) else _cursor(body, clause.iter, first))
        case ast.Call(function) if builtin_name(body, function) in _ITERATORS:
            return _ITERATORS[builtin_name(body, function)](body, node)
        case ast.Call(ast.Attribute(owner, "keys" | "values" | "items" as part), [], []) if not isinstance(
            expressions.symbol(body, owner), Class
        ):
            v = values.present(body, expressions.evaluate(body, owner), part)
            if v.type.kind == "dict":
                return View(v, part)
            node = ast.copy_location(ast.Call(ast.Attribute(Given(v), part)), node)
        case ast.Name() | ast.Attribute() if (
            isinstance(cls := expressions.symbol(body, node), Class) and cls.kind == "enum"
        ):
            members = [values.member(cls.type, value) for value in cls.canonical_members()]
            return values.new_container(body, body.elements(node, "list"), members)
    return values.decayed(values.present(body, expressions.evaluate(body, node)))


def each(body: Body, node: ast.expr, step: Step) -> None:
    """Adds a loop over an expression. step adds the code for one item."""
    run(body, node, source(body, node), step)


def run(body: Body, node: ast.expr, items: Source, step: Step) -> None:
    """Is like each for an expression that has been evaluated."""
    if isinstance(items, Generator):
        _clauses(body, items.node.generators, lambda: step(expressions.evaluate(body, items.node.elt)), items.first)
        return
    b, take = body.b, _cursor(body, node, items)
    head, done = b.label(), b.label()
    b.start(head)
    step(take(done))
    b.jump(head, done)


def _clauses(
    body: Body, clauses: list[ast.comprehension], innermost: Callable[[], None], first: Source | None = None
) -> None:
    if not clauses:
        innermost()
        return

    def step(item: Value) -> None:
        skip = body.b.label()
        statements.assign(body, clauses[0].target, item)
        for test in clauses[0].ifs:
            body.b.unless(expressions.condition(body, test), skip)
        _clauses(body, clauses[1:], innermost)
        body.b.start(skip)

    run(body, clauses[0].iter, first or source(body, clauses[0].iter), step)


def add(body: Body, made: Value, item: Value) -> None:
    """Adds an item to a list or set."""
    prelude_calls.call(body, "list_append" if made.type.kind == "list" else "set_add", made, item)


def comprehension(body: Body, node: Comprehension) -> Value:
    """Returns the list, set or dict of a comprehension."""
    kind = "dict" if isinstance(node, ast.DictComp) else "set" if isinstance(node, ast.SetComp) else "list"
    made = values.new_container(body, body.elements(node, kind))

    def innermost() -> None:
        if isinstance(node, ast.DictComp):
            if node.value is None:
                raise unsupported("** in a comprehension", "write a second for clause")
            prelude_calls.call(
                body, "dict_put", made, expressions.evaluate(body, node.key), expressions.evaluate(body, node.value)
            )
        else:
            add(body, made, expressions.evaluate(body, node.elt))

    _clauses(body, node.generators, innermost)
    return made


def collect(body: Body, node: ast.expr, items: Source, kind: str = "list", limit: int | None = None) -> Value:
    """Returns a new list or set with the items of an evaluated expression, or a list with its first ones."""
    made, full = values.new_container(body, body.elements(node, kind, "collected")), body.b.label()

    def step(item: Value) -> None:
        add(body, made, item)
        if limit:
            body.b.unless(Value({"lt": [{"len": {"deref": made.expr}}, {"int": limit}]}, BOOL), full)

    run(body, node, items, step)
    body.b.start(full)
    return made


def as_list(body: Body, node: ast.expr, items: Source) -> Value:
    """Returns the items of an evaluated expression as a list, which is the expression's own if it is one."""
    return items if isinstance(items, Value) and items.type.kind == "list" else collect(body, node, items)


def feed(body: Body, method: str, target: Value, node: ast.expr) -> None:
    """Calls one of the methods in FED, such as extend.

    An iterator must see the effects of its earlier items, as in `xs.extend(x for x in ys if x not in xs)`.
    """
    items = source(body, node)
    if isinstance(items, Value | View):
        prelude_calls.call(body, method, target, as_list(body, node, items), what=method.replace("_", ".", 1))
        return

    def step(item: Value) -> None:
        prelude_calls.call(body, FED[method], target, item)

    run(body, node, items, step)


def _cursor(body: Body, node: ast.expr, items: Source) -> Cursor:
    if isinstance(items, Generator):
        raise unsupported("a generator in enumerate, zip or reversed", "write a list comprehension")
    if isinstance(items, View):
        return _dict_cursor(body, items)
    if not isinstance(items, Value):
        return items
    match items.type.kind:
        case "list":
            return _list_cursor(body, items)
        case "str":
            return _list_cursor(body, prelude_calls.call(body, "characters", items))
        case "tuple":
            return _list_cursor(body, values.new_container(body, body.elements(node, "list"), values.unpack(items)))
        case "dict" | "set":
            return _dict_cursor(body, View(items, "keys"))
    raise Refusal(
        TYPE, f"a value of type {items.type} cannot be iterated", "iterate over a list, dict, set, str or range"
    )


def _counter(body: Body, start: Value, stride: int = 1) -> Callable[[], Value]:
    """Returns a function that adds the code for the next number of a sequence."""
    count = body.b.value(start.expr, INT)

    def take() -> Value:
        number = body.b.value(count.expr, INT)
        body.b.emit({"set": count.expr, "to": {"add": [count.expr, {"int": stride}]}})
        return number

    return take


def _list_cursor(body: Body, v: Value, *, backward: bool = False) -> Cursor:
    """Iterates over a list that may change meanwhile, by position as Python does."""
    b = body.b
    v = b.value(v.expr, v.type)
    size = {"len": {"deref": v.expr}}
    position = (
        _counter(body, Value({"sub": [size, {"int": 1}]}, INT), -1) if backward else _counter(body, values.literal(0))
    )

    def take(done: str) -> Value:
        i = position().expr
        is_inside = {"land": [{"ge": [i, {"int": 0}]}, {"lt": [i, size]}]} if backward else {"lt": [i, size]}
        b.unless(Value(is_inside, BOOL), done)
        t = v.type.slots[0].read("the elements")
        return b.value({"index": [{"deref": v.expr}, i]}, named(t) if v.type.is_named else t)

    return take


def _dict_cursor(body: Body, view: View, *, backward: bool = False) -> Cursor:
    """Iterates over the keys that a dict or set has at first, and fails if they change."""
    v = body.b.value(view.of.expr, view.of.type)
    keys = prelude_calls.call(body, "keys_of", v)
    last = prelude_calls.call(body, "last_position", v) if v.type.kind == "dict" else None
    next_key = _list_cursor(body, keys, backward=backward)

    def take(done: str) -> Value:
        prelude_calls.call(body, "check_size", v, keys)
        key = next_key(done)
        if last is None:
            return key
        value = prelude_calls.call(body, "iterated_value", v, key, last)
        return key if view.part == "keys" else value if view.part == "values" else values.pack(body, [key, value])

    return take


def range_bounds(body: Body, args: list[Value]) -> list[Value]:
    """Returns the start, stop and step of a range."""
    if len(args) not in (1, 2, 3):
        raise Refusal(TYPE, "range takes one to three arguments", "write range(stop) or range(start, stop, step)")
    bounds = [prelude_calls.call(body, "as_int", v, what="range") for v in args]
    return [values.literal(0), *bounds, values.literal(1)] if len(args) == 1 else [*bounds, values.literal(1)][:3]


def _range(body: Body, node: ast.Call) -> Cursor:
    b = body.b
    start, stop, step = range_bounds(body, [expressions.evaluate(body, arg) for arg in node.args if not node.keywords])
    if len(node.args) == 3:
        stop = prelude_calls.call(body, "range_length", start, stop, step)
    position = _counter(body, values.literal(0) if len(node.args) == 3 else start)

    def take(done: str) -> Value:
        i = position()
        b.unless(Value({"lt": [i.expr, stop.expr]}, BOOL), done)
        return b.value({"add": [start.expr, {"mul": [i.expr, step.expr]}]}, INT) if len(node.args) == 3 else i

    return take


def _enumerate(body: Body, node: ast.Call) -> Cursor:
    args = node.args + [keyword.value for keyword in node.keywords if keyword.arg == "start"]
    if not node.args or len(args) > 2 or len(args) != len(node.args) + len(node.keywords):
        raise Refusal(TYPE, "the arguments do not fit enumerate", "write enumerate(items) or enumerate(items, start)")
    take = _cursor(body, args[0], source(body, args[0]))
    start = (
        prelude_calls.call(body, "as_int", expressions.evaluate(body, args[1]), what="enumerate") if args[1:] else None
    )
    position = _counter(body, values.literal(0))

    def numbered(done: str) -> Value:
        item, i = take(done), position()
        return values.pack(body, [prelude_calls.call(body, "add", start, i) if start else i, item])

    return numbered


def _zip(body: Body, node: ast.Call) -> Cursor:
    options = [ast.unparse(keyword) for keyword in node.keywords]
    if not node.args or options not in ([], ["strict=False"], ["strict=True"]):
        raise Refusal(TYPE, "the arguments do not fit zip", "write zip(a, b) or zip(a, b, strict=True)")
    b, cursors = body.b, [_cursor(body, arg, source(body, arg)) for arg in node.args]

    def strictly(done: str) -> Value:
        ends, after = [b.label() for _ in cursors], b.label()
        item = values.pack(body, [take(end) for take, end in zip(cursors, ends)])
        b.jump(after, ends[0])
        for i, take in enumerate(cursors[1:], 1):
            exhausted = b.label()
            take(exhausted)
            prelude_calls.call(body, "unequal_lengths", values.literal(i), values.literal("longer"))
            b.start(exhausted)
        for i, end in enumerate(ends[1:], 1):
            b.jump(done, end)
            prelude_calls.call(body, "unequal_lengths", values.literal(i), values.literal("shorter"))
        b.jump(done, after)
        return item

    return strictly if options == ["strict=True"] else lambda done: values.pack(body, [take(done) for take in cursors])


def _reversed(body: Body, node: ast.Call) -> Cursor:
    if len(node.args) != 1 or node.keywords:
        raise Refusal(TYPE, "reversed takes one argument", "write reversed(items)")
    arg, items = node.args[0], source(body, node.args[0])
    kind = (
        items.type.kind
        if isinstance(items, Value)
        else builtin_name(body, arg.func)
        if isinstance(arg, ast.Call)
        else ""
    )
    if isinstance(items, View) or isinstance(items, Value) and kind == "dict":
        return _dict_cursor(body, items if isinstance(items, View) else View(items, "keys"), backward=True)
    if kind not in ("list", "str", "tuple", "range"):
        raise Refusal(TYPE, "this value cannot be reversed", "make a list of it first")
    return _list_cursor(
        body, items if isinstance(items, Value) and kind == "list" else collect(body, arg, items), backward=True
    )


def _map(body: Body, node: ast.Call) -> Cursor:
    if len(node.args) != 2 or node.keywords:
        raise unsupported("map with several lists", "write a comprehension with zip")
    function = callee(body, node.args[0])
    take = _cursor(body, node.args[1], source(body, node.args[1]))
    return lambda done: apply(body, function, take(done))


def _filter(body: Body, node: ast.Call) -> Cursor:
    if len(node.args) != 2 or node.keywords:
        raise Refusal(TYPE, "filter takes two arguments", "write filter(function, items)")
    function = callee(body, node.args[0])
    take = _cursor(body, node.args[1], source(body, node.args[1]))

    def filtered(done: str) -> Value:
        again = body.b.label()
        body.b.start(again)
        item = take(done)
        body.b.unless(values.truth(body, apply(body, function, item)), again)
        return item

    return filtered


def callee(body: Body, function: ast.expr) -> ast.expr:
    """Prepares a function for apply. The receiver of a method, as in `key=prices.get`, is evaluated once."""
    if (
        not isinstance(function, ast.Attribute)
        or isinstance(function.value, ast.Constant)
        or expressions.symbol(body, function.value)
    ):
        return function
    v = values.present(body, objects.receiver(body, function.value, function.attr), function.attr)
    held = v if v.expr == body.receiver.expr else body.b.value(v.expr, v.type)
    return ast.copy_location(ast.Attribute(Given(held), function.attr), function)


def apply(body: Body, function: ast.expr, item: Value) -> Value:
    """Calls a lambda, or a function by its name, as for key=. None stands for the item itself."""
    match function:
        case ast.Constant(None):
            return item
        case ast.Lambda(ast.arguments([], [parameter], None, [], [], None, []), result):
            statements.assign_variable(body, parameter, parameter.arg, item)
            return expressions.evaluate(body, result)
        case ast.Attribute(owner, name) if builtin_name(body, owner) == "str":
            return expressions.evaluate(body, ast.copy_location(ast.Call(ast.Attribute(Given(item), name)), function))
        case ast.Name() | ast.Attribute():
            return expressions.evaluate(body, ast.copy_location(ast.Call(function, [Given(item)]), function))
    raise unsupported("this function", "write a lambda with one parameter, or the name of a function")


def _iter(body: Body, node: ast.Call) -> Source:
    if len(node.args) != 1 or node.keywords:
        raise unsupported("iter with a sentinel", "write a while loop")
    return source(body, node.args[0])


_ITERATORS: dict[str, Callable[[Body, ast.Call], Source]] = {
    "range": _range,
    "enumerate": _enumerate,
    "zip": _zip,
    "reversed": _reversed,
    "map": _map,
    "filter": _filter,
    "iter": _iter,
}


def is_iterator(name: str) -> bool:
    """Reports whether a built-in function returns something that can only be iterated at once."""
    return name in _ITERATORS


def is_lazy(body: Body, node: ast.expr) -> bool:
    """Reports whether iterating over an expression may run code of the program."""
    if isinstance(node, ast.Call) and is_iterator(name := builtin_name(body, node.func)):
        return name in ("map", "filter") or any(is_lazy(body, arg) for arg in node.args)
    return isinstance(node, ast.GeneratorExp)
