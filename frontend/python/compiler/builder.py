"""Builds the blocks of one function of the IR.

An expression of the IR reads memory when its instruction runs. So each operand goes into a
temporary variable at once, or `self.n + other.f()` would see an n that f has changed.
"""

from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from .types import BOOL, NONE, Type

type Step = dict[str, object]  # an instruction or a terminator; its types are still instances of Type

TRUE, FALSE = {"bool": True}, {"bool": False}


@dataclass(frozen=True)
class Value:
    """An expression of the IR without effects, and its type in Python."""

    expr: object
    type: Type


NOTHING = Value({"nil": NONE}, NONE)  # the literal None


@dataclass
class Block:
    """A basic block. Each step has its column in the source."""

    unwind: dict[str, str] | None
    steps: list[tuple[Step, int]] = field(default_factory=list)


@dataclass
class Deferred:
    """A field that is read where it is used, if no call comes in between; see Builder.defer."""

    expr: object
    copy: Step
    calls: int


class Builder:
    """The blocks and variables of a function."""

    def __init__(self) -> None:
        self.blocks: dict[str, Block] = {}
        self.locals: dict[str, Type | str] = {}
        self.preamble: list[Step] = []  # gives the variables of the source their first values
        self.unwind: dict[str, str] | None = None
        self.line = 0
        self.column = 0
        self.calls = 0  # of the program's own code
        self.is_impure = False  # the function uses entities, the clock or random numbers
        self._deferred: list[Deferred] = []
        self._count = 0
        self._block = self.blocks["entry"] = Block(None)

    def label(self) -> str:
        """Returns the name for a new block."""
        self._count += 1
        return f"b{self._count}"

    def local(self, t: Type | str, name: str = "") -> str:
        """Declares a variable, which is a temporary one unless it has a name."""
        self._count += 1
        self.locals[f"{name}.{self._count}"] = t
        return f"{name}.{self._count}"

    def variable(self, t: Type, name: str) -> str:
        """Declares a variable that can be read on every path, even in a handler."""
        local = self.local(t, name)
        self.preamble.append({"set": local, "to": {"zero": t}})
        return local

    def emit(self, step: Step) -> None:
        """Adds an instruction."""
        has_line = self.line and not step.keys() & {"jump", "repanic", "unreachable"}
        if has_line:
            step["at"] = self.line
        self._block.steps.append((step, self.column))

    def end(self, step: Step, then: str = "") -> None:
        """Ends the block with a terminator, and begins the block then, or one that nothing reaches."""
        self.emit(step)
        self._block = self.blocks[then or self.label()] = Block(self.unwind)

    def jump(self, to: str, then: str = "") -> None:
        """Ends the block with a jump."""
        self.end({"jump": to}, then)

    def start(self, label: str) -> None:
        """Continues in a new block, to which other blocks may jump as well."""
        self.jump(label, label)

    def guard(self, unwind: dict[str, str] | None) -> None:
        """Continues in a new block, with another handler for exceptions."""
        self.unwind = unwind
        self.start(self.label())

    def unless(self, condition: Value, otherwise: str) -> None:
        """Jumps to a block if a condition is false."""
        then = self.label()
        if condition.expr in (TRUE, FALSE):
            self.jump(then if condition.expr == TRUE else otherwise, then)
        else:
            self.end({"if": condition.expr, "then": then, "else": otherwise}, then)

    @contextmanager
    def when(self, condition: Value) -> Iterator[None]:
        """Makes the code that a with statement adds depend on a condition."""
        after = self.label()
        self.unless(condition, after)
        yield
        self.start(after)

    def value(self, expr: object, t: Type = BOOL) -> Value:
        """Evaluates an expression into a temporary variable."""
        local = self.local(t)
        self.emit({"set": local, "to": expr})
        return Value(local, t)

    def into(self, step: Step, t: Type) -> Value:
        """Adds an instruction with a single result."""
        local = self.local(t)
        self.emit(step | {"into": local})
        return Value(local, t)

    def call(self, step: Step, t: Type) -> Value:
        """Adds a call, or an invocation of another entity. A result of type None is not returned."""
        result = Value(NOTHING.expr, NONE) if t is NONE else Value(self.local(t), t)
        step["into"] = [] if t is NONE else [result.expr]
        if "invoke" in step:
            self.split(step)
        else:
            self.emit(step)
        return result

    def split(self, step: Step) -> None:
        """Adds a terminator that involves another entity."""
        then = self.label()
        self.calls += 1
        self.is_impure = True
        self.end(step | {"then": then}, then)

    def defer(self, expr: object, t: Type) -> Value:
        """Is like value for a list or dict in a field, but avoids the variable if it can.

        A large list is in pages, and `self.xs[i]` reads only one of them if the IR indexes the field
        itself. That is right unless a call rebinds the field first, as in `self.xs[self.reset()]`.
        Whether there is such a call shows at the end of the statement, in settle.
        """
        copy: Step = {"set": self.local(t), "to": expr}
        self.emit(copy)
        self._deferred.append(Deferred(expr, copy, self.calls))
        return Value(self._deferred[-1], t)

    def settle(self) -> None:
        """Decides how the deferred fields are read."""
        for deferred in self._deferred:
            if deferred.calls == self.calls:
                del self.locals[str(deferred.copy["set"])]
                deferred.copy.clear()
            else:
                deferred.expr = deferred.copy["set"]
        self._deferred.clear()

    def finish(self) -> dict[str, object]:
        """Returns the keys locals and blocks of the function."""
        self.settle()
        self.emit({"unreachable": "the end of the function"})
        self.blocks["entry"].steps[:0] = [(step, 0) for step in self.preamble]
        entries = self._count_entries()
        blocks: dict[str, object] = {}
        for name, block in self.blocks.items():
            if not entries[name]:
                continue
            self._absorb_successors(block, entries)
            steps = [(step, column) for step, column in block.steps if step]
            described: Step = {"do": [step for step, _ in steps[:-1]], "end": steps[-1][0]}
            if self.line:
                described["columns"] = [column for _, column in steps]
            blocks[name] = described | ({"unwind": block.unwind} if block.unwind else {})
        declared = {name: {"type": t, "temp": name[0] == "."} for name, t in self.locals.items()}
        return {"locals": declared, "blocks": {name: block for name, block in blocks.items() if entries[name]}}

    def _count_entries(self) -> Counter[str]:
        """Returns the number of edges that lead to each reachable block."""
        entries, queue = Counter(entry=2), ["entry"]
        for name in queue:
            block = self.blocks[name]
            targets = [str(block.steps[-1][0][key]) for key in ("jump", "then", "else") if key in block.steps[-1][0]]
            for target in targets + [block.unwind["to"]] * 2 if block.unwind else targets:
                if not entries[target]:
                    queue.append(target)
                entries[target] += 1
        return entries

    def _absorb_successors(self, block: Block, entries: Counter[str]) -> None:
        """Appends to a block those that only it jumps to, which makes the generated code shorter."""
        while "jump" in block.steps[-1][0]:
            target = str(block.steps[-1][0]["jump"])
            if entries[target] != 1 or self.blocks[target].unwind != block.unwind:
                return
            block.steps[-1:] = self.blocks[target].steps
            entries[target] = 0
