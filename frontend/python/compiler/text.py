"""Translates str, repr and the formatting of strings."""

import ast
import re
import string

from . import calls, expressions, objects, prelude_calls, values
from .body import Body, Given
from .builder import Value
from .classes import Class
from .errors import TYPE, Refusal, unsupported
from .types import NONE, STR, Slot

NESTED = "\0"  # stands for a nested field in a format specification
SPECIFICATION = re.compile(
    r"(?:(?P<fill>[^\0])?(?P<align>[<>=^]))?(?P<sign>[-+ ]?)(?P<zero>0?)(?P<width>[0-9]{0,6}|\0)(?P<group>[,_]?)"
    r"(?:\.(?P<precision>[0-9]{1,3}|\0))?(?P<kind>[sdbxXofeg%]?)"
)
PERCENT = re.compile(r"%(?P<flags>-?[+ ]?0?)(?P<width>[0-9]*)(?P<precision>\.[0-9]+)?(?P<kind>.?)", re.DOTALL)


def check_directives(function: str, template: str) -> None:
    """Refuses a format of strftime or strptime with a directive that the prelude lacks."""
    known = "YmdHMS" if function == "strptime" else "aAbBdfFHIjmMpSTuwyYzZ%"
    for directive in re.findall("%(.?)", template):
        if not directive or directive not in known:
            raise unsupported(
                f"the directive %{directive} of {function}", "use only " + " ".join("%" + c for c in known)
            )


def concat(body: Body, *parts: Value | str) -> Value:
    """Joins texts."""
    exprs = [values.literal(part).expr if isinstance(part, str) else part.expr for part in parts if part != ""]
    out = exprs[0] if exprs else values.literal("").expr
    for i, expr in enumerate(exprs[1:], 1):
        out = {"add": [out, expr]}
        if i % 50 == 0:  # the IR limits the depth of an expression
            out = body.b.value(out, STR).expr
    return body.b.value(out, STR)


def to_str(body: Body, v: Value) -> Value:
    """Returns str(v)."""
    if v.type.kind == "optional":
        return values.either(
            body,
            values.is_none(v),
            lambda: values.literal("None"),
            lambda: to_str(body, values.inside(body, v)),
            Slot(STR),
        )
    if v.type.kind == "exception":
        return _exception_text(
            body, v, [cls for cls in body.program.classes if cls.kind == "exception" and "__str__" in cls.methods]
        )
    if method := objects.special_method(v, "__str__"):
        return values.coerce(body, calls.call_function(body, method, v, ([], {})), STR)
    if v.type.kind == "enum":
        return objects.member_text(body, v, "{value}" if v.type.of.prints_value else "{cls}.{name}")
    if v.type.kind in ("date", "datetime", "timedelta", "uuid"):
        return prelude_calls.call(body, "as_text", v)
    return v if v.type.kind == "str" else to_repr(body, v)


def _exception_text(body: Body, e: Value, classes: list[Class]) -> Value:
    """Returns str(e). classes have `__str__`, and each comes after its base classes."""
    if not classes:
        return prelude_calls.call(body, "message_of", e)
    cls = classes[-1]

    def own() -> Value:
        return calls.call_function(body, cls.methods["__str__"], Value(e.expr, cls.type), ([], {}))

    is_instance = prelude_calls.call(body, "is_a", e, values.literal(cls.tag))
    return values.either(body, is_instance, own, lambda: _exception_text(body, e, classes[:-1]), Slot(STR))


def to_repr(body: Body, v: Value) -> Value:
    """Returns repr(v)."""
    t = v.type
    if t is NONE:
        return values.literal("None")
    if t.kind == "optional":
        return values.either(
            body,
            values.is_none(v),
            lambda: values.literal("None"),
            lambda: to_repr(body, values.inside(body, v)),
            Slot(STR),
        )
    if method := objects.special_method(v, "__repr__"):
        return values.coerce(body, calls.call_function(body, method, v, ([], {})), STR)
    if t.kind == "enum":
        return objects.member_text(body, v, "<{cls}.{name}: {value!r}>")
    if t.kind == "tuple":
        parts = [part for item in values.unpack(v) for part in (", ", to_repr(body, item))]
        return concat(body, "(", *parts[1:], ",)" if len(t.items) == 1 else ")")
    if t.kind == "object" and t.of.options:
        return prelude_calls.call(body, "object_repr", v)
    if t.kind in ("entity", "object") and body.is_message:  # CPython would add an address
        return values.literal(f"<{t} object>")
    if t.kind in ("entity", "object", "exception", "class", "timezone"):
        raise Refusal(
            TYPE, f"a value of type {t} has no text that can be repeated", "print one of its fields, or write __repr__"
        )
    return prelude_calls.call(body, "as_repr", v, what="repr")


def dataclass_repr(body: Body, v: Value) -> Value:
    """Returns the text that @dataclass gives its objects."""
    fields = zip(v.type.of.data_fields, objects.data_fields(body, v))
    parts = [part for name, field in fields for part in (", ", name + "=", to_repr(body, field))]
    return concat(body, v.type.of.name + "(", *parts[1:], ")")


def f_string(body: Body, node: ast.JoinedStr) -> Value:
    """Returns the text of an f-string."""
    return concat(
        body,
        *(
            _field(body, part) if isinstance(part, ast.FormattedValue) else expressions.evaluate(body, part)
            for part in node.values
        ),
    )


def _field(body: Body, node: ast.FormattedValue) -> Value:
    v = expressions.evaluate(body, node.value)
    if node.conversion == ord("a"):
        raise unsupported("!a", "use !r")
    if node.conversion > 0:
        v = to_repr(body, v) if node.conversion == ord("r") else to_str(body, v)
    specification, nested = "", []
    for part in node.format_spec.values if isinstance(node.format_spec, ast.JoinedStr) else []:
        match part:
            case ast.Constant(str(piece)):
                specification += piece
            case ast.FormattedValue(number, -1, None):
                specification += NESTED
                nested.append(
                    prelude_calls.call(body, "format_number", expressions.evaluate(body, number), what="a nested width")
                )
            case _:
                raise unsupported(
                    "a format specification that is computed", "write it as a literal; a width may be a nested field"
                )
    return body.b.value(_formatted(body, v, specification, nested).expr, STR)


def _formatted(body: Body, v: Value, specification: str, nested: list[Value]) -> Value:
    """Returns format(v, specification). nested has the values of its nested fields."""
    if not specification:
        return to_str(body, v)
    v = values.present(body, v)
    if v.type.kind in ("date", "datetime") and not nested:
        check_directives("strftime", specification)
        return prelude_calls.call(body, v.type.kind + "_strftime", v, values.literal(specification))
    if v.type.kind == "enum":
        v = values.decayed(v) if v.type.of.prints_value and "__str__" not in v.type.of.methods else to_str(body, v)
    found = SPECIFICATION.fullmatch(specification)
    if not found or not _applies(found, v.type.kind):
        shown = specification.replace(NESTED, "{}")
        raise unsupported(
            f'the format "{shown}" for {v.type}',
            "use fill, align, sign, width, comma, precision and one of s d b o x X f e g %",
        )
    width, precision = (
        nested.pop(0) if part == NESTED else values.literal(int(part) if part else -1)
        for part in (found["width"], found["precision"])
    )
    is_text = v.type.kind == "str"
    if is_text:
        digits = prelude_calls.call(body, "truncated", v, precision) if found["precision"] else v
    else:
        is_whole = v.type.kind != "float" and found["kind"] in "dbxXo"
        digits = prelude_calls.call(
            body, "format_int" if is_whole else "format_float", v, values.literal(found["kind"]), precision
        )
        if found["group"] or found["sign"] in ("+", " "):
            digits = prelude_calls.call(
                body, "decorated", digits, values.literal(found["sign"].strip("-")), values.literal(found["group"])
            )
    if not found["width"]:
        return digits
    align = found["align"] or ("<" if is_text else "=" if found["zero"] else ">")
    return prelude_calls.call(
        body, "padded", digits, width, values.literal(found["fill"] or found["zero"] or " "), values.literal(align)
    )


def _applies(found: re.Match[str], kind: str) -> bool:
    """Reports whether the prelude implements a specification for a kind of values."""
    if kind == "str":
        return found["kind"] in "s" and not found["sign"] and not found["group"] and found["align"] != "="
    pads_with_zeros = found["zero"] or (found["fill"], found["align"]) == ("0", "=")
    if (
        kind not in ("bool", "int", "float")
        or found["group"]
        and (pads_with_zeros or found["kind"] in ("b", "x", "X", "o"))
    ):
        return False
    if found["kind"] in ("f", "e", "g", "%"):
        return True
    return not found["precision"] and found["kind"] in ("" if kind == "float" else "dbxXo")


def format_method(body: Body, node: ast.Call) -> Value:
    """Translates `"{} of {name}".format(...)` like an f-string."""
    match node.func:
        case ast.Attribute(ast.Constant(str(template))):
            pass
        case _:
            raise unsupported("format on a text that is not a literal", "write an f-string")
    args, keywords = calls.arguments(body, node)
    known = {str(i): v for i, v in enumerate(args)} | keywords
    parts: list[ast.expr] = []
    try:
        pieces = list(string.Formatter().parse(template))
        names = [name for _, name, _, _ in pieces if name is not None]
        if "" in names and any(map(str.isdecimal, names)) or any(piece[3] not in (None, "r", "s") for piece in pieces):
            raise ValueError(template)
        automatic = (str(i) for i in range(len(pieces)))
        for before, name, specification, conversion in pieces:
            parts.append(ast.Constant(before))
            if name is not None:
                field = Given(known[name or next(automatic)])
                parts.append(
                    ast.FormattedValue(
                        field, ord(conversion) if conversion else -1, ast.JoinedStr([ast.Constant(specification)])
                    )
                )
    except ValueError, KeyError:
        raise unsupported(f"the template {template!r}", "write an f-string") from None
    return f_string(body, ast.JoinedStr(parts))


def percent_format(body: Body, template: str, operand: Value) -> Value:
    """Translates `"%d of %s" % operand`."""
    args = values.unpack(operand) if operand.type.kind == "tuple" else [operand]
    refusal = unsupported(f"the template {template!r} with these values", "write an f-string")
    parts: list[Value | str] = []
    position = 0
    for found in PERCENT.finditer(template):
        parts.append(template[position : found.start()])
        position, kind, flags = found.end(), found["kind"], found["flags"]
        if found[0] == "%%":
            parts.append("%")
            continue
        if not args or kind not in ("s", "r", "d", "f", "e", "g", "x") or "-" in flags and "0" in flags:
            raise refusal
        v = args.pop(0)
        if kind in "sr":
            v, kind, flags = (to_str if kind == "s" else to_repr)(body, v), "s", flags.strip("+ 0")
        elif kind == "d" and v.type.present.kind == "float":
            v = prelude_calls.call(body, "builtins_int", v)
        align = "<" if "-" in flags else "" if "0" in flags else ">"
        parts.append(
            _formatted(body, v, align + flags.strip("-") + found["width"] + (found["precision"] or "") + kind, [])
        )
    if args or operand.type.kind == "optional" and operand.type.present.kind == "tuple":
        raise refusal
    return concat(body, *parts, template[position:])
