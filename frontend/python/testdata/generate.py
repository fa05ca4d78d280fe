"""Writes random programs with several entities.

A method only calls those that were written before it, so every request ends. Some programs share a
list between entities, and then the compiler must refuse them or they must not notice the copy.
"""

import re

HEAD = """from dataclasses import dataclass, replace
from enum import Enum

from sfc import AlreadyExists, NotFound, delete, entity, exists, get

TIMES = 8


class Kind(Enum):
    LOW = 1
    HIGH = 5


class Refused(ValueError):
    def __init__(self, amount: int):
        super().__init__(f"refused {amount}")
        self.amount = amount


@dataclass
class Line:
    count: int
    name: str = "x"
"""
HINTS = {
    "int": "int", "bool": "bool", "float": "float", "str": "str", "ints": "list[int]", "table": "dict[str, int]", "maybe": "int | None",
    "line": "Line", "lines": "list[Line]", "pair": "tuple[int, str]", "kind": "Kind", "set": "set[int]", "groups": "dict[int, list[int]]",
}  # fmt: skip
LITERALS = {
    "int": ["0", "1", "2", "3", "-1", "7", "-5", "4611686018427387904"], "bool": ["True", "False"], "float": ["0.5", "2.0", "-1.25", "0.1"],
    "str": ['"a"', '"b"', '""', '"é c"', '"12"'], "ints": ["[1, 2, 3]", "[4]", "[0] * 9"], "table": ['{"b": 1, "a": 2}', '{"": 3}'],
    "maybe": ["(1 if False else None)", "(4 if True else None)"], "line": ["Line(2)"], "lines": ['[Line(1, "a"), Line(3)]'], "pair": ['(1, "p")'],
    "kind": ["Kind.LOW", "Kind.HIGH"], "set": ["{1, 2}"], "groups": ["{0: [1], 2: [3, 4]}"],
}  # fmt: skip
# In a template, <int> is an expression of that type, and <x:int> one in which the int x is in scope.
EXPRESSIONS = {
    "int": """<int> + <int>; <int> - <int>; <int> * <int>; <int> // <int>; <int> % <int>; -<int>; abs(<int>); len(<ints>); len(<str>); len(<table>);
        len(<set>); <ints>[<small>]; <table>[<str>]; <table>.get(<str>, <int>); <maybe> or <int>; <maybe> + 1; <line>.count; <pair>[0]; <kind>.value;
        sum(<ints>); min(<int>, <int>); max(<ints>); max(<ints>, key=lambda x: <x:int>, default=<int>); int(<float>); round(<float>); int(<str>);
        <ints>.pop(); <ints>.pop(0); <table>.pop(<str>, <int>); <table>.setdefault(<str>, <int>); <ints>.count(<int>); <str>.find(<str>); <int> & <int>;
        <int> >> <small>; <int> ** 2; sum(<x:int> for x in <ints> if <x:bool>); next((x for x in <ints> if <x:bool>), <int>); <int> + <bool>""",
    "bool": """<int> < <int>; <int> == <int>; <small> <= <int> < <int>; <float> >= <int>; <str> < <str>; not <bool>; <bool> and <bool>; <bool> or <bool>;
        <int> in <ints>; <str> not in <table>; <int> in <set>; <maybe> is None; <maybe> == <int>; <line> == <line>; <ints> == <ints>; <pair> < <pair>;
        <kind> is <kind>; bool(<ints>); any(<x:bool> for x in <ints>); all(<x:bool> for x in <ints>); <str>.startswith(<str>); exists(<entity>)""",
    "float": """<float> + <float>; <float> * <int>; <int> / <int>; <float> - <int>; <float> // <float>; <float> % <float>; round(<float>, 2); abs(<float>)""",
    "str": """<str> + <str>; str(<int>); f"{<int>}:{<str>}"; f"{<float>:.2f}"; f"{<int>:>4}|{<maybe>}"; str(<ints>); repr(<table>); str(<line>);
        str(<float>); <str>.upper(); <str>[<small>:]; <str>[<small>]; "-".join(<table>); <kind>.name; <line>.name; <pair>[1]; <str> or <str>""",
    "ints": """[<int>, <int>]; <ints> + <ints>; <ints>[<small>:<small>]; <ints>[::-1]; [<x:int> for x in <ints> if <x:bool>]; sorted(<ints>); sorted(<set>);
        sorted(<ints>, key=lambda x: <x:int>, reverse=<bool>); list(<table>.values()); list(range(<small>, <small>)); <groups>[<small>];
        <groups>.setdefault(<small>, []); [x + y for x, y in zip(<ints>, <ints>)]; [y.count for y in <lines>]""",
    "table": """{<str>: <int>, <str>: <int>}; {str(x): <x:int> for x in <ints>}; <table> | <table>; dict(<table>)""",
    "maybe": """<table>.get(<str>); <int> if <bool> else None""",
    "line": """Line(<int>, <str>); Line(name=<str>, count=<int>); replace(<line>, count=<int>); <lines>[<small>]; max(<lines>, key=lambda y: y.count)""",
    "lines": """[<line>, <line>]; [Line(x) for x in <ints>]; sorted(<lines>, key=lambda y: (y.name, y.count)); <lines>[1:]""",
    "pair": """<int>, <str>""",
    "kind": """Kind(<int>)""",
    "set": """set(<ints>); <set> | <set>; <set> - <set>; <set> & <set>""",
    "groups": """{<small>: <ints>}""",
}
STATEMENTS = """<ints>.append(<int>); <ints>.append(<int>); <ints>[<small>] = <int>; <ints>[<small>] += <int>; <table>[<str>] = <int>; <table>[<str>] += <int>;
    del <table>[<str>]; del <ints>[<small>]; <ints>.extend(<ints>); <ints>.insert(<small>, <int>); <ints>.sort(); <ints>.remove(<int>); <ints>.clear();
    <line>.count += <int>; <line>.name = <str>; <lines>.append(<line>); <set>.add(<int>); <set>.discard(<int>); <table>.update(<table>);
    <groups>.setdefault(<small>, []).append(<int>); assert <bool>, <str>"""
CAUGHT = [
    "Refused",
    "ValueError",
    "(KeyError, IndexError)",
    "ArithmeticError",
    "NotFound",
    "AlreadyExists",
    "Exception",
]
MUTABLE = ("ints", "table", "line", "lines", "set", "groups")


def choices(text):
    return [template.strip() for template in text.split(";")]


class Generator:
    def __init__(self, rnd):
        self.rnd = rnd
        self.types = ["int", "int", "ints", *rnd.sample(sorted(HINTS), 3)]
        self.entities = {
            name: {f"f{i}": rnd.choice(self.types) for i in range(rnd.randint(2, 3))}
            for name in "ABC"[: rnd.randint(2, 3)]
        }
        self.methods = []  # the entity, the name, the parameters and the result of each
        self.shares = rnd.random() < 0.15  # whether mutable values pass between entities as they are
        self.lines, self.scope, self.own, self.count = [], {}, "", 0

    def fill(self, template, depth):
        def part(found):
            name, _, t = found[1].rpartition(":")
            outer, self.scope = self.scope, self.scope | ({name: "int"} if name else {})
            text = self.expression(t, depth - 1)
            self.scope = outer
            return text

        return re.sub(r"<([a-z:]+)>", part, template)

    def entity(self, name=None):
        name = name or self.rnd.choice(sorted(self.entities))
        return self.rnd.choice(
            [v for v, t in self.scope.items() if t == name] + [f'get({name}, "{self.rnd.choice("abc")}")']
        )

    def copied(self, t, text):
        copies = {
            "ints": "list({})",
            "table": "dict({})",
            "set": "set({})",
            "line": "replace({})",
            "lines": "[replace(y) for y in {}]",
        }
        copies["groups"] = "{{x: list(y) for x, y in {}.items()}}"
        return copies[t].format(text) if t in MUTABLE and not self.shares else text

    def call(self, method, depth):
        entity, name, params, _ = method
        receiver = "self" if entity == self.own and self.rnd.random() < 0.4 else self.entity(entity)
        args = [self.entity(t) if t in self.entities else self.copied(t, self.expression(t, depth - 1)) for t in params]
        return f"{receiver}.{name}({', '.join(args)})"

    def expression(self, t, depth):
        rnd = self.rnd
        if t == "small":
            return rnd.choice(["0", "0", "0", "-1", "-1", "1", "2"])
        if t == "entity":
            return self.entity()
        roll, methods = rnd.random(), [method for method in self.methods if method[3] == t]
        remote = [
            (entity, name) for entity, fields in self.entities.items() for name, other in fields.items() if other == t
        ]
        if depth > 0 and roll < 0.15 and methods:
            return self.call(rnd.choice(methods), depth)
        if depth > 0 and 0.15 <= roll < 0.22 and remote:
            entity, name = rnd.choice(remote)
            return self.copied(t, f"{self.entity(entity)}.{name}")
        if depth > 0 and 0.22 <= roll < 0.27:
            return self.fill(f"(<{t}> if <bool> else <{t}>)", depth)
        if depth > 0 and 0.27 <= roll < 0.7:
            return "(" + self.fill(rnd.choice(choices(EXPRESSIONS[t])), depth) + ")"
        variables = [v for v, other in self.scope.items() if other == t]
        return rnd.choice(variables) if variables and rnd.random() < 0.85 else "(" + rnd.choice(LITERALS[t]) + ")"

    def emit(self, indent, text):
        self.lines.append("    " * indent + text)

    def block(self, indent, depth, result, in_loop):
        outer = self.scope
        for _ in range(self.rnd.randint(1, 3 if depth > 1 else 2)):
            self.statement(indent, depth, result, in_loop)
        self.scope = outer

    def leave(self, indent, result, in_loop):
        ways = ["return " + self.copied(result, self.expression(result, 1)), self.fill("raise Refused(<int>)", 1)]
        self.emit(indent, self.fill("if <bool>:", 2))
        self.emit(indent + 1, self.rnd.choice(ways + ["break", "continue"] * in_loop))

    def statement(self, indent, depth, result, in_loop):
        rnd, roll = self.rnd, self.rnd.random() * (1 if depth > 0 else 0.72)
        variables = [(v, t) for v, t in self.scope.items() if t in HINTS]
        self.count += 1
        new = f"v{self.count}"
        if roll < 0.12:
            t = rnd.choice(self.types)
            self.emit(indent, f"{new} = {self.expression(t, 2)}")
            self.scope = self.scope | {new: t}
        elif roll < 0.32 and variables:
            v, t = rnd.choice(variables)
            self.emit(
                indent,
                f"{v} {'+=' if t in ('int', 'ints', 'str', 'float') and rnd.random() < 0.5 else '='} {self.expression(t, 2)}",
            )
        elif roll < 0.5:
            usable = [s for s in choices(STATEMENTS) if re.search("<([a-z]+)>", s)[1] in ("bool", *self.scope.values())]
            self.emit(indent, self.fill(rnd.choice(usable), 2))
        elif roll < 0.58 and self.methods:
            self.emit(indent, self.call(rnd.choice(self.methods), 2))
        elif roll < 0.63:
            entity = rnd.choice(sorted(self.entities))
            name, t = rnd.choice(sorted(self.entities[entity].items()))
            self.emit(
                indent,
                f"{self.entity(entity)}.{name} {'+=' if t == 'int' else '='} {self.copied(t, self.expression(t, 1))}",
            )
        elif roll < 0.66:
            entity = rnd.choice(sorted(self.entities))
            creation = f'{entity}("{rnd.choice("abc")}", {self.expression("int", 1)})'
            self.emit(indent, creation if self.own or rnd.random() < 0.7 else f"delete({self.entity(entity)})")
        elif roll < 0.72:
            self.leave(indent, result, in_loop)
        else:
            self.compound(indent, depth, result, in_loop, new)

    def compound(self, indent, depth, result, in_loop, new):
        rnd, outer = self.rnd, self.scope

        def part(head, loop=in_loop, **variables):
            self.emit(indent, head)
            self.scope = outer | variables
            self.block(indent + 1, depth - 1, result, loop)
            self.scope = outer

        match rnd.choice(["if", "for", "items", "while", "try", "try", "unsure"]):
            case "if":
                part(self.fill("if <bool>:", 3))
                if rnd.random() < 0.5:
                    part("else:")
            case "for":
                part(
                    self.fill(f"for {new} in " + rnd.choice(["<ints>:", "range(<small>, 3):", "reversed(<ints>):"]), 2),
                    True,
                    **{new: "int"},
                )
                if rnd.random() < 0.2:
                    part("else:")
            case "items":
                head = self.fill(f"for {new}, ({new}k, {new}v) in enumerate(list(<table>.items())):", 2)
                part(head, True, **{new: "int", new + "k": "str", new + "v": "int"})
            case "while":
                self.emit(indent, f"{new} = 0")
                part(self.fill(f"while ({new} := {new} + 1) < 4 and <bool>:", 2), True)
            case "unsure":
                self.emit(indent, self.fill("if <bool>:", 2))
                self.emit(indent + 1, self.fill(f"{new} = <int>", 2))
                self.scope = outer | {new: "int"}
            case _:
                part("try:")
                caught = rnd.sample(CAUGHT, rnd.randint(0, 2))
                for name in caught:
                    part(f"except {name} as {new}e:")
                    if rnd.random() < 0.3:
                        amount = f"{new}e.amount + 1" if name == "Refused" else f"len(type({new}e).__name__)"
                        self.emit(indent + 1, rnd.choice(["raise", f"raise Refused({amount}) from {new}e"]))
                if caught and rnd.random() < 0.2:
                    part("else:")
                if not caught or rnd.random() < 0.3:
                    part("finally:")

    def function(self, entity, name):
        rnd, indent = self.rnd, 1 if entity else 0
        params, result = (
            [rnd.choice([*self.types, *self.entities]) for _ in range(rnd.randint(0, 2))],
            rnd.choice(self.types),
        )
        self.own, self.scope = entity, {f"p{i}": t for i, t in enumerate(params)}
        declared = ["self"] * indent + [f"{v}: {HINTS.get(t, t)}" for v, t in self.scope.items()]
        self.scope |= {f"self.{field}": t for field, t in self.entities.get(entity, {}).items()}
        self.emit(0, "")
        self.emit(indent, f"def {name}({', '.join(declared)}){f' -> {HINTS[result]}' if rnd.random() < 0.7 else ''}:")
        for _ in range(rnd.randint(1, 3)):
            self.statement(indent + 1, 2, result, False)
        self.emit(indent + 1, "return " + self.copied(result, self.expression(result, 2)))
        if entity:
            self.methods.append((entity, name, params, result))

    def program(self):
        for entity, fields in self.entities.items():
            self.lines += [
                "",
                "",
                "@entity",
                f"class {entity}:",
                "    def __init__(self, key: str, n: int):",
                "        self.key = key",
            ]
            for name, t in fields.items():
                self.emit(2, f"self.{name}: {HINTS[t]} = " + ("n" if t == "int" else self.rnd.choice(LITERALS[t])))
            self.lines += ["", "    def __key__(self) -> str:", "        return self.key"]
            for i in range(self.rnd.randint(1, 2)):
                self.function(entity, f"m{i}")
        self.function("", "run")
        return HEAD + "\n".join(self.lines) + "\n"


def program(rnd):
    """Returns the text of a program."""
    return Generator(rnd).program()
