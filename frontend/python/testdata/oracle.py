"""Compiles programs, and runs them under CPython for the answers that the compiled ones must give.

usage: oracle.py SEED [--compile] FILE...      or      oracle.py SEED --random FOLDER FIRST COUNT

It writes a line of JSON for each program. Each constructor, method and function is called with
sample values for the hints of its parameters, in a random order. The only changes to CPython are
those of the subset: integers have 64 bits, and an exception rolls its request back.
"""

import ast
import contextlib
import dataclasses
import enum
import inspect
import io
import json
import math
import operator
import random
import sys
import types
import typing
import uuid
from datetime import UTC, date, datetime, timedelta
from pathlib import Path

sys.path[:0] = [str(Path(__file__).parent.parent), str(Path(__file__).parent)]

import generate

import sfc
from compiler.main import compile_file

SAMPLES = {
    bool: [False, True],
    int: [0, 1, -1, 2, 3, -2, 5, -7, 10, 12, 63, 100, -1234567, 2**31, 2**53 + 1, 2**62 + 12345, 2**63 - 1, -(2**63)],
    float: [
        0.0,
        -0.0,
        1.0,
        -1.0,
        0.5,
        -2.5,
        0.1,
        2.675,
        3.0,
        1e-5,
        15.0,
        1234567.891,
        1e16,
        2.0**53,
        2.0**63,
        -1e300,
        math.inf,
    ],
    str: [
        "",
        "a",
        "b",
        "ab",
        " a b  c ",
        "Hello, World",
        "a,b,,c",
        "x\ny\r\n",
        "it's",
        "é€😀",
        "Straße ΟΔΟΣ",
        "42",
        "-1_0",
        " +2.5e3",
        "0x1F",
    ],
    date: [date.min, date(2024, 2, 29), date(2027, 1, 9), date(1999, 12, 31), date.max],
    datetime: [
        datetime(2024, 2, 29),
        datetime(1969, 12, 31, 23, 59, 59, 5),
        datetime(2027, 1, 9, 12, 5, tzinfo=UTC),
        datetime.max,
    ],
    timedelta: [
        timedelta(),
        timedelta(1),
        timedelta(-3, 70, 1),
        timedelta(hours=36),
        timedelta(microseconds=-1),
        timedelta(400),
    ],
    uuid.UUID: [uuid.UUID(int=5), uuid.UUID("c9bf9e57-1685-4c89-bafb-ff5af830be8a")],
}
KEYS = {str: ["a", "b", "c"], int: [0, 1, 2]}


class TooLong(BaseException):
    """A request takes too much time or memory for a test, and is left out."""


class Checks(ast.NodeTransformer):
    """Passes each computed value through check, and each raised exception through mark."""

    def wrapped(self, function, node):
        return ast.copy_location(ast.Call(ast.Name(function), [node]), node)

    def visit_BinOp(self, node):
        self.generic_visit(node)
        if isinstance(node.op, ast.Pow | ast.LShift | ast.Mult):
            node = ast.copy_location(
                ast.Call(ast.Name("_grow"), [ast.Constant(type(node.op).__name__), node.left, node.right]), node
            )
        return self.wrapped("_check", node)

    def visit_Call(self, node):
        self.generic_visit(node)
        if isinstance(node, ast.Call) and getattr(node.func, "attr", "") == "extend":  # xs.extend(xs) doubles xs
            node.args = [self.wrapped("_check", arg) for arg in node.args]
        return self.wrapped("_check", node)

    visit_UnaryOp = visit_JoinedStr = visit_Call

    def visit_FormattedValue(self, node):
        node.value = self.visit(node.value)
        return node

    def visit_AugAssign(self, node):
        self.generic_visit(node)
        op = "i" + type(node.op).__name__.lower().removeprefix("bit")
        before, target = [], node.target
        for field in ("value", "slice"):  # the parts of the target are evaluated once
            if hasattr(target, field) and getattr(getattr(target, field), "id", "") != "self":
                before.append(ast.Assign([ast.Name(f"_{field}", ast.Store())], getattr(target, field)))
                setattr(target, field, ast.Name(f"_{field}"))
        old = type(target)(**{field: getattr(target, field) for field in target._fields} | {"ctx": ast.Load()})
        function = ast.Attribute(ast.Name("_operator"), {"imult": "imul", "idiv": "itruediv"}.get(op, op))
        new = ast.Assign([target], ast.Call(ast.Name("_check"), [ast.Call(function, [old, node.value])]))
        return [ast.copy_location(statement, node) for statement in [*before, new]]

    def visit_Raise(self, node):
        self.generic_visit(node)
        node.exc = node.exc and self.wrapped("_mark", node.exc)
        return node

    def visit_For(self, node):
        self.generic_visit(node)
        node.body.insert(0, ast.Expr(ast.Call(ast.Name("_check"), [ast.Constant(0)])))
        return node

    visit_While = visit_For

    def visit_arg(self, node):
        return node

    def visit_AnnAssign(self, node):
        node.value = node.value and self.visit(node.value)
        return node

    def visit_FunctionDef(self, node):
        hint, node.returns = node.returns, None
        self.generic_visit(node).returns = hint
        return node


fuel = 0


def check(x):
    global fuel
    fuel -= 1
    if fuel < 0 or isinstance(x, str | list) and len(x) > 20_000:
        raise TooLong
    for item in x if isinstance(x, tuple) else [x]:
        if isinstance(item, int) and not -(2**63) <= item < 2**63:
            raise OverflowError("the result needs more than 64 bits")
    return x


def grow(op, a, b):
    if op == "Mult":
        if (
            isinstance(a, str | list) != isinstance(b, str | list)
            and max(abs(n) for n in (a, b) if isinstance(n, int)) > 1000
        ):
            raise TooLong
        return a * b
    if isinstance(a, int) and isinstance(b, int) and b > 200:
        b = 200 + b % 2
    return a**b if op == "Pow" else a << b


def mark(e):
    e = e() if isinstance(e, type) else e
    e.is_raised = True
    return e


def checked_sum(items, start=0):
    items = list(items)
    if all(isinstance(n, int) for n in [start, *items]):
        for n in items:
            start = check(start + n)
        return start
    return sum(items, start)


def load(path):
    module = sys.modules[path.stem] = types.ModuleType(path.stem)
    vars(module).update(_check=check, _grow=grow, _mark=mark, _operator=operator, sum=checked_sum)
    tree = ast.fix_missing_locations(Checks().visit(ast.parse(path.read_bytes())))
    exec(compile(tree, str(path), "exec"), vars(module))  # noqa: S102
    return module


def is_entity(cls):
    return hasattr(cls, "__key__")


def sample(rnd, hint):
    hint = getattr(hint, "__value__", hint)
    origin, args = typing.get_origin(hint), typing.get_args(hint)
    if origin is typing.Union:
        return None if rnd.random() < 0.3 else sample(rnd, args[0])
    if origin is tuple:
        return tuple(sample(rnd, arg) for arg in args)
    if origin in (list, set):
        return origin(sample(rnd, args[0]) for _ in range(rnd.choice([0, 1, 2, 3, 6])))
    if origin is dict:
        return {sample(rnd, args[0]): sample(rnd, args[1]) for _ in range(rnd.choice([0, 1, 2, 5]))}
    if is_entity(hint):
        return sfc.get(hint, rnd.choice(KEYS[typing.get_type_hints(hint.__key__).get("return", str)]))
    if dataclasses.is_dataclass(hint):
        made = object.__new__(hint)
        for name, field in typing.get_type_hints(hint).items():
            object.__setattr__(made, name, sample(rnd, field))
        return made
    if issubclass(hint, enum.Enum):
        return rnd.choice(list(hint))
    return rnd.choice(SAMPLES[hint][: rnd.choice([5, 9, None])])


def build(x):
    """Calls `__post_init__` for the dataclasses of an argument, which sample has left out."""
    is_data = dataclasses.is_dataclass(x) and not is_entity(x)
    parts = x.values() if isinstance(x, dict) else x if isinstance(x, list | tuple) else []
    for part in [getattr(x, field.name) for field in dataclasses.fields(x)] if is_data else parts:
        build(part)
    if is_data and hasattr(x, "__post_init__"):
        x.__post_init__()


def shown(x):
    """Returns the JSON form of a value."""
    if is_entity(type(x)):
        return sfc._keys[id(x)]
    match x:
        case enum.Enum():
            return x.value
        case float() if not math.isfinite(x):
            return {"inf": "+Inf", "-inf": "-Inf", "nan": "NaN"}[repr(x)]
        case None | bool() | int() | float() | str():
            return x
        case list() | tuple():
            return [shown(item) for item in x]
        case set():
            return sorted(
                map(shown, x),
                key=lambda item: item if type(item) in (int, str) else json.dumps(item, ensure_ascii=False),
            )
        case dict() if any(isinstance(key, bool | tuple) for key in x):
            return [[shown(key), shown(value)] for key, value in x.items()]
        case dict():
            return {str(shown(key)): shown(value) for key, value in x.items()}
        case date():
            return x.isoformat()
        case timedelta():
            return x // timedelta(microseconds=1)
        case uuid.UUID():
            return str(x)
    return shown({name: getattr(x, name) for name in getattr(x, "__slots__", None) or vars(x)})


def request(rnd, name, cls, function):
    """Runs a request with sample arguments, and returns it with its answer."""
    global fuel
    fuel = 20_000
    hints = typing.get_type_hints(function.__init__ if isinstance(function, type) else function)
    names = list(inspect.signature(function.__init__ if isinstance(function, type) else function).parameters)
    names = names[1:] if cls or isinstance(function, type) else names
    args = {name: sample(rnd, hints[name]) for name in names}
    if isinstance(function, type):
        args[names[0]] = rnd.choice(KEYS[hints[names[0]]])
    receiver = cls and sample(rnd, cls)
    out = {"function": name, "key": str(shown(receiver)) if cls else "", "args": [shown(arg) for arg in args.values()]}
    try:
        with sfc.transaction(), contextlib.redirect_stdout(io.StringIO()):
            if cls and not sfc.exists(receiver):
                raise sfc.NotFound(f"{sfc._name(receiver)} does not exist")
            build(list(args.values()))
            out["result"] = shown(function(*[receiver] * bool(cls), **args))
    except (sfc.NotFound, sfc.AlreadyExists, sfc.InvalidArgument) as e:
        out["error"] = {"code": type(e).__name__, "message": str(e)}
    except Exception as e:  # noqa: BLE001
        is_raised = hasattr(e, "is_raised") or isinstance(e, AssertionError)
        out["error"] = {
            "code": "Application" if is_raised else "Panic",
            "message": type(e).__name__ + (f": {e}" if str(e) else ""),
        }
    return out


def answers(rnd, path, ir):
    global fuel
    fuel = 20_000
    sfc._objects.clear(), sfc._keys.clear(), sfc._missing.clear()
    module = load(path)
    known = []
    for name, declared in ir["funcs"].items():
        if declared.get("exported"):
            cls = getattr(module, declared["entity"]) if "entity" in declared else None
            owner, _, member = name.rpartition("." if cls else "_")
            function = getattr(module, declared.get("creates", name), None) or getattr(getattr(module, owner), member)
            known.append((name, cls, getattr(function, "fget", function), len(declared["params"])))
    times = getattr(module, "TIMES", 40)
    order = [(name, cls, f) for name, cls, f, params in known for _ in range(times if params or ir["entities"] else 1)]
    rnd.shuffle(order)
    calls = []
    for name, cls, function in [(name, cls, f) for name, cls, f, _ in known if isinstance(f, type)] * 7 + order:
        with contextlib.suppress(TooLong):
            calls.append(request(rnd, name, cls, function))
    states = {}
    for (cls, key), x in sfc._objects.items():
        if sfc.exists(x):
            states.setdefault(cls.__name__, {})[str(key)] = shown(sfc._fields(x))
    return {"calls": calls, "states": states}


def main(seed, *args):
    sys.setrecursionlimit(20_000)
    paths = [Path(arg) for arg in args if arg != "--compile"]
    if args[0] == "--random":
        paths = [Path(args[1], f"random{n}.py") for n in range(int(args[2]), int(args[2]) + int(args[3]))]
        for path in paths:
            path.write_text(generate.program(random.Random(f"{seed} {path.stem}")), encoding="utf-8")
    for path in paths:
        text, refusals = compile_file(path)
        out = {"file": str(path), "ir": text, "refusals": [refusal.as_json() for refusal in refusals]}
        if text and args[0] != "--compile":
            out |= answers(random.Random(f"{seed} {path.stem}"), path, json.loads(text))
        print(json.dumps(out))


main(*sys.argv[1:])
