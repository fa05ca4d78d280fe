"""Reads the modules of a program, and finds what their global names stand for."""

import ast
import builtins
import sys
import warnings
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from .errors import CONSTRUCT, IMPORT, UNREADABLE, Refusal, Undefined, at, unsupported
from .flow import Flow, parameters
from .types import Slot

if TYPE_CHECKING:
    from .classes import Class

PRELUDE = Path(__file__).parent / "prelude"
MAX_BYTES = 1 << 20
USABLE = ("builtins", "collections", "dataclasses", "datetime", "enum", "math", "sfc", "stateflow", "typing", "uuid")
IMPORT_ADVICE = {
    "decimal": "count in whole cents with int",
    "random": "let the client pass the number, or use uuid.uuid4()",
    "time": "use datetime.now()",
    "logging": "use print, which writes to the server's log",
}


@dataclass(frozen=True)
class Library:
    """Something in a module that is not a part of the program, such as math.sqrt or builtins.len."""

    name: str


@dataclass(eq=False)
class Constant:
    """A name that a module or a class assigns once."""

    module: Module
    name: str
    node: ast.expr
    hint: ast.expr | None = None
    slot: Slot = field(default_factory=Slot)


@dataclass(eq=False)
class Function:
    """A function or a method."""

    module: Module
    node: ast.FunctionDef
    owner: Class | None = None
    kind: str = "function"  # or method, property, staticmethod or classmethod

    @property
    def name(self) -> str:
        """The name in messages and in the IR."""
        return (self.owner.name + "." if self.owner else self.module.prefix) + self.node.name

    @cached_property
    def parameters(self) -> list[ast.arg]:
        """The parameters without self or cls."""
        return parameters(self.node.args)[0 if self.kind in ("function", "staticmethod") else 1 :]

    @cached_property
    def defaults(self) -> dict[str, ast.expr]:
        """The defaults by the names of their parameters."""
        args = self.node.args
        pairs = [
            *zip(reversed(args.posonlyargs + args.args), reversed(args.defaults)),
            *zip(args.kwonlyargs, args.kw_defaults),
        ]
        return {parameter.arg: default for parameter, default in pairs if default}

    @cached_property
    def flow(self) -> Flow:
        """The variables."""
        return Flow(self.node, parameters(self.node.args)[0].arg if self.node.name == "__init__" else "")


type Symbol = Library | Constant | Function | Class | Module


class Module:
    """A file of the program or of the prelude."""

    def __init__(self, loader: Loader, path: Path, name: str) -> None:
        self.loader = loader
        self.path = path
        self.file = str(path)
        self.name = name  # with dots; "" for the main module
        self.is_prelude = loader.root == PRELUDE
        self.prefix = "py." if self.is_prelude else name and name + "."
        self.symbols: dict[str, Symbol] = {}
        self.in_classes: dict[ast.Name, Constant] = {}  # the names that stand for something in a class body

    def lookup(self, name: str) -> Symbol:
        """Returns what a global name stands for."""
        if name in self.symbols:
            found = self.symbols[name]
            if isinstance(found, Library) and found.name.partition(".")[0] not in USABLE and not self.is_prelude:
                raise _foreign_module(found.name.partition(".")[0])
            return found
        if hasattr(builtins, name):
            return Library("builtins." + name)
        raise Undefined(CONSTRUCT, f'the name "{name}" is not defined', "define it or import it")

    def resolve(self, node: ast.expr) -> Symbol | None:
        """Returns what a name with dots stands for, or None if it needs a value to be computed."""
        match node:
            case ast.Name(name):
                return self.in_classes.get(node) or self.lookup(name)
            case ast.Attribute(value, name):
                owner = self.resolve(value)
                if isinstance(owner, Module):
                    return owner.member(name)
                if isinstance(owner, Library) and not owner.name.endswith((".min", ".max")):  # date.max is a value
                    return Library(f"{owner.name}.{name}")
        return None

    def library_name(self, node: ast.expr) -> str:
        """Returns the full name of something in a library, such as a decorator, or else ""."""
        symbol = self.resolve(node.func if isinstance(node, ast.Call) else node)
        return symbol.name if isinstance(symbol, Library) else ""

    def member(self, name: str) -> Symbol:
        """Returns what another module gets under a name: a global, or a module of this package."""
        found = self.symbols.get(name) or self.loader.find(f"{self.name}.{name}".lstrip("."))
        if found is None:
            advice = "define it there; if two modules import each other, import the module and not its names"
            raise Undefined(IMPORT, f'the module "{self.name or self.path.stem}" has no "{name}" at this point', advice)
        return found

    def define(self, name: str, symbol: Symbol) -> None:
        """Adds a global name."""
        if self.symbols.setdefault(name, symbol) != symbol:
            raise unsupported(
                f'a second definition of "{name}"', "keep what changes in an entity, or choose another name"
            )


class Loader:
    """Reads modules in the order in which Python would run them."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.modules: dict[str, Module] = {}
        self.declarations: list[Constant | Function | Class] = []
        self.refusals: list[Refusal] = []
        self._for_hints: list[tuple[Module, ast.stmt]] = []  # the imports under TYPE_CHECKING

    def load_main(self, path: Path) -> Module:
        """Reads the main module and all that it imports."""
        main = self.modules[path.stem] = Module(self, path, "")
        self._read(main)
        for module, node in self._for_hints:  # the list may grow meanwhile
            with at(module.file, node):
                self._declare(module, node)
        return main

    def find(self, name: str) -> Module | None:
        """Returns the module with a dotted name, or None if the program's folder does not have it."""
        if name in self.modules:
            return self.modules[name]
        if "." in name:
            self.find(name.rpartition(".")[0])
        path = self.root.joinpath(*name.split("."))
        file = next((file for file in (path / "__init__.py", path.with_suffix(".py")) if file.is_file()), None)
        if not file and not path.is_dir():
            return None
        if name not in self.modules:  # its package may have imported it
            self.modules[name] = Module(self, file or path / "__init__.py", name)
            if file:
                self._read(self.modules[name])
        return self.modules[name]

    def _read(self, module: Module) -> None:
        for node in _parse(module.path, check=not module.is_prelude).body:
            try:
                self._declare(module, node)
            except Refusal as refusal:  # the other declarations may have further ones
                is_consequence = self.refusals and isinstance(refusal, Undefined)
                self.refusals += [] if is_consequence else [refusal.place(module.file, node)]

    def _declare(self, module: Module, node: ast.stmt) -> None:
        from .classes import declare_class, declare_function  # the module classes imports this one

        match node:
            case ast.Import(names):
                for alias in names:
                    imported, top = self._import(alias.name), alias.name.partition(".")[0]
                    is_own = isinstance(imported, Module)
                    module.define(
                        alias.asname or top, imported if alias.asname else self._import(top) if is_own else Library(top)
                    )
            case ast.ImportFrom():
                self._import_names(module, node)
            case ast.FunctionDef(name):
                self._add(module, name, declare_function(module, node, None))
            case ast.ClassDef(name) | ast.TypeAlias(ast.Name(name)) if module.is_prelude:
                module.define(name, Library(name))  # a pattern
            case ast.ClassDef(name):
                self._add(module, name, declare_class(module, node))
            case ast.Assign([ast.Name(name)], value) | ast.TypeAlias(ast.Name(name), [], value):
                self._add(module, name, Constant(module, name, value))
            case ast.AnnAssign(ast.Name(name), hint, ast.expr() as value):
                self._add(module, name, Constant(module, name, value, hint))
            case ast.Expr(ast.Constant()) | ast.Pass():
                pass
            case ast.If(ast.Compare(ast.Name("__name__"), [ast.Eq()], [ast.Constant("__main__")]), _, []):
                pass
            case ast.If(test, body, []) if module.library_name(test) == "typing.TYPE_CHECKING":
                self._for_hints += [(module, statement) for statement in body]
            case _:
                advice = 'move it into a function, or under `if __name__ == "__main__":`'
                raise unsupported("this statement outside of a function", advice)

    def _add(self, module: Module, name: str, symbol: Constant | Function | Class) -> None:
        module.define(name, symbol)
        self.declarations.append(symbol)

    def _import(self, name: str) -> Module | Library:
        """Returns a module. One of the standard library is only refused where the program uses it."""
        if name in USABLE:
            return Library(name)
        parts, folders = name.split("."), self.root.absolute().parts
        # If the main file is shop/app.py, then the module shop.models is the file beside it.
        within = [".".join(parts[n:]) for n in range(1, len(parts)) if tuple(parts[:n]) == folders[-n:]]
        for candidate in (name, *within):
            found = self.find(candidate)
            is_only_folder = found is not None and not found.path.exists()
            if found and not (is_only_folder and parts[0] in sys.stdlib_module_names):
                return found
        if parts[0] in sys.stdlib_module_names:
            return Library(name)
        raise _foreign_module(name)

    def _import_names(self, module: Module, node: ast.ImportFrom) -> None:
        package = module.name.split(".") + [""] * (module.path.name == "__init__.py")
        name = ".".join(filter(None, [*(package[: -node.level] if node.level else []), node.module]))
        source = self._import(name) if name else Module(self, self.root / "__init__.py", "")
        for alias in node.names:
            if alias.name == "*":
                raise Refusal(IMPORT, "import * is not in the paper's Python subset", "list the names")
            symbol = source.member(alias.name) if isinstance(source, Module) else Library(f"{name}.{alias.name}")
            module.define(alias.asname or alias.name, symbol)


def _foreign_module(name: str) -> Refusal:
    usual = "use only sfc, dataclasses, datetime, enum, math, typing, uuid and the modules in the program's folder"
    return Refusal(IMPORT, f'the module "{name}" is not in the paper\'s Python subset', IMPORT_ADVICE.get(name, usual))


def _parse(path: Path, *, check: bool) -> ast.Module:
    """Returns the syntax tree of a file. With check, it also applies the rules of Python's compiler."""
    position: dict[str, object] = {"file": str(path)}
    try:
        with path.open("rb") as file:
            text = file.read(MAX_BYTES + 1)
        if len(text) > MAX_BYTES:
            refusal = Refusal(UNREADABLE, f"the file has more than {MAX_BYTES} bytes", "split it into modules")
        else:
            with warnings.catch_warnings(action="ignore"):
                tree = ast.parse(text, str(path))
                if check:
                    compile(tree, str(path), "exec", dont_inherit=True)
            return tree
    except OSError as error:
        refusal = Refusal(UNREADABLE, f"the file cannot be read: {error.strerror}", "check the path")
    except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
        position |= {"line": getattr(error, "lineno", None) or 0, "col": max(0, getattr(error, "offset", None) or 0)}
        problem = error.msg if isinstance(error, SyntaxError) else str(error)
        refusal = Refusal(UNREADABLE, f"Python cannot read the file: {problem}", "correct it, and save it as UTF-8")
    refusal.position = position
    raise refusal
