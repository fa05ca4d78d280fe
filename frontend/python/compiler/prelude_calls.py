"""Calls the prelude, which has Python's built-in behavior, written in the subset itself.

The functions of the prelude whose names agree up to a double underscore are overloads, such as
add__ints and add__strs. A call takes the first one whose hints fit its arguments.
"""

import ast
from collections import defaultdict
from functools import cache

from . import calls, hints, statements, values
from .body import Body, Instance
from .builder import NOTHING, Value
from .errors import TYPE, Refusal, Unknown
from .modules import PRELUDE, Function, Loader
from .types import NONE, UNKNOWN, Slot, Type, check_key, fill, frozen, named, optional

# An overload in an earlier module comes first, so that two ints are not added as floats.
MODULES = (
    "integers",
    "floats",
    "lists",
    "dicts",
    "sets",
    "strings",
    "texts",
    "uuids",
    "durations",
    "dates",
    "date_texts",
)

type Bindings = dict[str, Slot]  # of type parameters


@cache
def overloads() -> dict[str, list[Function]]:
    """Returns the functions of the prelude by their names without the suffix."""
    loader, found = Loader(PRELUDE), defaultdict(list)
    for name in MODULES:
        loader.find(name)
    assert not loader.refusals, loader.refusals
    for function in loader.declarations:
        if isinstance(function, Function):
            found[function.node.name.partition("__")[0]].append(function)
    return dict(found)


@cache
def _signature(function: Function) -> tuple[dict[str, Type], Type | None]:
    """Returns the patterns of the parameters, and that of the result unless it is inferred."""
    variables = {p.name: Type("variable", name=p.name) for p in function.node.type_params if isinstance(p, ast.TypeVar)}
    patterns = {
        p.arg: hints.resolve(function.module, p.annotation or ast.Constant(None), variables)
        for p in function.parameters
    }
    result = function.node.returns or ast.Constant(None)
    return patterns, None if ast.unparse(result) == "Any" else hints.resolve(function.module, result, variables)


def call(body: Body, name: str, *args: Value, what: str = "") -> Value:
    """Calls a function of the prelude with values. what names the operation in a refusal."""
    return _call_overload(body, overloads()[name], list(args), {}, what or name)


def call_node(body: Body, candidates: list[Function], node: ast.Call, what: str, *receiver: Value) -> Value:
    """Evaluates the arguments of a call, and calls a function of the prelude with them."""
    iterated = {
        i
        for function in candidates
        for i, pattern in enumerate(_signature(function)[0].values())
        if pattern.kind == "items"
    }
    args, keywords = calls.arguments(body, node, {i - len(receiver) for i in iterated})
    return _call_overload(body, candidates, [*receiver, *args], keywords, what)


def _call_overload(
    body: Body, candidates: list[Function], args: list[Value], keywords: dict[str, Value], what: str
) -> Value:
    for function in candidates:
        given = calls.match_parameters(function, args, keywords)
        if given is None:
            continue
        patterns, bindings = _signature(function)[0], dict[str, Slot]()
        if all(_fits(patterns[name], v.type, bindings) for name, v in given.items()):
            defaults = {
                name: values.literal(ast.literal_eval(node))
                for name, node in function.defaults.items()
                if name not in given
            }
            converted = {
                name: _convert(body, pattern, (defaults | given)[name], bindings) for name, pattern in patterns.items()
            }
            return _call(body, function, converted, bindings)
    types = [str(v.type) for v in args] + [f"{name}={v.type}" for name, v in keywords.items()]
    advice = (
        "give the value that is always None a hint, such as `int | None`" if "None" in types else "convert the values"
    )
    raise Refusal(TYPE, f"{what} cannot be applied to ({', '.join(types)})", advice)


def _fits(pattern: Type, t: Type, bindings: Bindings) -> bool:
    """Reports whether a type fits a pattern, and binds the pattern's type parameters."""
    match pattern.kind:
        case "variable":
            bindings.setdefault(pattern.name, Slot(t))
            return True
        case "put" | "like":
            return True
        case "optional":
            return t is NONE or _fits(pattern.present, t, bindings)
        case "items":
            pattern = Type("list", slots=(Slot(pattern.items[0]),))
        case "array" | "entry":
            return t.kind == pattern.kind and _fits(pattern.items[0], t.parts[0], bindings)
    t = t.present
    kind = t.of.mixin if t.kind == "enum" else t.kind
    if (kind, pattern.kind) in (("bool", "int"), ("bool", "float"), ("int", "float")):
        return True
    for part, slot in zip(pattern.parts, t.slots if kind == pattern.kind else ()):
        if part.kind == "variable":
            bindings.setdefault(part.name, slot)
        elif (
            part.kind not in ("put", "like")
            and slot.type.present.kind not in _ELEMENTS.get(part.kind, (part.kind,))
            and slot.type is not UNKNOWN
        ):
            return False
    return kind == pattern.kind


# The elements of a list are not converted, so the code that reads them must work for these kinds.
_ELEMENTS = {"int": ("int", "bool", "enum"), "float": ("int", "float"), "str": ("str", "enum")}


def _convert(body: Body, pattern: Type, v: Value, bindings: Bindings) -> Value:
    """Converts an argument for a pattern that it fits."""
    if pattern.kind == "put":
        return values.coerce(body, v, bindings[pattern.items[0].name].accept(v.type))
    if pattern.kind == "like":
        slot = bindings[pattern.items[0].name]
        if slot.type is UNKNOWN and v.type is not NONE:
            slot.accept(v.type.present)
        fill(slot.type, v.type)
        values.share_elements(v.type, frozen(slot.type.present))  # as for the default in `rows.get(key, [0])`
        return v
    if pattern.kind != "variable" and v.type.kind == "optional" and pattern.kind != "optional":
        v = values.present(body, v)
    if pattern.kind == "items" or any(part.kind in ("put", "like") for part in pattern.parts):
        for part, element in zip(pattern.parts, v.type.parts):
            if part.kind == "put" or part.kind == "like" and bindings[part.items[0].name].type is UNKNOWN:
                values.share_elements(element, bindings[part.items[0].name].accept(element).present)
        for part, slot in zip(pattern.parts, v.type.slots):
            if slot.type is UNKNOWN and part.kind in ("put", "like", "str"):
                slot.accept(_substitute(part, bindings))
        return v
    t = _substitute(pattern, bindings, share=True)
    if t.present.kind in ("int", "float", "str"):
        v = values.decayed(v)
    if v.type.kind == "bool" and pattern.present.kind in ("int", "float"):
        v = call(body, "bool_to_int", v)
    return values.coerce(body, v, t)


def _substitute(pattern: Type, bindings: Bindings, *, share: bool = False) -> Type:
    """Returns a pattern with the types of its parameters. With share, containers get their slots."""
    if pattern.kind == "variable":
        return bindings[pattern.name].type
    parts = [_substitute(part, bindings) for part in pattern.parts]
    if pattern.kind in ("put", "like"):
        return parts[0]
    if pattern.kind == "optional":
        return optional(parts[0])
    if pattern.items:
        return Type(pattern.kind, tuple(parts))
    slots = [
        bindings[old.name] if share and old.kind == "variable" else Slot(new) for old, new in zip(pattern.parts, parts)
    ]
    return Type(pattern.kind, slots=tuple(slots)) if slots else pattern


def _call(body: Body, function: Function, args: dict[str, Value], bindings: Bindings) -> Value:
    pattern = _signature(function)[1]
    result = pattern and _substitute(pattern, bindings)
    for v in args.values():
        if v.type.kind in ("dict", "set"):
            check_key(v.type.parts[0])
    if not all(v.type.known for v in args.values()):
        # Go on with the type of the result, so that `groups[key].append(x)` can supply the rest.
        if result is None or result.present is UNKNOWN:
            raise Unknown("the elements")
        Slot.unsure = True
        return Value({"zero": result}, result)
    decorator = next(iter(function.node.decorator_list), None)
    if isinstance(decorator, ast.Call) and result:
        return _primitive(body, decorator, args, result)
    variables = {name: frozen(slot.type) for name, slot in bindings.items()}
    instance = body.program.instance(function, [v.type for v in args.values()], result and frozen(result), variables)
    if decorator:
        # All callers share the variables of the instance, so these must not get the slots of one caller.
        out = _inline(body, instance, [Value(v.expr, t) for v, t in zip(args.values(), instance.types)])
    else:
        out = calls.emit_call(body, instance, list(args.values()))
    return Value(out.expr, named(result or out.type))


def _inline(body: Body, instance: Instance, args: list[Value]) -> Value:
    """Translates a function of the prelude in place of its call."""
    b, inner = body.b, Body(body.program, instance, body.b)
    out, after = b.local(NONE), b.label()
    inner.inlined = out, after
    statements.function_body(inner, args)
    b.start(after)
    b.locals[out] = instance.result.type
    return Value(NOTHING.expr if instance.result.type is NONE else out, instance.result.type)


def _primitive(body: Body, decorator: ast.Call, args: dict[str, Value], result: Type) -> Value:
    """Adds the step of the IR, or the call of Go's library, that a decorator describes."""
    kind, b = ast.unparse(decorator.func), body.b
    description = _description(decorator)
    if kind == "go":
        return _extern(body, [str(part) for part in description], list(args.values()), result)
    out = Value(b.local(result), result) if result is not NONE or kind == "expression" else Value(NOTHING.expr, NONE)
    known = args | {"result": out}
    template = description[0]
    if isinstance(template, list):  # an instruction, the type of its variable $temp, and the result
        known["temp"] = Value(b.local(template[1]), NONE)

    def filled(template: object) -> object:
        match template:
            case str() if template.startswith("$$"):
                return known[template[2:]].type
            case str() if template.startswith("$"):
                return known[template[1:]].expr
            case list():
                return list(map(filled, template))
            case dict():
                return {key: filled(part) for key, part in template.items()}
        return template

    step = filled(template)
    if isinstance(step, list):
        b.emit(step[0])
        step, kind = step[2], "expression"
    assert isinstance(step, dict)
    if "request" in str(template):
        body.program.externs["go:time.Time.UnixMicro"] = {"params": ["time"], "results": ["i64"], "method": True}
        b.is_impure = True
    if kind == "terminator":
        b.end(step)
    else:
        b.emit(step if kind == "instruction" else {"set": out.expr, "to": step})
    return out


@cache
def _description(decorator: ast.Call) -> list[object]:
    return [ast.literal_eval(part) for part in decorator.args]


def _extern(body: Body, description: list[str], args: list[Value], result: Type) -> Value:
    b = body.b
    name = "go:" + description[0]
    params, results = (text.split(", ") if text else [] for text in description[1:])
    is_method = name.rpartition("/")[2].count(".") > 1
    body.program.externs[name] = {"params": params, "results": results, "method": is_method}
    b.is_impure = b.is_impure or "rand" in name
    narrow = ("u8", "i32", "i64")
    operands = [{"convert": v.expr, "as": t} if t in narrow else v.expr for v, t in zip(args, params)]
    out = b.local(results[0])
    b.emit({"extern": name, "args": operands, "into": [out] + ["_"] * (len(results) - 1)})
    return Value({"convert": out, "as": result} if results[0] in narrow else out, result)
