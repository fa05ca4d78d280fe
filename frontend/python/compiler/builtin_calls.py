"""Translates the uses of built-in functions and of the library.

Most are functions of the prelude: math.sqrt is math_sqrt there, and xs.pop is list_pop. This module
has those that depend on syntax, or on the fields of a type.
"""

import ast
import datetime
import math
import uuid
from collections.abc import Callable

from . import calls, exceptions, expressions, loops, objects, operators, prelude_calls, text, unicode_tables, values
from .body import Body, Given
from .builder import NOTHING, Value
from .classes import Class
from .errors import TYPE, Refusal, unsupported
from .types import BOOL, NONE, STR

REAL_TYPES = {"str": str, "list": list, "dict": dict, "set": set, "int": int, "float": float, "uuid": uuid.UUID}
REAL_TYPES |= {"date": datetime.date, "datetime": datetime.datetime, "timedelta": datetime.timedelta}
GUIDE = "docs/reference/python.md lists what there is"


def call(body: Body, name: str, node: ast.Call) -> Value:
    """Calls a function of the library, such as builtins.len."""
    short = name.removeprefix("builtins.")
    if short in _SPECIAL:
        return _SPECIAL[short](body, node)
    if loops.is_iterator(short):
        raise unsupported(f"{short}() as a value", f"iterate over it at once, or write list({short}(...))")
    candidates = prelude_calls.overloads().get(name.replace(".", "_").lower())
    if not candidates:
        raise unsupported(
            short, "use a list, or a dict with get or setdefault" if short.startswith("collections.") else GUIDE
        )
    _check_format(name.rpartition(".")[2], node)
    return prelude_calls.call_node(body, candidates, node, short)


def _check_format(function: str, node: ast.Call) -> None:
    match function, node.args:
        case "strftime" | "strptime", [*_, ast.Constant(str(template))]:
            text.check_directives(function, template)


def method(body: Body, v: Value, name: str, node: ast.Call) -> Value:
    """Calls a method of a built-in type."""
    kind = v.type.kind
    if (kind, name) == ("list", "sort"):
        _arity(node, "sort", 0, 0, "key", "reverse")
        ordered = _sorted_list(body, node, lambda: prelude_calls.call(body, "list_copy", v))
        return prelude_calls.call(body, "replace_all", v, ordered)
    if (kind, name) == ("dict", "update"):
        _update(body, v, node)
        return NOTHING
    stops_early = kind == "set" and name in ("intersection", "isdisjoint", "issuperset")
    if stops_early and any(loops.is_lazy(body, arg) for arg in node.args):
        raise unsupported(f"an iterator as the argument of {name}", "write a list comprehension")
    if f"{kind}_{name}" in loops.FED:
        _arity(node, name, 1, 1)
        loops.feed(body, f"{kind}_{name}", v, node.args[0])
        return NOTHING
    if (kind, name) == ("str", "format"):
        return text.format_method(body, node)
    if kind == "str" and name in ("startswith", "endswith") and len(node.args) == 1:
        affix = expressions.evaluate(body, node.args[0])
        affixes = values.unpack(affix) if affix.type.kind == "tuple" else [affix]
        tests = [prelude_calls.call(body, f"str_{name}", v, part, what=name) for part in affixes]
        return (
            prelude_calls.call(body, "any_true", values.new_container(body, body.elements(node, "list"), tests))
            if tests[1:]
            else tests[0]
        )
    if kind == "datetime" and name in ("date", "weekday", "isoweekday", "toordinal"):
        day = prelude_calls.call(body, "datetime_to_date", v)
        _arity(node, name, 0, 0)
        return day if name == "date" else method(body, day, name, node)
    if kind == "dict" and name in ("keys", "values", "items"):
        raise unsupported(f"{name}() as a value", f"iterate over it at once, or write list(d.{name}())")
    candidates = prelude_calls.overloads().get(f"{kind}_{name}")
    if not candidates or not hasattr(REAL_TYPES.get(kind), name):
        raise unsupported(f'the method "{name}" of {v.type}', GUIDE)
    _check_format(name, node)
    return prelude_calls.call_node(body, candidates, node, f"{kind}.{name}", v)


def attribute(body: Body, v: Value, name: str) -> Value:
    """Reads an attribute of a built-in type."""
    if (v.type.kind, name) == ("class", "__name__"):
        return Value({"convert": v.expr, "as": STR}, STR)
    if v.type.kind == "datetime" and name in ("year", "month", "day"):
        v = prelude_calls.call(body, "datetime_to_date", v)
    if f"{v.type.kind}_get_{name}" not in prelude_calls.overloads() or not hasattr(REAL_TYPES.get(v.type.kind), name):
        raise unsupported(f'the attribute "{name}" of {v.type}', GUIDE)
    return prelude_calls.call(body, f"{v.type.kind}_get_{name}", v)


def library_constant(body: Body, name: str) -> Value:
    """Reads a constant of the library, such as math.pi."""
    number = getattr(math, name.removeprefix("math."), None)
    if name.startswith("math.") and isinstance(number, float):
        return values.literal(number)
    function = "constant_" + name.replace(".", "_").lower()
    if function not in prelude_calls.overloads():
        raise unsupported(f"{name.removeprefix('builtins.')} as a value", GUIDE)
    return prelude_calls.call(body, function)


def _arity(node: ast.Call, name: str, least: int, most: int, *keywords: str) -> dict[str, ast.expr]:
    """Checks the arguments of a call, and returns those with keywords."""
    options = {keyword.arg or "": keyword.value for keyword in node.keywords}
    if (
        not least <= len(node.args) <= most
        or options.keys() - keywords
        or any(isinstance(arg, ast.Starred) for arg in node.args)
    ):
        raise Refusal(TYPE, f"the arguments do not fit {name}", GUIDE)
    return options


def _only(body: Body, node: ast.Call, name: str) -> Value:
    _arity(node, name, 1, 1)
    return expressions.evaluate(body, node.args[0])


def _collection(kind: str) -> Callable[[Body, ast.Call], Value]:
    def make(body: Body, node: ast.Call) -> Value:
        _arity(node, kind, 0, 1)
        if node.args:
            return loops.collect(body, node.args[0], loops.source(body, node.args[0]), kind)
        return values.new_container(body, body.elements(node, kind))

    return make


def _dict(body: Body, node: ast.Call) -> Value:
    made = values.new_container(body, body.elements(node, "dict"))
    _update(body, made, node)
    return made


def _update(body: Body, d: Value, node: ast.Call) -> None:
    """Adds the arguments of a call of dict or update to a dict."""
    _arity(node, "dict", 0, 1, *(keyword.arg for keyword in node.keywords if keyword.arg))
    sources = [loops.source(body, arg) for arg in node.args]
    keywords = [(values.literal(keyword.arg), expressions.evaluate(body, keyword.value)) for keyword in node.keywords]

    def put(pair: Value) -> None:
        if pair.type.kind != "tuple" or len(pair.type.items) != 2:
            raise Refusal(TYPE, f"dict takes pairs, not values of type {pair.type}", "write a dict comprehension")
        prelude_calls.call(body, "dict_put", d, *values.unpack(pair))

    for arg, items in zip(node.args, sources):
        if isinstance(items, Value) and items.type.kind == "dict":
            prelude_calls.call(body, "dict_update", d, items, what="dict.update")
        else:
            loops.run(body, arg, items, put)
    for key, value in keywords:
        prelude_calls.call(body, "dict_put", d, key, value)


def _fromkeys(body: Body, node: ast.Call) -> Value:
    _arity(node, "dict.fromkeys", 1, 2)
    keys = loops.source(body, node.args[0])
    value = expressions.evaluate(body, node.args[1]) if node.args[1:] else NOTHING
    made = values.new_container(body, body.elements(node, "dict"))

    def put(key: Value) -> None:
        prelude_calls.call(body, "dict_put", made, key, value)

    loops.run(body, node.args[0], keys, put)
    return made


def _len(body: Body, node: ast.Call) -> Value:
    _arity(node, "len", 1, 1)
    items = loops.source(body, node.args[0])
    items = items.of if isinstance(items, loops.View) else items
    if not isinstance(items, Value):
        raise unsupported("the length of an iterator", "make a list of it first")
    return (
        values.literal(len(items.type.items))
        if items.type.kind == "tuple"
        else prelude_calls.call(body, "builtins_len", items, what="len")
    )


def _sorted(body: Body, node: ast.Call) -> Value:
    _arity(node, "sorted", 1, 1, "key", "reverse")
    items = loops.source(body, node.args[0])
    return _sorted_list(body, node, lambda: loops.collect(body, node.args[0], items))


def _sorted_list(body: Body, node: ast.Call, copy: Callable[[], Value]) -> Value:
    """Sorts the new list that copy makes. The keys are computed in line, so that a key function can call entities."""
    reverse, function = values.literal(False), None
    for keyword in node.keywords:
        if keyword.arg == "reverse":
            reverse = body.b.value(expressions.condition(body, keyword.value).expr)
        else:
            function = loops.callee(body, keyword.value)
    items = keys = copy()
    if function:
        keys = values.new_container(body, body.elements(node, "list", "keys"))
        loops.run(body, node, items, lambda item: loops.add(body, keys, loops.apply(body, function, item)))
    return prelude_calls.call(body, "sorted_by", items, keys, reverse)


def _extreme(name: str) -> Callable[[Body, ast.Call], Value]:
    def find(body: Body, node: ast.Call) -> Value:
        options = _arity(node, name, 1, 1000, "key", *(["default"] if len(node.args) == 1 else []))
        b, best_slot, key_slot = body.b, body.slot((node, "best")), body.slot((node, "key"))
        items: list[Value] | loops.Source
        items = (
            [expressions.evaluate(body, arg) for arg in node.args]
            if node.args[1:]
            else loops.source(body, node.args[0])
        )
        default = expressions.evaluate(body, options["default"]) if "default" in options else None
        function = loops.callee(body, options.get("key", ast.Constant(None)))
        found, best, best_key = b.value(values.literal(False).expr), b.local(NONE), b.local(NONE)
        first: list[dict[str, object]] = [{"set": best}, {"set": best_key}]
        for step in first:
            b.emit(step)

        def consider(item: Value) -> None:
            key = values.store(body, key_slot, loops.apply(body, function, item))
            item, skip = values.store(body, best_slot, item), b.label()
            with b.when(found):
                b.unless(operators.order(body, "lt" if name == "min" else "gt", key, Value(best_key, key.type)), skip)
            for local, v in ((best, item), (best_key, key), (found.expr, values.literal(True))):
                b.emit({"set": local, "to": v.expr})
            b.start(skip)

        if isinstance(items, list):
            for item in items:
                consider(item)
        else:
            loops.run(body, node.args[0], items, consider)
        for step, local, slot in zip(first, (best, best_key), (best_slot, key_slot)):  # only now are the types known
            b.locals[local], step["to"] = slot.type, {"zero": slot.type}
        result = Value(best, best_slot.type)
        if default:
            return values.either(body, found, lambda: result, lambda: default, body.slot(node))
        with b.when(values.literal(False) if isinstance(items, list) else values.negated(found)):
            prelude_calls.call(body, "empty_iterable", values.literal(name))
        return result

    return find


def _quantifier(name: str) -> Callable[[Body, ast.Call], Value]:
    def decide(body: Body, node: ast.Call) -> Value:
        _arity(node, name, 1, 1)
        b, after = body.b, body.b.label()
        result = b.value(values.literal(name == "any").expr)

        def step(item: Value) -> None:
            truth = values.truth(body, item)
            b.unless(values.negated(truth) if name == "any" else truth, after)

        loops.each(body, node.args[0], step)
        b.emit({"set": result.expr, "to": values.literal(name == "all").expr})
        b.start(after)
        return result

    return decide


def _next(body: Body, node: ast.Call) -> Value:
    _arity(node, "next", 1, 2)
    arg = node.args[0]
    if not isinstance(arg, ast.GeneratorExp) and not (
        isinstance(arg, ast.Call) and loops.is_iterator(loops.builtin_name(body, arg.func))
    ):
        raise unsupported("next of a stored iterator", "write next(x for x in ...) or next(iter(...))")
    b, slot, after = body.b, body.slot(node), body.b.label()
    out, items = b.local(NONE), loops.source(body, arg)
    default = expressions.evaluate(body, node.args[1]) if node.args[1:] else None

    def found(item: Value) -> None:
        b.emit({"set": out, "to": values.store(body, slot, item).expr})
        b.jump(after)

    loops.run(body, arg, items, found)
    if default:
        found(default)
    prelude_calls.call(body, "stop_iteration")
    b.end({"unreachable": "StopIteration"}, after)
    b.locals[out] = slot.type
    return Value(out, slot.type)


def _print(body: Body, node: ast.Call) -> Value:
    _arity(node, "print", 0, 1000)
    texts = [text.to_str(body, v).expr for v in calls.arguments(body, node)[0]]
    body.b.emit({"print": texts, "ln": True})
    return Value(values.literal(None).expr, NONE)


def _format(body: Body, node: ast.Call) -> Value:
    _arity(node, "format", 1, 2)
    return text.f_string(body, ast.JoinedStr([ast.FormattedValue(node.args[0], -1, ast.JoinedStr(node.args[1:]))]))


def _entity(body: Body, node: ast.Call, name: str) -> Value:
    v = values.present(body, _only(body, node, name))
    if v.type.kind != "entity":
        raise Refusal(TYPE, f"{name} takes an entity, not a value of type {v.type}", f"write {name}(get(User, key))")
    return v


def _get(body: Body, node: ast.Call) -> Value:
    _arity(node, "get", 2, 2)
    cls = expressions.symbol(body, node.args[0])
    if not isinstance(cls, Class) or cls.kind != "entity":
        raise Refusal(TYPE, "the first argument of get must be the name of an entity class", "write get(User, key)")
    key = values.coerce(body, values.decayed(expressions.evaluate(body, node.args[1])), body.program.key_type(cls))
    return body.b.value({"ref": cls.name, "key": key.expr}, cls.type)


def _exists(body: Body, node: ast.Call) -> Value:
    entity, found = _entity(body, node, "exists"), body.b.local(BOOL)
    body.b.split({"exists": entity.expr, "into": found})
    return Value(found, BOOL)


def _delete(body: Body, node: ast.Call) -> Value:
    body.b.split({"delete": _entity(body, node, "delete").expr})
    return Value(values.literal(None).expr, NONE)


def _replace(body: Body, node: ast.Call) -> Value:
    args, changes = calls.arguments(body, node)
    old = values.present(body, args[0]) if len(args) == 1 else None
    if not old or old.type.kind != "object" or not old.type.of.options:
        raise Refusal(TYPE, "replace takes a dataclass, and then its changed fields", "write replace(line, count=2)")
    names = [parameter.arg for parameter in old.type.of.methods["__init__"].parameters]
    return calls.construct(body, old.type.of, ([], {name: objects.load(body, old, name) for name in names} | changes))


def _fields_equal(body: Body, node: ast.Call) -> Value:
    a, b = calls.arguments(body, node)[0]
    return operators.all_equal(body, objects.data_fields(body, a), objects.data_fields(body, b))


def _type(body: Body, node: ast.Call) -> Value:
    v = _only(body, node, "type")
    if v.type.present.kind != "exception":
        raise unsupported("type(), except of an exception,", "each value has one type that the compiler knows")
    return exceptions.class_of(body, values.present(body, v))


def _isinstance(body: Body, node: ast.Call) -> Value:
    _arity(node, "isinstance", 2, 2)
    v = expressions.evaluate(body, node.args[0])
    if v.type.present.kind != "exception":
        raise unsupported(
            "isinstance, except of an exception,",
            "each value has one type that the compiler knows; test for None with `is`",
        )
    return values.both(
        body,
        values.negated(values.is_none(v)),
        lambda: exceptions.matches(body, values.inside(body, v), node.args[1])[0],
    )


def _str(body: Body, node: ast.Call) -> Value:
    return text.to_str(body, _only(body, node, "str")) if node.args or node.keywords else values.literal("")


def _pow(body: Body, node: ast.Call) -> Value:
    _arity(node, "pow", 2, 2)
    return expressions.evaluate(
        body, ast.BinOp(Given(expressions.evaluate(body, node.args[0])), ast.Pow(), node.args[1])
    )


_SPECIAL: dict[str, Callable[[Body, ast.Call], Value]] = {
    "all": _quantifier("all"),
    "any": _quantifier("any"),
    "bool": lambda body, node: values.truth(body, _only(body, node, "bool")),
    "dict": _dict,
    "dict.fromkeys": _fromkeys,
    "format": _format,
    "isinstance": _isinstance,
    "len": _len,
    "list": _collection("list"),
    "max": _extreme("max"),
    "min": _extreme("min"),
    "next": _next,
    "pow": _pow,
    "print": _print,
    "repr": lambda body, node: text.to_repr(body, _only(body, node, "repr")),
    "set": _collection("set"),
    "sorted": _sorted,
    "str": _str,
    "type": _type,
    "dataclasses.replace": _replace,
    "sfc.delete": _delete,
    "sfc.exists": _exists,
    "sfc.get": _get,
}
# The functions of prelude/primitives.py that the compiler itself provides.
INTRINSICS: dict[str, Callable[[Body, ast.Call], Value]] = {
    "fields_equal": _fields_equal,
    "fields_text": lambda body, node: text.dataclass_repr(body, _only(body, node, "fields_text")),
    "unicode_table": lambda _, node: values.literal(unicode_tables.table(ast.literal_eval(node.args[0]))),
    "post_init": lambda body, node: objects.post_init(body, _only(body, node, "post_init")),
}
