"""Translates a whole program.

The module modules reads the files, and classes their declarations. A pass then translates the
module's constants, what clients can call, and all that these reach. A function is translated once
for each list of argument types, so private functions need no hints. The passes repeat until the
types that they infer stand still (see types), and only the last pass counts.
"""

import ast
from dataclasses import dataclass, field

from . import calls, exports, expressions, hints, statements, values
from .body import Body, Instance
from .builder import Builder, Step, Value
from .classes import Class
from .errors import CLASS, CONSTRUCT, TYPE, Refusal, Unknown, at
from .flow import parameters
from .layout import field_name
from .modules import Constant, Function, Loader, Module
from .types import INT, NONE, STR, Slot, Type, check_key, frozen

MAX_PASSES = 100
MAX_VARIANTS = 100
RESERVED_NAMES = {
    "any",
    "array",
    "bool",
    "duration",
    "error",
    "func",
    "int",
    "list",
    "map",
    "panic",
    "processes",
    "ptr",
    "ref",
}
RESERVED_NAMES |= {
    "requests",
    "string",
    "time",
    "uint",
    "date",
    "datetime",
    "float",
    "str",
    "timedelta",
    "timezone",
    "uuid",
}
RESERVED_NAMES |= {"i8", "i16", "i32", "i64", "u8", "u16", "u32", "u64", "f32", "f64", "c64", "c128"}


@dataclass
class Translated:
    """A function of the IR."""

    name: str
    builder: Builder = field(default_factory=Builder)
    entity: Class | None = None  # of a method that runs on an entity
    params: dict[str, Step] = field(default_factory=dict)
    results: list[Slot] = field(default_factory=list)  # None among them is left out
    keys: Step = field(default_factory=dict)


class Program:
    """A program, and the state of the current pass."""

    def __init__(self, loader: Loader, main: Module) -> None:
        self.loader = loader
        self.main = main
        self.classes = [cls for cls in self.loader.declarations if isinstance(cls, Class)]
        self.rebound = self._rebound_fields()
        self._instances: dict[tuple[Function, str], Instance] = {}
        self._initializers: dict[Constant, Instance] = {}
        self._declare_fields()
        # Each pass begins these anew:
        self.functions: dict[object, Translated] = {}
        self.externs: dict[str, object] = {}
        self.initialized: dict[Constant, str] = {}  # with the names of their globals in the IR
        self.refusals: list[Refusal] = []
        self.displays: list[tuple[Module, ast.AST, Type]] = []  # the lists, dicts and sets that are made
        self.public_names: dict[str, str] = {}  # the names of requests, by those of their variants
        self.marshaled: set[str] = set()  # the kinds of values whose JSON is a text

    def _rebound_fields(self) -> set[str]:
        """Returns the names of the attributes that a plain assignment outside of `__init__` may set."""
        functions = [f for f in self.loader.declarations if isinstance(f, Function)]
        functions += [f for cls in self.classes for f in cls.methods.values()]
        names = set()
        for function in functions:
            nodes = list(ast.walk(function.node))
            in_place = {node.target for node in nodes if isinstance(node, ast.AugAssign)}
            receiver = parameters(function.node.args)[0].arg if function.node.name == "__init__" else None
            for node in nodes:
                if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store):
                    owner = getattr(node.value, "id", "")
                    if owner != receiver and not (owner == "self" and node in in_place):
                        names.add(node.attr)
        return names

    def _declare_fields(self) -> None:
        seen = set(RESERVED_NAMES)
        for cls in self.classes:
            with at(*cls.position):
                if cls.name in seen:
                    raise Refusal(
                        CLASS,
                        f'the name "{cls.name}" is reserved, or belongs to a class of another module',
                        "rename the class",
                    )
            seen.add(cls.name)
            for name in cls.fields.keys() & cls.hints.keys():
                module = cls.methods["__init__"].module
                if not hints.is_bare(module, cls.hints[name]):
                    cls.fields[name] = Slot(hints.resolve(module, cls.hints[name]))

    def run(self) -> None:
        """Translates the program until its types stand still."""
        for _ in range(MAX_PASSES):
            Slot.learned = Slot.widened = Slot.unsure = False
            self.functions, self.externs, self.initialized, self.refusals, self.displays = {}, {}, {}, [], []
            self.public_names = {}
            self._initialize()
            exports.translate_all(self)
            self._check_displays()
            is_incomplete = Slot.unsure or any(not refusal.is_warning for refusal in self.refusals)
            if not Slot.widened and not (Slot.learned and is_incomplete):
                return
        raise Refusal(TYPE, "the types of the program cannot be inferred", "add type hints to its fields and functions")

    def _initialize(self) -> None:
        """Translates the assignments of modules and classes into the function that sets the globals."""
        init = self.functions["py.init"] = Translated("py.init")
        for constant in self.loader.declarations:
            if not isinstance(constant, Constant) or constant.name == "__all__" or hints.is_alias(constant):
                continue
            if constant not in self._initializers:
                node = ast.FunctionDef("<module>", ast.arguments(), [ast.Expr(constant.node)])
                self._initializers[constant] = Instance(Function(constant.module, node), [], Slot(NONE))
            body = Body(self, self._initializers[constant], init.builder)
            body.is_default, init.builder.is_impure = True, False
            name = constant.module.prefix + constant.name
            if name in self.initialized.values():  # a module and a class may have the same name
                name += f".{len(self.initialized)}"
            try:
                if constant.hint and not constant.slot.fixed and not hints.is_bare(constant.module, constant.hint):
                    constant.slot = Slot(hints.resolve(constant.module, constant.hint))
                v = values.store(body, constant.slot, expressions.evaluate(body, constant.node))
                init.builder.emit({"set": {"var": name}, "to": v.expr})
                if init.builder.is_impure:
                    raise Refusal(
                        CONSTRUCT,
                        f'"{constant.name}" depends on an entity, the time or random numbers',
                        "compute it in a function",
                    )
            except Refusal as refusal:
                body.refuse(refusal, constant.node)
            self.initialized[constant] = name
        init.builder.end({"return": []})

    def _check_displays(self) -> None:
        for module, node, t in self.displays:
            try:
                if not t.known:
                    raise Unknown(f"the elements of this {t.kind}")
                if t.kind != "list":
                    check_key(t.parts[0])
            except Refusal as refusal:
                self.refusals.append(refusal.place(module.file, node))

    def instance(
        self, function: Function, types: list[Type], result: Type | None, variables: dict[str, Type] | None = None
    ) -> Instance:
        """Returns a function for a list of argument types. result is None if it is inferred."""
        key = function, ",".join(map(str, types))
        if key not in self._instances:
            self._instances[key] = Instance(function, list(map(frozen, types)), Slot(result), variables or {})
        return self._instances[key]

    def instance_of(self, function: Function, types: list[Type]) -> Instance:
        """Is like instance for a function of the program."""
        hint = function.node.returns
        is_self = hint and function.owner and ast.unparse(hint).strip("'").rpartition(".")[2] == "Self"
        if is_self and function.owner:
            return self.instance(function, types, function.owner.type)
        never_returns = hint and ast.unparse(hint).rpartition(".")[2] in ("NoReturn", "Never")
        if never_returns or function.node.name == "__init__":
            return self.instance(function, types, NONE)
        is_hinted = hint and not hints.is_bare(function.module, hint)
        return self.instance(function, types, hints.resolve(function.module, hint) if hint and is_hinted else None)

    def translate(self, instance: Instance) -> Translated:
        """Translates an instance, unless this pass has begun to."""
        if instance in self.functions:
            return self.functions[instance]
        function = instance.function
        made = self.functions[instance] = Translated(self._name(instance), results=[instance.result])
        names = [p.arg for p in parameters(function.node.args)][function.kind == "classmethod" :]
        args = [Value(name if name != "_" else "_.0", t) for name, t in zip(names, instance.types)]
        if function.kind in ("method", "property") and args[0].type.kind == "entity":
            made.entity, args[0] = function.owner, Value(calls.SELF, args[0].type)
        made.params = {str(v.expr): {"type": v.type} for v in args if v.expr != calls.SELF}
        if not function.module.is_prelude:
            self.place(made, function.module, function.node)
        try:
            statements.function_body(Body(self, instance, made.builder), args)
        except Refusal:
            del self.functions[instance]  # it is in the prelude, and each of its callers is refused
            raise
        if not instance.result.fixed and not function.flow.returns:
            instance.result.accept(NONE)
        return made

    def place(self, made: Translated, module: Module, node: ast.stmt) -> None:
        """Gives a function the position of its declaration."""
        made.keys |= {"file": module.path.relative_to(self.loader.root).as_posix(), "at": node.lineno}
        made.builder.line, made.builder.column = node.lineno, node.col_offset + 1

    def _name(self, instance: Instance) -> str:
        """Returns the name in the IR. Messages leave out the number of a variant."""
        function = instance.function
        if function.module.is_prelude:
            return f"{function.name}[{','.join(map(str, instance.types))}]".replace(" ", "")
        earlier = sum(isinstance(other, Instance) and other.function.name == function.name for other in self.functions)
        if earlier > MAX_VARIANTS:
            raise Refusal(TYPE, f"{function.name} is called with too many types", "give its parameters hints")
        return f"{function.name}[variant{earlier + 1}]"

    def key_type(self, cls: Class) -> Type:
        """Returns the type of an entity's key."""
        instance = self.instance_of(cls.methods["__key__"], [cls.type])
        self.translate(instance)
        t = instance.result.read(f"the key of {cls.name}")
        if t.kind not in ("int", "str"):
            raise Refusal(CLASS, f"the key of {cls.name} has the type {t}", "let __key__ return a str or an int")
        return INT if t.kind == "int" else STR

    def accessor(self, cls: Class, name: str, kind: str) -> str:
        """Returns the method by which other entities get or set a field."""
        key, slot = f"{cls.name}.{name}${kind}", cls.fields[name]
        if key not in self.functions:
            made = self.functions[key] = Translated(key, entity=cls)
            init = cls.methods["__init__"]
            self.place(made, init.module, init.node)
            place = {"field": [calls.SELF, field_name(cls, name)]}
            if kind == "set":
                made.params = {"value": {"type": slot.type}}
                made.builder.emit({"set": place, "to": "value"})
            else:
                made.results = [slot]
            made.builder.end({"return": [place] if kind == "get" and slot.type is not NONE else []})
        return key
