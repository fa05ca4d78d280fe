"""Turns type hints into types."""

import ast

from .classes import as_class, builtin_exception
from .errors import TYPE, Refusal, at
from .modules import Constant, Library, Module
from .types import BOOL, CONTAINERS, FLOAT, INT, NONE, STR, Type, check_key, container, optional

DATE, DATETIME, TIMEDELTA, TIMEZONE, UUID = map(Type, ("date", "datetime", "timedelta", "timezone", "uuid"))
SIMPLE = {
    "builtins.bool": BOOL,
    "builtins.int": INT,
    "builtins.float": FLOAT,
    "builtins.str": STR,
    "datetime.date": DATE,
    "datetime.datetime": DATETIME,
    "datetime.timedelta": TIMEDELTA,
    "datetime.timezone": TIMEZONE,
    "uuid.UUID": UUID,
}
GENERIC = {
    **{f"builtins.{kind}": kind for kind in (*CONTAINERS, "tuple")},
    **{f"typing.{kind.title()}": kind for kind in (*CONTAINERS, "tuple", "optional", "union", "final")},
    **{f"{module}.{name}": "list" for module in ("typing", "collections.abc") for name in ("Sequence", "Iterable")},
    **{f"{module}.Mapping": "dict" for module in ("typing", "collections.abc")},
    "typing.ClassVar": "final",
}
# The patterns in the signatures of the prelude, which prelude/primitives.py explains.
PATTERNS = ("Put", "Like", "Items", "Array", "Entry")
ADVICE = "use bool, int, float, str, list[T], dict[K, V], set[T], tuple[A, B], T | None, a date, a UUID or a class of the program"


def is_bare(module: Module, node: ast.expr | None) -> bool:
    """Reports whether a hint leaves the type to inference, as `list` and `Final` do."""
    return node is None or isinstance(node, ast.Name | ast.Attribute) and _library_name(module, node) in GENERIC


def is_alias(constant: Constant) -> bool:
    """Reports whether a global is the name of a type, such as `Cents = int`."""
    match constant.node:
        case ast.Name() | ast.Attribute() | ast.Subscript() | ast.BinOp(op=ast.BitOr()):
            try:
                resolve(constant.module, constant.node)
            except Refusal:
                return False
            return True
    return False


def resolve(module: Module, node: ast.expr, variables: dict[str, Type] | None = None, depth: int = 0) -> Type:
    """Returns the type of a hint. variables has the type parameters of a function of the prelude."""

    def part(node: ast.expr) -> Type:
        return resolve(module, node, variables, depth + 1)

    refusal = Refusal(TYPE, f"the type {ast.unparse(node)} is not in the paper's Python subset", ADVICE)
    if depth > 20:
        raise refusal
    with at("" if module.is_prelude else module.file, node):
        match node:
            case ast.Constant(None):
                return NONE
            case ast.Constant(str(text)):
                return part(_parse(text, node))
            case ast.Name(name) if variables and name in variables:
                return variables[name]
            case ast.BinOp(left, ast.BitOr(), right):
                return _generic("union", [part(left), part(right)], refusal)
            case ast.Subscript(ast.Name(name), inner) if module.is_prelude and name in PATTERNS:
                return Type(name.lower(), (part(inner),))
            case ast.Subscript(head, inner) if _library_name(module, head) in GENERIC:
                items = inner.elts if isinstance(inner, ast.Tuple) else [inner]
                if any(isinstance(item, ast.Constant) and item.value is ... for item in items):
                    raise Refusal(TYPE, "a tuple of any length is not in the paper's Python subset", "use a list")
                return _generic(GENERIC[_library_name(module, head)], list(map(part, items)), refusal)
            case ast.Name() | ast.Attribute():
                symbol = module.resolve(node)
                if isinstance(symbol, Constant):
                    return resolve(symbol.module, symbol.node, None, depth + 1)
                if isinstance(symbol, Library) and symbol.name in SIMPLE:
                    return SIMPLE[symbol.name]
                if module.is_prelude and symbol == Library("builtins.object"):
                    return Type("raw", name="any")
                if cls := as_class(symbol):
                    return cls.type
        raise refusal


def any_exception() -> Type:
    """Returns the type of all exceptions."""
    return builtin_exception("BaseException").type


def _library_name(module: Module, node: ast.expr) -> str:
    is_defined = not isinstance(node, ast.Name) or node.id in module.symbols or "builtins." + node.id in GENERIC
    return module.library_name(node) if is_defined else ""


def _parse(text: str, node: ast.expr) -> ast.expr:
    """Returns the syntax tree of a hint in quotes, with the position of the quotes."""
    try:
        tree = ast.parse(text.strip(), mode="eval").body
    except SyntaxError, ValueError:
        raise Refusal(TYPE, f"the hint {text!r} is no type", ADVICE) from None
    for part in ast.walk(tree):
        ast.copy_location(part, node)
    return tree


def _generic(kind: str, parts: list[Type], refusal: Refusal) -> Type:
    present = [part for part in parts if part is not NONE]
    if kind == "final" and len(parts) == 1:
        return parts[0]
    if kind in ("optional", "union") and len(present) == 1:
        return optional(present[0]) if kind == "optional" or len(parts) > 1 else present[0]
    if kind == "tuple" and parts:
        return Type("tuple", tuple(parts))
    if kind not in CONTAINERS or len(parts) != (2 if kind == "dict" else 1):
        raise refusal
    if kind != "list" and parts[0].kind not in ("variable", "put"):
        check_key(parts[0])
    return container(kind, *parts)
