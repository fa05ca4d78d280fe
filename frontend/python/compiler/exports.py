"""Translates what the engine calls: requests, keys, and the texts of exceptions and dates."""

import ast
from collections.abc import Callable
from typing import TYPE_CHECKING

from . import calls, constants, hints, objects, prelude_calls, values
from .body import Body
from .builder import Builder, Value
from .errors import CLASS, NOT_EXPORTED, Refusal, Unknown
from .modules import Function
from .types import NONE, STR, Slot, Type, reachable

if TYPE_CHECKING:
    from .program import Program, Translated

BYTES = Type("raw", name="list u8")
ERROR = Type("raw", name="error")
MUTATORS = (
    "add",
    "append",
    "clear",
    "discard",
    "extend",
    "insert",
    "pop",
    "popitem",
    "remove",
    "reverse",
    "setdefault",
    "sort",
    "update",
)
MARSHALED = (hints.DATE, hints.DATETIME, hints.UUID)  # the types whose JSON is a text


def translate_all(program: Program) -> None:
    """Translates the requests of a program, and all that they reach."""
    entities = [cls for cls in program.classes if cls.kind == "entity"]
    own = [f for f in program.loader.declarations if isinstance(f, Function) and f.module is program.main]
    methods = [method for cls in entities for method in cls.methods.values()]
    steps: list[tuple[Callable[[Program, Function], None], Function]] = []
    steps += [(_constructor, cls.methods["__init__"]) for cls in entities]
    steps += [(_fields, cls.methods["__init__"]) for cls in program.classes if "__init__" in cls.methods]
    steps += [(_key, cls.methods["__key__"]) for cls in entities]
    steps += [
        (_message, cls.methods["__str__"])
        for cls in program.classes
        if cls.kind == "exception" and "__str__" in cls.methods
    ]
    steps += [(_request, function) for function in methods + own if not function.node.name.startswith("_")]
    for step, function in steps:
        try:
            step(program, function)
        except Refusal as refusal:
            program.refusals.append(refusal.place(function.module.file, function.node))
    _check_fields(program)
    if all(refusal.is_warning for refusal in program.refusals):
        _error_methods(program)
    _marshalers(program)


def _begin(program: Program, name: str, function: Function) -> tuple[Translated, Body]:
    """Begins a function of the IR that has no source of its own."""
    from .program import Translated  # the module program imports this one

    if name in program.functions:
        raise Refusal(CLASS, f'two requests would have the name "{name}"', "rename the function")
    made = program.functions[name] = Translated(name)
    if not function.module.is_prelude:
        program.place(made, function.module, function.node)
    return made, Body(program, program.instance(function, [], None), made.builder)


def _request_types(function: Function) -> list[Type]:
    """Returns the types of a request's parameters. JSON must be able to build their values."""
    types = calls.declared_types(function)
    for parameter, t in zip(function.parameters, types):
        if parameter.arg == "_":
            raise Refusal(CLASS, f'a parameter of {function.name} has the name "_"', "give the parameter a name")
        for part in reachable(t):
            init = part.of.methods.get("__init__") if part.kind == "object" else None
            is_data = init is not None and part.of.options and len(init.parameters) == len(part.of.fields)
            if part.kind in ("exception", "timezone") or part.kind == "object" and not is_data:
                message = f'JSON cannot build the {part} in the parameter "{parameter.arg}" of {function.name}'
                raise Refusal(CLASS, message, "use a dataclass whose fields are all parameters of its __init__")
    return types


def _export(program: Program, made: Translated, function: Function, body: Body) -> list[Value]:
    """Makes a function a request with the parameters of function, and returns their values."""
    args = []
    for parameter, t in zip(function.parameters, _request_types(function)):
        default = constants.as_json(function.module, function.defaults.get(parameter.arg), t)
        made.params[parameter.arg] = {"type": t, "default": default}
        args.append(Value(parameter.arg, t))
        if parameter.arg in function.defaults:  # only to check it
            scratch = Body(program, body.instance, Builder())
            values.coerce(scratch, calls.default_value(scratch, function, parameter.arg), t)
    made.keys["exported"] = True
    return args


def _build_arguments(body: Body, args: list[Value]) -> None:
    for v in args:
        if objects.has_post_init(v.type):
            prelude_calls.call(body, "built", v)


def _constructor(program: Program, init: Function) -> None:
    """Adds NewUser for clients, and NewUser[variant1] for the program."""
    assert init.owner
    cls, draft = init.owner, Type("draft", cls=init.owner)
    for name in (f"New{cls.name}", f"New{cls.name}[variant1]"):
        made, body = _begin(program, name, init)
        made.keys["creates"], made.results = cls.name, [Slot(cls.type)]
        if name.endswith("]"):
            args = [Value(p.arg, t) for p, t in zip(init.parameters, calls.declared_types(init))]
            made.params = {str(v.expr): {"type": v.type} for v in args}
        else:
            args = _export(program, made, init, body)
            _build_arguments(body, args)
        new, ref = body.b.into({"new": cls.name}, draft), body.b.local(cls.type)
        calls.emit_call(body, program.instance_of(init, [draft, *(v.type for v in args)]), [new, *args])
        body.b.split({"create": new.expr, "into": ref})
        body.b.end({"return": [ref]})


def _fields(program: Program, init: Function) -> None:
    """Translates the `__init__` of an object that no code may make, for the types of its fields."""
    assert init.owner
    types = [calls.parameter_type(init, parameter) for parameter in init.parameters]
    if init.owner.kind != "entity" and all(types):
        program.translate(program.instance_of(init, [init.owner.type, *filter(None, types)]))


def _key(program: Program, method: Function) -> None:
    assert method.owner
    if method.parameters or method.kind != "method":
        raise Refusal(CLASS, "__key__ must be a plain method without parameters", "write `def __key__(self) -> str`")
    program.key_type(method.owner)
    made = program.translate(program.instance_of(method, [method.owner.type]))
    writes = any(
        isinstance(node, ast.Attribute | ast.Subscript) and isinstance(node.ctx, ast.Store)
        for node in ast.walk(method.node)
    )
    writes = writes or any(
        isinstance(node, ast.Call) and getattr(node.func, "attr", "") in MUTATORS for node in ast.walk(method.node)
    )
    if made.builder.is_impure or writes:
        raise Refusal(
            CLASS,
            f"{method.name} does more than compute with the fields",
            "compute the key in __init__, and keep it in a field",
        )


def _message(program: Program, method: Function) -> None:
    """Checks the `__str__` of an exception, which also runs after its request has ended."""
    assert method.owner
    if program.translate(program.instance_of(method, [method.owner.type])).builder.is_impure:
        raise Refusal(
            CLASS, f"{method.name} uses an entity, the time or random numbers", "keep what it shows in a field"
        )


def _request(program: Program, function: Function) -> None:
    """Exports a function or method, or warns that clients cannot call it."""
    try:
        types = _request_types(function)
    except Refusal as refusal:
        if refusal.code != CLASS:
            raise
        advice = refusal.advice + ", or begin the function's name with an underscore"
        raise Refusal(NOT_EXPORTED, f"clients cannot call {function.name}: {refusal}", advice) from None
    cls = function.owner if function.kind in ("method", "property") else None
    receiver = [Value(calls.SELF, cls.type)] if cls else []
    instance = program.instance_of(function, [v.type for v in receiver] + types)
    name = function.name if cls or not function.owner else function.name.replace(".", "_")
    inner = program.translate(instance)
    made, body = _begin(program, name, function)
    if not any(map(objects.has_post_init, types)):  # then clients call the function itself
        program.functions[name] = made = inner
        program.public_names[inner.name] = name
    args = _export(program, made, function, body)
    if made is not inner:
        made.entity, made.results = cls, [instance.result]
        _build_arguments(body, args)
        result = calls.emit_call(body, instance, receiver + args)
        body.b.end({"return": [] if result.type is NONE else [result.expr]})
    if any(part.kind in ("exception", "class", "timezone") for part in reachable(instance.result.type)):
        raise Refusal(CLASS, f"JSON cannot show the result of {function.name}", "return str(e)")


def _check_fields(program: Program) -> None:
    """Refuses the fields whose types are unknown, or cannot be stored."""
    for cls in program.classes:
        is_translated = any(getattr(key, "function", None) is cls.methods.get("__init__") for key in program.functions)
        for name, slot in cls.fields.items() if is_translated else ():
            kinds = {part.kind for part in reachable(slot.type)}
            if "unknown" in kinds and cls.owner_of(name) is cls:
                program.refusals.append(Unknown(f'the field "{name}" of {cls.name}').place(*cls.position))
            if cls.kind == "entity" and kinds & {"exception", "class", "timezone"}:
                refusal = Refusal(CLASS, f'the field "{name}" of type {slot.type} cannot be stored', "store str(e)")
                program.refusals.append(refusal.place(*cls.position))


def _method_of_type(program: Program, name: str, params: list[Value], results: list[Type]) -> Body:
    made, body = _begin(program, name, prelude_calls.overloads()["error_text"][0])
    made.params, made.results = {str(v.expr): {"type": v.type} for v in params}, list(map(Slot, results))
    return body


def _error_methods(program: Program) -> None:
    """Adds the methods that give the message of a failed request."""
    for receiver, e in (("exception", "x"), ("raised", {"field": ["x", "e"]})):
        t = hints.any_exception() if receiver == "exception" else Type("raw", name="py.raised")
        body = _method_of_type(program, f"py.{receiver}.Error", [Value("x", t)], [STR])
        body.b.end({"return": [prelude_calls.call(body, "error_text", Value(e, hints.any_exception())).expr]})


def _marshalers(program: Program) -> None:
    """Adds MarshalText and UnmarshalText for the dates and UUIDs that clients see."""
    shown = [slot.type for cls in program.classes for slot in cls.fields.values()]
    for made in program.functions.values():
        if made.keys.get("exported"):
            shown += [slot.type for slot in made.results] + [
                t for p in made.params.values() if isinstance(t := p["type"], Type)
            ]
    program.marshaled = {part.kind for t in shown for part in reachable(t)} & {t.kind for t in MARSHALED}
    for t in (t for t in MARSHALED if t.kind in program.marshaled):
        body = _method_of_type(program, f"py.{t.kind}.MarshalText", [Value("x", t)], [BYTES, ERROR])
        text = prelude_calls.call(body, "as_json", Value("x", t))
        body.b.end({"return": [body.b.into({"listof": text.expr, "type": BYTES}, BYTES).expr, {"nil": ERROR}]})
        body = _method_of_type(
            program, f"py.{t.kind}.UnmarshalText", [Value("x", Type("pointer", (t,))), Value("text", BYTES)], [ERROR]
        )
        parser = "uuid_uuid" if t.kind == "uuid" else f"datetime_{t.kind}_fromisoformat"
        parsed = prelude_calls.call(body, parser, body.b.value({"convert": "text", "as": STR}, STR))
        body.b.emit({"set": {"deref": "x"}, "to": parsed.expr})
        body.b.end({"return": [{"nil": ERROR}]})
