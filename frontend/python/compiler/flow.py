"""Finds the variables of a function.

A name may stand for several variables, each with its own type. All assignments that can reach a
common use belong to one variable, which compilers call a web. Here, day names two variables:

    def book(day: str) -> int:
        day = date.fromisoformat(day)
        return day.weekday()

In `__init__`, the analysis also follows which fields of the receiver are assigned.
"""

import ast
from dataclasses import dataclass, field

# For each name, the nodes of the assignments that can reach a point. None stands for no assignment.
type State = dict[str, frozenset[ast.AST | None]]
type Comprehension = ast.ListComp | ast.SetComp | ast.DictComp | ast.GeneratorExp

UNASSIGNED: frozenset[ast.AST | None] = frozenset([None])


def parameters(args: ast.arguments) -> list[ast.arg]:
    """Returns the parameters of a function in order."""
    return args.posonlyargs + args.args + args.kwonlyargs


def is_always_true(node: ast.expr) -> bool:
    """Reports whether a condition is a true constant, as in `while True`."""
    return isinstance(node, ast.Constant) and bool(node.value)


def _bound_names(node: ast.AST) -> set[str]:
    """Returns the names that a node assigns in its function, and not in a comprehension."""
    match node:
        case ast.Name(name, ast.Store()):
            return {name}
        case ast.comprehension():
            return _bound_names(node.iter).union(*map(_bound_names, node.ifs))
    own = {node.name} if isinstance(node, ast.ExceptHandler) and node.name else set()
    return own.union(*map(_bound_names, ast.iter_child_nodes(node)))


def _merge(*states: State | None) -> State | None:
    """Returns the state where several paths meet. None is the state of a path that is not taken."""
    taken = [state for state in states if state is not None]
    if not taken:
        return None
    names = set().union(*taken)
    return {name: frozenset().union(*(state.get(name, UNASSIGNED) for state in taken)) for name in names}


@dataclass
class _Loop:
    breaks: list[State | None] = field(default_factory=list)
    continues: list[State | None] = field(default_factory=list)


class Flow:
    """The variables of a function. receiver is the name of self in `__init__`, and otherwise ""."""

    def __init__(self, function: ast.FunctionDef, receiver: str = "") -> None:
        self.reached: set[ast.stmt] = set()
        self.unsure: set[ast.Name] = set()  # the uses of variables that may be unassigned
        self.free: set[ast.Name] = set()  # the uses in generator expressions and lambdas, which are closures
        self.inner: set[ast.AST] = set()  # the variables of comprehensions and lambdas
        self.assigned_fields: dict[ast.AST, set[str]] = {}  # at each use of self, and at each exit
        self._parents: dict[ast.AST, ast.AST] = {}  # a union-find forest of assignments and uses
        self._receiver = receiver
        self._in_closure = False
        self._loops: list[_Loop] = []
        self._tries: list[list[State | None]] = []  # the states that an exception may leave
        self._state: State | None = dict.fromkeys(_bound_names(function), UNASSIGNED)
        for parameter in parameters(function.args):
            self._assign(parameter.arg, parameter)
        self._block(function.body)
        self.falls_off = self._state is not None
        self._note_fields(function)
        self.returns = self.falls_off or any(isinstance(node, ast.Return) for node in self.reached)
        self.flagged = {node.id for node in self.unsure}
        self.has_walrus = any(isinstance(node, ast.NamedExpr) for node in ast.walk(function))
        stores = (node for node in self._parents if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store))
        self.reassigned = {self.variable(node) for node in stores}

    def is_local(self, node: ast.AST) -> bool:
        """Reports whether a name is one of the function's variables."""
        return node in self._parents

    def variable(self, node: ast.AST) -> ast.AST:
        """Returns the node that stands for the variable of an assignment or a use."""
        while self._parents.setdefault(node, node) is not node:
            node = self._parents[node]
        return node

    def _assign(self, name: str, node: ast.AST, *, certain: bool = True) -> None:
        self.variable(node)
        if self._state is not None:
            earlier = frozenset() if certain else self._state.get(name, UNASSIGNED)
            self._set(name, earlier | {node})

    def _set(self, name: str, assignments: frozenset[ast.AST | None]) -> None:
        if self._state is not None:
            self._state = self._state | {name: assignments}
            for states in self._tries:
                states.append(self._state)

    def _use(self, node: ast.Name) -> None:
        if self._state is None or node.id not in self._state:
            return
        self.variable(node)
        if self._in_closure:
            self.free.add(node)
        for assignment in self._state[node.id]:
            if assignment is None:
                self.unsure.add(node)
            else:
                self._parents[self.variable(node)] = self.variable(assignment)

    def _note_fields(self, node: ast.AST) -> None:
        if self._receiver and self._state is not None:
            certain = (name for name, assignments in self._state.items() if None not in assignments)
            fields = {name[1:] for name in certain if name[0] == "."}
            self.assigned_fields[node] = fields & self.assigned_fields.get(node, fields)

    def _expression(self, node: ast.AST | None) -> None:
        match node:
            case None:
                pass
            case ast.Name(name, ast.Store()):
                self._assign(name, node)
            case ast.Name(name):
                self._use(node)
                if name == self._receiver:
                    self._note_fields(node)
            case ast.Attribute(ast.Name(name) as owner, attribute, ast.Store()) if name == self._receiver:
                self._use(owner)
                self._set("." + attribute, frozenset([node]))
            case ast.NamedExpr(target, value):  # it may be in an operand that is not evaluated
                self._expression(value)
                self._assign(target.id, target, certain=False)
            case ast.ListComp() | ast.SetComp() | ast.DictComp() | ast.GeneratorExp() | ast.Lambda():
                self._inner_scope(node)
                self._inner_scope(node)  # an assignment expression may reach the next element
            case _:
                for child in ast.iter_child_nodes(node):
                    self._expression(child)

    def _inner_scope(self, node: Comprehension | ast.Lambda) -> None:
        outer, tries, self._tries = self._state, self._tries, []
        own: set[str] = set()
        was_in_closure = self._in_closure
        if isinstance(node, ast.Lambda):
            self._in_closure = True
            for parameter in parameters(node.args):
                own.add(parameter.arg)
                self.inner.add(parameter)
                self._assign(parameter.arg, parameter)
            self._expression(node.body)
        else:
            self._expression(node.generators[0].iter)
            self._in_closure = was_in_closure or isinstance(node, ast.GeneratorExp)
            own = own.union(*(_bound_names(clause.target) for clause in node.generators))
            for name in own:
                self._set(name, UNASSIGNED)
            for i, clause in enumerate(node.generators):
                self.inner.update(ast.walk(clause.target))
                for part in (clause.iter if i else None, clause.target, *clause.ifs):
                    self._expression(part)
            for result in [node.key, node.value] if isinstance(node, ast.DictComp) else [node.elt]:
                self._expression(result)
        self._in_closure = was_in_closure
        inner, self._state, self._tries = self._state or {}, outer, tries
        for name, assignments in inner.items():
            if name not in own and outer is not None and assignments != outer.get(name):
                self._set(name, assignments)

    def _block(self, statements: list[ast.stmt]) -> None:
        for node in statements:
            if self._state is not None:
                self.reached.add(node)
                self._statement(node)

    def _statement(self, node: ast.stmt) -> None:
        match node:
            case ast.Assign(targets, value):
                for part in (value, *targets):
                    self._expression(part)
            case ast.AnnAssign(target, _, value):
                self._expression(value)
                self._expression(value and target)
            case ast.AugAssign(target, _, value):
                self._augment(target, value)
            case ast.If(test, body, orelse):
                self._expression(test)
                before = self._state
                self._block(body)
                after, self._state = self._state, before
                self._block(orelse)
                self._state = _merge(after, self._state)
            case ast.While() | ast.For():
                self._loop(node)
            case ast.Break() | ast.Continue():
                (self._loops[-1].breaks if isinstance(node, ast.Break) else self._loops[-1].continues).append(
                    self._state
                )
                self._state = None
            case ast.Return() | ast.Raise():
                self._expression(node)
                if isinstance(node, ast.Return):
                    self._note_fields(node)
                self._state = None
            case ast.Try():
                self._try(node)
            case ast.With(items, body):  # the context manager may suppress an exception
                self._expression(items[0])
                self._tries.append([self._state])
                for item in items[1:]:
                    self._expression(item)
                self._block(body)
                self._state = _merge(self._state, *self._tries.pop())
            case _:
                self._expression(node)

    def _augment(self, target: ast.expr, value: ast.expr) -> None:
        if isinstance(target, ast.Name):
            self._use(target)
            self._expression(value)
            self._assign(target.id, target)
            return
        for part in (*ast.iter_child_nodes(target), value):
            self._expression(part)

    def _loop(self, node: ast.While | ast.For) -> None:
        if isinstance(node, ast.For):
            self._expression(node.iter)
        loop, head = _Loop(), self._state
        self._loops.append(loop)
        while True:
            self._state = head
            self._expression(node.test if isinstance(node, ast.While) else None)
            done = None if isinstance(node, ast.While) and is_always_true(node.test) else self._state
            self._expression(node.target if isinstance(node, ast.For) else None)
            self._block(node.body)
            before, head = head, _merge(head, self._state, *loop.continues)
            if head == before:
                break
        self._loops.pop()
        self._state = done
        self._block(node.orelse)
        self._state = _merge(self._state, *loop.breaks)

    def _guarded(self, statements: list[ast.stmt]) -> State | None:
        """Follows statements, and returns the state after an exception in them."""
        self._tries.append([self._state])
        self._block(statements)
        return _merge(*self._tries.pop())

    def _try(self, node: ast.Try) -> None:
        self._tries.append([self._state])
        raised = self._guarded(node.body)
        self._block(node.orelse)
        ends = [self._state]
        for handler in node.handlers:
            self._state = raised
            if handler.name:
                self._assign(handler.name, handler)
            jumps = [(states, len(states)) for loop in self._loops[-1:] for states in (loop.breaks, loop.continues)]
            self._block(handler.body)
            if handler.name:  # Python deletes the variable on each way out
                self._set(handler.name, UNASSIGNED)
                for states, earlier in jumps:
                    states[earlier:] = [state and state | {handler.name: UNASSIGNED} for state in states[earlier:]]
            ends.append(self._state)
        anywhere = _merge(*self._tries.pop())
        if node.finalbody:
            self._state = anywhere
            self._block(node.finalbody)
            has_jumps = any(isinstance(part, ast.Break | ast.Continue) for part in ast.walk(node))
            for loop in self._loops[-1:] if has_jumps else []:  # they pass through the finally clause
                loop.breaks += [self._state] * bool(loop.breaks)
                loop.continues += [self._state] * bool(loop.continues)
        self._state = _merge(*ends)
        self._block(node.finalbody)
