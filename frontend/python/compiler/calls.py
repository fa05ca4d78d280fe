"""Translates calls of the program's functions, methods and classes."""

import ast
from collections.abc import Container

from . import builtin_calls, exceptions, expressions, hints, loops, objects, prelude_calls, values
from .body import Body, Instance
from .builder import Value
from .classes import Class, as_class
from .errors import CLASS, TYPE, Refusal, Unknown, at, unsupported
from .modules import Constant, Function, Library
from .types import UNKNOWN, Type, is_mutable, makes_floats, named, optional

type Arguments = tuple[list[Value], dict[str, Value]]

SELF = "self.0"  # the name in the IR of the entity that runs a method


def call(body: Body, node: ast.Call) -> Value:
    """Translates any call."""
    symbol = expressions.symbol(body, node.func)
    if cls := as_class(symbol):
        return construct(body, cls, arguments(body, node))
    if isinstance(symbol, Function) and symbol.module.is_prelude:
        if symbol.node.name in builtin_calls.INTRINSICS:
            return builtin_calls.INTRINSICS[symbol.node.name](body, node)
        return prelude_calls.call_node(body, _overloads_of(symbol), node, symbol.name)
    if isinstance(symbol, Function):
        return call_function(body, symbol, None, arguments(body, node))
    if isinstance(symbol, Library):
        return builtin_calls.call(body, symbol.name, node)
    if not isinstance(node.func, ast.Attribute) or isinstance(symbol, Constant):
        raise unsupported("a call of a value", "call a function, a method or a class by its name")
    owner, name = node.func.value, node.func.attr
    if isinstance(owner, ast.Call) and ast.unparse(owner) == "super()":
        return exceptions.call_super(body, name, node)
    holder = expressions.symbol(body, owner)
    if isinstance(holder, Class):
        if _method(holder, name).kind not in ("staticmethod", "classmethod"):
            raise unsupported(f"a call of {holder.name}.{name} without an instance", f"write `x.{name}(...)`")
        return call_function(body, holder.methods[name], None, arguments(body, node))
    receiver = values.present(body, objects.receiver(body, owner, name), name)
    is_own = receiver.type.cls and (name in receiver.type.of.methods or not receiver.type.of.mixin)
    if not is_own:
        return builtin_calls.method(body, values.decayed(receiver), name, node)
    objects.check_private(body, receiver.type.of, name)
    if _method(receiver.type.of, name).kind == "property":
        raise Refusal(TYPE, f'"{name}" is a property', "leave out the parentheses")
    return call_function(body, receiver.type.of.methods[name], receiver, arguments(body, node))


def _overloads_of(function: Function) -> list[Function]:
    return [function] if "__" in function.node.name else prelude_calls.overloads()[function.node.name]


def _method(cls: Class, name: str) -> Function:
    if name not in cls.methods or name == "__init__":
        raise Refusal(TYPE, f'{cls.name} has no method "{name}" that can be called', "check the name")
    return cls.methods[name]


def arguments(body: Body, node: ast.Call, iterated: Container[int] = ()) -> Arguments:
    """Evaluates the arguments of a call. Those at the positions in iterated become lists."""
    if any(isinstance(arg, ast.Starred) for arg in node.args) or any(not keyword.arg for keyword in node.keywords):
        raise unsupported("an argument with * or **", "write each argument")
    sources = [
        loops.source(body, arg) if i in iterated else expressions.evaluate(body, arg) for i, arg in enumerate(node.args)
    ]
    keywords = {keyword.arg or "": expressions.evaluate(body, keyword.value) for keyword in node.keywords}
    args = []
    for i, (arg, v) in enumerate(zip(node.args, sources)):  # an iterator only runs when the call has begun
        args.append(v if isinstance(v, Value) and i not in iterated else loops.as_list(body, arg, v))
    return args, keywords


def match_parameters(function: Function, args: list[Value], keywords: dict[str, Value]) -> dict[str, Value] | None:
    """Returns the arguments by the names of their parameters, or None if they do not fit."""
    declared = function.node.args
    positional = [p.arg for p in function.parameters if p not in declared.kwonlyargs]
    named = [p.arg for p in function.parameters[len(args) :] if p not in declared.posonlyargs]
    given = dict(zip(positional, args)) | keywords
    lacks_one = any(p.arg not in given and p.arg not in function.defaults for p in function.parameters)
    return None if len(args) > len(positional) or keywords.keys() - named or lacks_one else given


def parameter_type(function: Function, parameter: ast.arg) -> Type | None:
    """Returns the declared type of a parameter, or None if each call decides it."""
    if (
        not parameter.annotation
        or hints.is_bare(function.module, parameter.annotation)
        or function.node.name == "__exit__"
    ):
        return None
    t = hints.resolve(function.module, parameter.annotation)
    default = function.defaults.get(parameter.arg)
    return optional(t) if isinstance(default, ast.Constant) and default.value is None else t


def bind(body: Body, function: Function, given: Arguments) -> list[Value]:
    """Returns the value for each parameter of a function, converted to the parameter's type."""
    matched = match_parameters(function, *given)
    if matched is None:
        wanted = ", ".join(p.arg for p in function.parameters)
        raise Refusal(TYPE, f"the arguments do not fit {function.name}({wanted})", "give each parameter one argument")
    bound = []
    for parameter in function.parameters:
        v = matched.get(parameter.arg) or default_value(body, function, parameter.arg)
        t = parameter_type(function, parameter)
        # Python ignores hints, so a list of ints stays what it is in a function for a list of floats.
        keeps_ints = t and v.type.present.is_named and makes_floats(v.type, t) and function.node.name != "__init__"
        bound.append(values.coerce(body, v, t) if t and not keeps_ints else v)
        if not bound[-1].type.known:
            raise Unknown(f'the argument "{parameter.arg}"')
    return bound


def default_value(body: Body, function: Function, name: str) -> Value:
    """Evaluates the default of a parameter, which Python evaluates only once."""
    node, inner = function.defaults[name], Body(body.program, body.program.instance(function, [], None), body.b)
    inner.is_default = True
    was_impure, body.b.is_impure = body.b.is_impure, False
    v = expressions.evaluate(inner, node)
    is_constant = not body.b.is_impure and not is_mutable(v.type)
    body.b.is_impure = body.b.is_impure or was_impure
    if not is_constant and not (function.owner and node in function.owner.factories):
        advice = "use None as the default, or field(default_factory=...) in a dataclass"
        raise unsupported("a default that is mutable, or no constant,", advice).place(function.module.file, node)
    return v


def call_function(body: Body, function: Function, receiver: Value | None, given: Arguments) -> Value:
    """Calls a function of the program, or a method of a value."""
    args = bind(body, function, given)
    if receiver and function.kind in ("method", "property"):
        args.insert(0, receiver)
    return emit_call(body, body.program.instance_of(function, [v.type for v in args]), args)


def emit_call(body: Body, instance: Instance, args: list[Value]) -> Value:
    """Adds the call of an instance. The method of another entity is invoked."""
    b, function = body.b, instance.function
    compiled = body.program.translate(instance)
    if instance.result.type is UNKNOWN:
        raise Unknown(f"the result of {function.name}", "give the function a hint for its result, as in `-> int`")
    result = named(instance.result.type)
    b.is_impure = b.is_impure or compiled.builder.is_impure
    b.calls += not function.module.is_prelude
    operands = [v.expr for v in args]
    if not compiled.entity:
        return b.call({"call": compiled.name, "args": operands}, result)
    if operands[0] == SELF:
        return b.call({"call": compiled.name, "args": operands[1:]}, result)
    return b.call({"invoke": compiled.name, "on": operands[0], "args": operands[1:]}, result)


def construct(body: Body, cls: Class, given: Arguments) -> Value:
    """Calls a class."""
    init = cls.initializer()
    if cls.kind == "exception":
        return exceptions.construct(body, cls, given)
    if cls.kind == "enum" and len(given[0]) == 1 and not given[1]:
        return objects.member_with_value(body, cls, given[0][0])
    if cls.kind == "enum" or not init and any(given):
        raise Refusal(TYPE, f"the arguments do not fit {cls.name}", "check the call")
    if cls.kind == "entity" and init:
        args = bind(body, init, given)
        body.b.calls += 1
        body.b.is_impure = True
        return body.b.call({"call": f"New{cls.name}[variant1]", "args": [v.expr for v in args]}, cls.type)
    new = body.b.into({"new": Type("state", cls=cls)}, cls.type)
    if init:
        call_function(body, init, new, given)
    return new


def declared_types(function: Function) -> list[Type]:
    """Returns the types of the parameters of a function that clients can call."""
    types = []
    for parameter in function.parameters:
        t = parameter_type(function, parameter)
        with at(function.module.file, parameter):
            if t is None:
                raise Refusal(
                    CLASS,
                    f'the parameter "{parameter.arg}" of {function.name} has no complete type hint',
                    "add a hint, such as `list[str]`",
                )
        types.append(t)
    return types
