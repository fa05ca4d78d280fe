"""Translates raise, try and with. An exception is a panic of the IR.

All exceptions are pointers to one struct, which has the names of the class and its ancestors. A
raise statement wraps the pointer in a struct with the form failure, so that the request fails
with Application. An exception from an operator or a built-in function fails it with Panic.
"""

import ast
from collections.abc import Callable
from itertools import pairwise

from . import calls, expressions, hints, objects, prelude_calls, statements, text, values
from .body import Body, Cleanup
from .builder import NOTHING, Value
from .classes import Class, as_class, builtin_exception
from .errors import CLASS, TYPE, Refusal, unsupported
from .modules import Function
from .types import BOOL, Slot, Type, join, optional

type Code = Callable[[], None]  # adds code to the function

CLASS_TYPE = Type("class")


def construct(body: Body, cls: Class, given: calls.Arguments) -> Value:
    """Makes an exception."""
    init = cls.initializer()
    if given[1] and not init:
        raise Refusal(TYPE, f"{cls.name} takes no keyword arguments", "pass the message by position")
    fields = {"kind": cls.name, "lineage": "".join(ancestor.tag for ancestor in cls.lineage())}
    struct = {"struct": "py.exception", "fields": {name: values.literal(value).expr for name, value in fields.items()}}
    new = body.b.into({"new": "py.exception", "to": struct}, cls.type)
    if not _always_calls_root(cls):
        _set_message(body, new, given[0])
    if init and init.owner:
        calls.call_function(body, init, Value(new.expr, init.owner.type), given)
    return new


def _calls_super(init: Function) -> bool:
    """Reports whether an `__init__` calls that of its base before it returns or uses an inherited field."""
    assert init.owner and init.owner.base
    for statement in init.node.body:
        for node in ast.walk(statement):
            is_inherited = (
                isinstance(node, ast.Attribute)
                and isinstance(node.ctx, ast.Load)
                and init.owner.base.owner_of(node.attr)
            )
            if (
                isinstance(node, ast.Return)
                or is_inherited
                and getattr(getattr(node, "value", None), "id", "") == "self"
            ):
                return False
        if isinstance(statement, ast.Expr) and ast.unparse(statement).startswith("super().__init__("):
            return True
    return False


def _always_calls_root(cls: Class) -> bool:
    """Reports whether the `__init__` methods of a class always pass on to that of BaseException."""
    inits = [ancestor.methods["__init__"] for ancestor in cls.lineage() if "__init__" in ancestor.methods]
    for init, inherited in pairwise(inits):
        if inherited.owner and inherited.owner.fields and not _calls_super(init):
            raise Refusal(
                CLASS, f"{init.name} may not assign the fields of its base class", "begin it with super().__init__(...)"
            )
    return bool(inits) and all(map(_calls_super, inits))


def _set_message(body: Body, e: Value, args: list[Value]) -> None:
    """Sets what str(e) returns, from the arguments of BaseException."""
    lineage = e.type.of.lineage()
    if args[1:] and builtin_exception("OSError") in lineage:
        raise unsupported("an OSError with several arguments", "pass only the message")
    was_message, body.is_message = body.is_message, True
    if args[1:]:
        message = text.to_repr(body, values.pack(body, args))
    elif args:
        is_key = builtin_exception("KeyError") in lineage
        message = text.to_repr(body, args[0]) if is_key else text.to_str(body, args[0])
    else:
        message = values.literal("")
    body.is_message = was_message
    body.b.emit({"set": {"field": [e.expr, "message"]}, "to": message.expr})


def call_super(body: Body, name: str, node: ast.Call) -> Value:
    """Translates `super().__init__(...)` in an exception."""
    cls = body.function.owner
    if not cls or not cls.base or name != "__init__":
        raise unsupported("super(), except in the __init__ of an exception,", "remove the call")
    e, given = body.receiver, calls.arguments(body, node)
    inherited = cls.base.initializer()
    if inherited and inherited.owner:
        return calls.call_function(body, inherited, Value(e.expr, inherited.owner.type), given)
    if given[1]:
        raise Refusal(TYPE, f"{cls.base.name} takes no keyword arguments", "pass the message by position")
    _set_message(body, e, given[0])
    return NOTHING


def class_of(body: Body, e: Value) -> Value:
    """Returns type(e), of which a program can only read the name."""
    return body.b.value({"convert": {"field": [e.expr, "kind"]}, "as": CLASS_TYPE}, CLASS_TYPE)


def raise_statement(body: Body, node: ast.Raise) -> None:
    """Translates raise."""
    if node.exc is None:
        if not body.handling:
            raise unsupported("raise without an exception outside of an except clause", "name the exception")
        body.b.end({"repanic": body.handling[-1]})
        return
    cls = as_class(expressions.symbol(body, node.exc))
    e = calls.construct(body, cls, ([], {})) if cls else values.present(body, expressions.evaluate(body, node.exc))
    if e.type.kind != "exception":
        raise Refusal(TYPE, f"a value of type {e.type} is raised", "raise an exception")
    if node.cause:
        expressions.evaluate(body, node.cause)
    throw(body, e)


def throw(body: Body, e: Value) -> None:
    """Raises an exception."""
    raised = e.expr if body.is_prelude else {"struct": "py.raised", "fields": {"e": e.expr}}
    body.b.end({"panic": {"box": raised, "as": "any"}})


def matches(body: Body, e: Value, node: ast.expr) -> tuple[Value, Type]:
    """Returns whether an exception belongs to a class or a tuple of classes, and their common type."""
    found, common = values.literal(False).expr, Slot()
    for part in node.elts if isinstance(node, ast.Tuple) else [node]:
        cls = as_class(expressions.symbol(body, part))
        if not cls or cls.kind != "exception":
            raise Refusal(
                TYPE, f"{ast.unparse(part)} is no class of exceptions in the paper's Python subset", "name an exception"
            )
        found = {"lor": [found, prelude_calls.call(body, "is_a", e, values.literal(cls.tag)).expr]}
        common.type = join(common.type, cls.type)
    return Value(found, BOOL), common.read("the exception")


def _protect(body: Body, inside: Code, then: Code, handler: Callable[[str], None], *, always: bool = False) -> None:
    """Adds inside, and after it then. If inside raises, handler runs with the name of the panic slot.

    With always, a return, break or continue that leaves inside passes through then, too.
    """
    b, outer, around = body.b, body.b.unwind, body.around
    slot, handled, after = b.local("panic"), b.label(), b.label()
    b.guard({"to": handled, "into": slot})
    body.around = [*around, Cleanup(then, outer)] if always else around
    inside()
    body.around = around
    b.guard(outer)
    then()
    b.jump(after, handled)
    handler(slot)
    b.start(after)


def _with_finally(body: Body, inside: Code, clean_up: Code) -> None:
    """Adds inside, and clean_up on each way out of it."""

    def clean_up_and_go_on(slot: str) -> None:
        clean_up()
        body.b.end({"repanic": slot})

    _protect(body, inside, clean_up, clean_up_and_go_on, always=True)


def _caught(body: Body, slot: str) -> Value:
    """Returns the exception in a panic slot. A panic that is no exception goes on."""
    panic = body.b.into({"recover": slot, "keep": True}, Type("raw", name="any"))
    with body.b.when(values.negated(prelude_calls.call(body, "is_exception", panic))):
        body.b.end({"repanic": slot})
    return Value(prelude_calls.call(body, "caught", panic).expr, hints.any_exception())


def try_statement(body: Body, node: ast.Try) -> None:
    """Translates try. The finally clause is copied to each way out."""

    def handle(slot: str) -> None:
        e, after = _caught(body, slot), body.b.label()
        for clause in node.handlers:
            found, t = matches(body, e, clause.type) if clause.type else (values.literal(True), e.type)
            with body.b.when(found):
                _except_clause(body, clause, Value(e.expr, t), slot)
                body.b.jump(after)
        body.b.end({"repanic": slot}, after)

    def without_finally() -> None:
        if node.handlers:
            _protect(
                body, lambda: statements.block(body, node.body), lambda: statements.block(body, node.orelse), handle
            )
        else:
            statements.block(body, node.body)

    def clean_up() -> None:
        handling, body.handling = body.handling, []  # what a bare raise means there depends on the way in
        statements.block(body, node.finalbody)
        body.handling = handling

    if node.finalbody:
        _with_finally(body, without_finally, clean_up)
    else:
        without_finally()


def _except_clause(body: Body, clause: ast.ExceptHandler, e: Value, slot: str) -> None:
    def inside() -> None:
        body.handling = [*body.handling, slot]
        statements.block(body, clause.body)
        body.handling = body.handling[:-1]

    def delete_variable() -> None:
        body.b.emit({"set": statements.flag(body, clause.name or ""), "to": values.literal(False).expr})

    if clause.name:
        statements.assign_variable(body, clause, clause.name, e)
    if clause.name in body.flow.flagged:
        _with_finally(body, inside, delete_variable)
    else:
        inside()


def with_statement(body: Body, items: list[ast.withitem], inside: list[ast.stmt]) -> None:
    """Translates with."""
    if not items:
        statements.block(body, inside)
        return
    manager = values.present(body, expressions.evaluate(body, items[0].context_expr))
    manager = body.b.value(manager.expr, manager.type)
    enter, leave = objects.special_method(manager, "__enter__"), objects.special_method(manager, "__exit__")
    if not enter or not leave:
        raise Refusal(
            TYPE, f"a value of type {manager.type} is no context manager", "give its class __enter__ and __exit__"
        )
    entered = calls.call_function(body, enter, manager, ([], {}))

    def call_exit(cls: Value = NOTHING, e: Value = NOTHING) -> Value:
        args = [
            values.coerce(body, cls, optional(CLASS_TYPE)),
            values.coerce(body, e, optional(hints.any_exception())),
            NOTHING,
        ]
        return calls.call_function(body, leave, manager, (args, {}))

    def clean_up() -> None:
        call_exit()

    def rest() -> None:
        if items[0].optional_vars:
            statements.assign(body, items[0].optional_vars, entered)
        with_statement(body, items[1:], inside)

    def handle(slot: str) -> None:
        e = _caught(body, slot)
        with body.b.when(values.negated(values.truth(body, call_exit(class_of(body, e), e)))):
            body.b.end({"repanic": slot})

    _protect(body, rest, clean_up, handle, always=True)
