"""The state in which the statements of one function are translated."""

import ast
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from .builder import NOTHING, Builder, Value
from .classes import Class
from .errors import Refusal
from .modules import Function
from .types import Slot, Type

if TYPE_CHECKING:
    from collections.abc import Callable

    from .program import Program


@dataclass(eq=False)
class Instance:
    """A function for one list of argument types. Its slots last from one pass to the next."""

    function: Function
    types: list[Type]  # of the parameters, with the receiver
    result: Slot
    variables: dict[str, Type] = field(default_factory=dict)  # the type parameters, in the prelude
    slots: dict[object, Slot] = field(default_factory=dict)


@dataclass
class Loop:
    """A loop around the current statement, with the targets of continue and break."""

    next: str
    after: str


@dataclass
class Cleanup:
    """A finally clause or a context manager around the current statement."""

    emit: Callable[[], None]
    unwind: dict[str, str] | None  # the handler outside of it


class Given(ast.expr):
    """An operand that has been evaluated, in a syntax tree that the compiler has made."""

    _fields = ()

    def __init__(self, value: Value) -> None:
        super().__init__()
        self.value = value


class Body:
    """Translates an instance into a builder. An inlined function shares the builder of its caller."""

    def __init__(self, program: Program, instance: Instance, builder: Builder) -> None:
        self.program = program
        self.instance = instance
        self.function = instance.function
        self.module = instance.function.module
        self.flow = instance.function.flow
        self.b = builder
        self.is_prelude = self.module.is_prelude
        self.bound: dict[ast.AST, Value | Class] = {}  # the parameters that are never assigned
        self.locals: dict[ast.AST, str] = {}  # the other variables, with their names in the IR
        self.flags: dict[str, str] = {}  # for names that may be unassigned: whether they are assigned
        self.receiver = NOTHING  # self, in a method
        self.around: list[Loop | Cleanup] = []
        self.handling: list[str] = []  # the panic slots of the except clauses around the statement
        self.is_message = False  # the code makes the message of an exception
        self.is_default = False  # the code is the default of a parameter, in the function of its caller
        self.inlined: tuple[str, str] | None = None  # the variable for the result, and the block after

    def slot(self, key: object) -> Slot:
        """Returns the slot for a node, such as the elements of a list display."""
        return self.instance.slots.setdefault(key, Slot())

    def elements(self, node: ast.AST, kind: str, role: str = "") -> Type:
        """Returns the type of a list, dict or set that a node makes. role tells several apart."""
        made = Type(kind, slots=tuple(self.slot((node, kind, role, i)) for i in range(2 if kind == "dict" else 1)))
        if not self.is_prelude:
            self.program.displays.append((self.module, node, made))
        return made

    def refuse(self, refusal: Refusal, node: ast.AST) -> None:
        """Records a refusal. The translation goes on, because later code may supply an unknown type."""
        if self.is_prelude:
            raise refusal
        self.program.refusals.append(refusal.place(self.module.file, node))
