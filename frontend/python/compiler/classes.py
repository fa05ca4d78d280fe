"""Reads the declarations of classes and functions, and checks their forms."""

import ast
import builtins
from contextlib import suppress
from functools import cache

from .errors import CLASS, Refusal, at, unsupported
from .flow import parameters
from .modules import Constant, Function, Library, Module, Symbol
from .types import Slot, Type

ENTITY_DECORATORS = ("sfc.entity", "stateflow.stateflow")
SPECIAL_METHODS = ("__init__", "__key__", "__post_init__", "__str__", "__repr__", "__enter__", "__exit__")
ENUM_BASES = {"enum.Enum": "", "enum.IntEnum": "int", "enum.StrEnum": "str"}
DATACLASS_OPTIONS = ("frozen", "order", "eq", "slots", "kw_only")
ENGINE_EXCEPTIONS = ("sfc.NotFound", "sfc.AlreadyExists", "sfc.InvalidArgument")


class Class:
    """An entity type, the class of plain objects, an enumeration or an exception."""

    def __init__(self, name: str, kind: str, base: Class | None = None) -> None:
        self.name = name
        self.kind = kind
        self.base = base  # of an exception
        self.type = Type(kind, cls=self)
        self.methods: dict[str, Function] = {}
        self.constants: dict[str, Constant] = {}
        self.fields: dict[str, Slot] = {}
        self.hints: dict[str, ast.expr] = {}  # of fields
        self.options: dict[str, bool] = {}  # of a dataclass; empty for other classes
        self.data_fields: list[str] = []  # the fields that a dataclass compares and prints
        self.factories: set[ast.expr] = set()  # the defaults that come from default_factory
        self.members: dict[str, int | str] = {}  # of an enumeration, with aliases
        self.mixin = ""  # int or str, if the members of an enumeration are such values
        self.prints_value = False  # for IntEnum and StrEnum
        self.position: tuple[str, ast.AST] = ("", ast.Pass())  # the file and the declaration
        self.was: dict[str, str] = {}
        self.drop: list[str] = []

    def lineage(self) -> list[Class]:
        """Returns the class and its ancestors."""
        return [self, *(self.base.lineage() if self.base else [])]

    @property
    def tag(self) -> str:
        """The word for an exception class in a lineage. A program may have its own LookupError."""
        return f" {self.name} " if self.position[0] else f" py.{self.name} "

    def uses_of_self(self, method: str, seen: set[str] | None = None) -> list[ast.Attribute] | None:
        """Returns the attributes of self in a method and those that it calls, or None if self is passed on."""
        seen = set() if seen is None else seen
        if method not in self.methods or method in seen or self.methods[method].kind in ("staticmethod", "classmethod"):
            return []
        seen.add(method)
        nodes = list(ast.walk(self.methods[method].node))
        receiver = parameters(self.methods[method].node.args)[0].arg
        own = [node for node in nodes if isinstance(node, ast.Attribute) and getattr(node.value, "id", "") == receiver]
        further = [self.uses_of_self(node.attr, seen) for node in own]
        if None in further or sum(getattr(node, "id", "") == receiver for node in nodes) > len(own):
            return None
        return own + [node for uses in further for node in uses or []]

    def owner_of(self, name: str) -> Class | None:
        """Returns the oldest class of the lineage that has a field."""
        return next((cls for cls in reversed(self.lineage()) if name in cls.fields), None)

    def initializer(self) -> Function | None:
        """Returns the `__init__` of the class, or of its nearest ancestor that has one."""
        return next((cls.methods["__init__"] for cls in self.lineage() if "__init__" in cls.methods), None)

    def canonical_members(self) -> dict[int | str, str]:
        """Returns the names of an enumeration's members by their values, without aliases."""
        names: dict[int | str, str] = {}
        for name, value in self.members.items():
            names.setdefault(value, name)
        return names


@cache
def _library_exception(name: str) -> Class | None:
    if name in ENGINE_EXCEPTIONS:
        return Class(name.removeprefix("sfc."), "exception", _library_exception("builtins.Exception"))
    real = getattr(builtins, name.removeprefix("builtins."), None)
    if not isinstance(real, type) or not issubclass(real, Exception) and real is not BaseException:
        return None
    if issubclass(real, UnicodeError | SyntaxError | ExceptionGroup):  # they have other constructors
        return None
    if "builtins." + real.__name__ != name:  # an alias
        return _library_exception("builtins." + real.__name__)
    return Class(real.__name__, "exception", _library_exception("builtins." + real.__mro__[1].__name__))


def builtin_exception(name: str) -> Class:
    """Returns the class of an exception such as ValueError."""
    found = _library_exception("builtins." + name)
    assert found
    return found


def as_class(symbol: Symbol | None) -> Class | None:
    """Returns the class that a symbol stands for: one of the program, or a library's exception."""
    if isinstance(symbol, Library):
        return _library_exception(symbol.name)
    return symbol if isinstance(symbol, Class) else None


def declare_function(module: Module, node: ast.FunctionDef, owner: Class | None) -> Function:
    """Checks the head of a function or method."""
    function = Function(module, node, owner, "method" if owner else "function")
    if module.is_prelude:
        return function
    if node.args.vararg or node.args.kwarg:
        raise unsupported("a parameter with * or **", "pass a list or a dict")
    if node.type_params:
        raise unsupported(
            "a type parameter", "leave out the hints: a function is compiled for each list of argument types"
        )
    for decorator in node.decorator_list:
        kind = module.library_name(decorator).removeprefix("builtins.")
        if function.kind != "method" or kind not in ("property", "staticmethod", "classmethod"):
            advice = "use only property, staticmethod and classmethod; write a method in place of a setter"
            raise unsupported(f"the decorator @{ast.unparse(decorator)}", advice)
        function.kind = kind
    if node.name in SPECIAL_METHODS and function.kind != "method":
        raise Refusal(CLASS, f"{node.name} must be a plain method", "put it in a class, without a decorator")
    if function.kind not in ("function", "staticmethod") and not node.args.posonlyargs + node.args.args:
        raise Refusal(CLASS, f'the method "{node.name}" has no parameter for self', "add self, or write @staticmethod")
    return function


def declare_class(module: Module, node: ast.ClassDef) -> Class:
    """Reads a class, without the types of its fields."""
    cls = _with_bases(module, node)
    cls.position = module.file, node
    for decorator in reversed(node.decorator_list):
        with at(module.file, decorator):
            _decorate(module, cls, decorator)
    declared = [statement for statement in node.body if isinstance(statement, ast.AnnAssign)]
    scope: dict[str, ast.stmt] = {}
    for statement in node.body:
        with at(module.file, statement):
            _bind_class_names(module, cls, statement, scope)
            _declare_member(module, cls, statement)
    if cls.options:
        if "__init__" in cls.methods:
            raise Refusal(
                CLASS, f'the dataclass "{cls.name}" has its own __init__', "use __post_init__, or remove @dataclass"
            )
        cls.methods["__init__"] = Function(module, _dataclass_init(module, cls, node, declared), cls, "method")
    if "__init__" in cls.methods:
        _find_fields(cls, cls.methods["__init__"].node)
    _check(cls)
    return cls


def _with_bases(module: Module, node: ast.ClassDef) -> Class:
    names = [module.library_name(base) for base in node.bases]
    if node.keywords or node.type_params:
        raise unsupported("a class with a metaclass or type parameters", "write a plain class")
    if names in ([], ["builtins.object"]):
        return Class(node.name, "object")
    mixin = names[0].removeprefix("builtins.") if names[1:] == ["enum.Enum"] else ""
    if mixin in ("int", "str") or len(names) == 1 and names[0] in ENUM_BASES:
        cls = Class(node.name, "enum")
        cls.mixin, cls.prints_value = mixin or ENUM_BASES[names[0]], names[-1] != "enum.Enum"
        return cls
    base = as_class(module.resolve(node.bases[0]))
    if len(names) > 1 or not base or base.kind != "exception" or base.name == "BaseException":
        advice = "only an Enum or an exception has a base class; use a dataclass, or keep the shared part in a field"
        raise unsupported(f"inheritance from {', '.join(map(ast.unparse, node.bases))}", advice)
    return Class(node.name, "exception", base)


def _decorate(module: Module, cls: Class, decorator: ast.expr) -> None:
    name = module.library_name(decorator)
    call = decorator if isinstance(decorator, ast.Call) else ast.Call(decorator, [], [])
    try:
        options = {keyword.arg or "": ast.literal_eval(keyword.value) for keyword in call.keywords}
    except ValueError, TypeError:
        raise Refusal(CLASS, "the options of a decorator must be literals", "write the values in place") from None
    is_plain = cls.kind in ("object", "entity") and not call.args
    if is_plain and name == "dataclasses.dataclass" and options.keys() <= set(DATACLASS_OPTIONS):
        if cls.kind == "entity":
            raise Refusal(CLASS, "@dataclass would come after @entity", "write @entity above @dataclass")
        cls.options = {"eq": True} | options
    elif is_plain and name in (*ENTITY_DECORATORS, "sfc.stored") and options.keys() <= {"was", "drop"}:
        cls.was, cls.drop = options.get("was", {}), options.get("drop", [])
        is_typed = isinstance(cls.was, dict) and isinstance(cls.drop, list | tuple)
        if not is_typed or not all(isinstance(name, str) for name in (*cls.was, *cls.was.values(), *cls.drop)):
            raise Refusal(
                CLASS, "was or drop has the wrong form", 'write was={"new_name": "old_name"} and drop=["old_name"]'
            )
        if name != "sfc.stored":
            cls.kind, cls.type = "entity", Type("entity", cls=cls)
    elif (cls.kind, name) != ("enum", "enum.unique"):
        raise unsupported(
            f"the decorator @{ast.unparse(decorator)}",
            "use @entity, or @dataclass with frozen, order, eq, slots or kw_only",
        )


def _bind_class_names(module: Module, cls: Class, statement: ast.stmt, scope: dict[str, ast.stmt]) -> None:
    """Finds the names in a statement of a class body that an earlier statement in scope has assigned.

    Python looks there for the names in values and defaults, as in `size = 3` and `def f(n=size)`, but
    not for those in the bodies of functions, lambdas and comprehensions.
    """

    def visit(node: ast.AST | None) -> None:
        match node:
            case None | ast.Lambda():
                pass
            case ast.ListComp() | ast.SetComp() | ast.DictComp() | ast.GeneratorExp():
                visit(node.generators[0].iter)
            case ast.Name(name) if name in cls.constants:
                module.in_classes[node] = cls.constants[name]
            case ast.Name(name) if name in scope:
                earlier = scope[name]
                value = earlier.value if isinstance(earlier, ast.AnnAssign) else None
                if not value or isinstance(value, ast.Call):
                    raise unsupported(f'the use of "{name}" in the body of its class', "use a constant of the module")
                module.in_classes[node] = Constant(module, f"{cls.name}.{name}", value)  # the default of a field
                module.loader.declarations.append(module.in_classes[node])
            case _:
                for child in ast.iter_child_nodes(node):
                    visit(child)

    match statement:
        case ast.FunctionDef(name, args):
            for default in (*args.defaults, *args.kw_defaults):
                visit(default)
            scope[name] = statement
        case ast.Assign([ast.Name(name)], value) | ast.AnnAssign(ast.Name(name), _, ast.expr() as value):
            visit(value)
            scope[name] = statement


def _declare_member(module: Module, cls: Class, node: ast.stmt) -> None:
    match node:
        case ast.Expr(ast.Constant()) | ast.Pass():
            pass
        case ast.FunctionDef(name):
            is_special = name.startswith("__") and name.endswith("__")
            is_allowed = {
                "exception": name in ("__init__", "__str__"),
                "enum": name not in ("__init__", "_missing_"),
            }.get(cls.kind, True)
            if not is_allowed or is_special and name not in SPECIAL_METHODS or name in cls.methods:
                raise unsupported(f"the method {name} of this class", "write a function, or a method with another name")
            cls.methods[name] = declare_function(module, node, cls)
        case ast.Assign([ast.Name(name)], value) if cls.kind == "enum":
            cls.members[name] = _member_value(module, cls, name, value)
        case ast.AnnAssign(ast.Name(name), hint, value) if cls.kind != "enum" and (
            not value or _is_data_field(cls, hint)
        ):
            cls.hints[name] = hint
        case ast.Assign([ast.Name(name)], value) | ast.AnnAssign(ast.Name(name), _, ast.expr() as value) if (
            cls.kind in ("object", "entity")
        ):
            cls.constants[name] = Constant(module, f"{cls.name}.{name}", value, getattr(node, "annotation", None))
            module.loader.declarations.append(cls.constants[name])
        case _:
            raise unsupported(
                "this statement in a class",
                "a class has methods and constants, and an exception only __init__ and __str__",
            )


def _is_data_field(cls: Class, hint: ast.expr) -> bool:
    return bool(cls.options) and "ClassVar" not in ast.unparse(hint)


def _member_value(module: Module, cls: Class, name: str, node: ast.expr) -> int | str:
    numbers = [value for value in cls.members.values() if isinstance(value, int)]
    value: object = None
    if isinstance(node, ast.Call) and module.library_name(node) == "enum.auto":
        value = name.lower() if cls.mixin == "str" and cls.prints_value else max(numbers, default=0) + 1
    with suppress(ValueError, TypeError):
        value = ast.literal_eval(node)
    kinds = {
        type(value).__name__,
        *(type(other).__name__ for other in cls.members.values()),
        *filter(None, [cls.mixin]),
    }
    if not isinstance(value, int | str) or kinds not in ({"int"}, {"str"}) or name.startswith("_"):
        raise unsupported(f'the member "{name}"', "give all members int literals, or all str literals, or auto()")
    return value


def _dataclass_init(module: Module, cls: Class, node: ast.ClassDef, declared: list[ast.AnnAssign]) -> ast.FunctionDef:
    """Returns the `__init__` that @dataclass would write."""
    receiver = "__self__"
    args = ast.arguments(args=[ast.arg(receiver)])
    body: list[ast.stmt] = [ast.Pass()]
    for statement in declared:
        name = ast.unparse(statement.target)
        if name not in cls.hints:
            continue
        cls.data_fields.append(name)
        with at(module.file, statement):
            if name.startswith("__"):
                raise unsupported("a private field of a dataclass", "begin the name with a single underscore")
            default, is_parameter = _field_default(module, cls, statement.value)
            if is_parameter and cls.options.get("kw_only"):
                args.kwonlyargs.append(ast.copy_location(ast.arg(name, statement.annotation), statement))
                args.kw_defaults.append(default)
            elif is_parameter:
                if args.defaults and not default:
                    raise Refusal(CLASS, f'the field "{name}" has no default, but an earlier one has', "move it up")
                args.args.append(ast.copy_location(ast.arg(name, statement.annotation), statement))
                args.defaults += [default] if default else []
            elif default and any(getattr(part, "id", "") in cls.hints for part in ast.walk(default)):
                raise unsupported(
                    "the name of a field in a default with init=False", "assign the field in __post_init__"
                )
        value = ast.Name(name) if is_parameter else default
        if value:
            body.append(
                ast.copy_location(ast.Assign([ast.Attribute(ast.Name(receiver), name, ast.Store())], value), statement)
            )
    if "__post_init__" in cls.methods:
        body.append(ast.Expr(ast.Call(ast.Attribute(ast.Name(receiver), "__post_init__"))))
    return ast.fix_missing_locations(ast.copy_location(ast.FunctionDef("__init__", args, body), node))


def _field_default(module: Module, cls: Class, node: ast.expr | None) -> tuple[ast.expr | None, bool]:
    """Returns the default of a dataclass's field, and whether `__init__` has a parameter for it."""
    if not isinstance(node, ast.Call) or module.library_name(node) != "dataclasses.field":
        return node, True
    options = {keyword.arg: keyword.value for keyword in node.keywords}
    if node.args or options.keys() - {"default", "default_factory", "init"}:
        raise unsupported("this option of field", "use only default, default_factory and init")
    default, factory = options.get("default"), options.get("default_factory")
    if factory:
        default = factory.body if isinstance(factory, ast.Lambda) else ast.copy_location(ast.Call(factory), factory)
        cls.factories.add(default)
    return default, ast.unparse(options.get("init", ast.Constant(True))) != "False"


def _find_fields(cls: Class, init: ast.FunctionDef) -> None:
    """Adds the fields that `__init__` assigns, in the order of the source."""
    receiver = parameters(init.args)[0].arg

    def visit(node: ast.AST) -> None:
        match node:
            case ast.AnnAssign(ast.Attribute(ast.Name(owner), name), hint) if owner == receiver:
                cls.hints.setdefault(name, hint)
            case ast.Attribute(ast.Name(owner), name, ast.Store()) if owner == receiver:
                cls.fields.setdefault(name, Slot())
        for child in ast.iter_child_nodes(node):
            visit(child)

    visit(init)


def _check(cls: Class) -> None:
    missing = [name for name in cls.data_fields if name not in cls.fields]
    if missing:
        raise Refusal(CLASS, f'the field "{missing[0]}" has init=False, but no default', "give it a default")
    if cls.kind == "entity" and (not cls.fields or "__key__" not in cls.methods):
        advice = (
            "write __init__, which assigns the fields, and `def __key__(self) -> str`, which returns the entity's key"
        )
        raise Refusal(CLASS, f'the entity "{cls.name}" needs fields and a method __key__', advice)
    if cls.kind == "enum" and not cls.members:
        raise Refusal(CLASS, f'the enumeration "{cls.name}" has no members', "add one")
    for name in cls.fields.keys() & cls.methods.keys():
        raise Refusal(CLASS, f'"{name}" is both a field and a method of "{cls.name}"', "rename one of them")
    for name in [*(cls.was.keys() - cls.fields.keys()), *(cls.fields.keys() & set(cls.drop))]:
        advice = 'was={"new_name": "old_name"} names a present field, and drop=["old_name"] a removed one'
        raise Refusal(CLASS, f'was or drop names "{name}" wrongly', advice)
