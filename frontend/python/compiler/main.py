"""Writes the IR of a program to stdout, and the diagnostics to stderr, both as JSON."""

import ast
import json
import re
import sys
from pathlib import Path

from . import calls
from .builder import Deferred
from .errors import CONSTRUCT, Refusal, Unknown
from .layout import Layout
from .modules import Constant, Loader
from .program import Program, Translated
from .types import NONE, Type

MAX_REFUSALS = 20


def main(file: str) -> int:
    """Compiles the program whose main module is in a file, and returns the exit code."""
    sys.setrecursionlimit(50_000)
    text, refusals = compile_file(Path(file))
    sys.stdout.write(text)
    json.dump([refusal.as_json() for refusal in refusals], sys.stderr)
    return 0 if text else 1


def compile_file(path: Path) -> tuple[str, list[Refusal]]:
    """Returns the IR of a program, or "" if it is refused, and the diagnostics."""
    try:
        loader = Loader(path.parent)
        main_module = loader.load_main(path)
        if loader.refusals:
            return "", _worth_showing(loader.refusals)
        program = Program(loader, main_module)
        program.run()
        refusals = _worth_showing(program.refusals)
        return ("" if any(not refusal.is_warning for refusal in refusals) else _text(program)), refusals
    except RecursionError:
        refusal = Refusal(CONSTRUCT, "the program is nested too deeply", "split long expressions and chains of calls")
    except Refusal as raised:
        refusal = raised
    refusal.position = refusal.position or {"file": str(path)}
    return "", [refusal]


def _worth_showing(refusals: list[Refusal]) -> list[Refusal]:
    """Leaves out repetitions, and the unknown types that other refusals may have caused."""
    causes = [refusal for refusal in refusals if not isinstance(refusal, Unknown)]
    if all(refusal.is_warning for refusal in causes):
        causes += [refusal for refusal in refusals if isinstance(refusal, Unknown)][:1]
    distinct = {(str(refusal.position), str(refusal)): refusal for refusal in causes}
    return sorted(distinct.values(), key=lambda refusal: refusal.is_warning)[:MAX_REFUSALS]


def _identity(program: Program) -> tuple[str, str]:
    """Returns the id and the name of a program."""
    stem = program.main.path.stem
    name = re.sub(r"[^A-Za-z0-9_]|^(?=[0-9_])", "x", stem.replace("-", "_"))
    declared = program.main.symbols.get("__sfc_id__")
    match declared:
        case None:
            return "python/" + stem, name
        case Constant(node=ast.Constant(str(chosen))) if chosen and chosen.isprintable():
            return chosen, name
    refusal = Refusal(CONSTRUCT, "__sfc_id__ is not a printable text in quotes", 'write `__sfc_id__ = "python/shop"`')
    raise refusal.place(declared.module.file, declared.node) if isinstance(declared, Constant) else refusal


def _function(made: Translated) -> dict[str, object]:
    keys = made.keys | ({"entity": made.entity.name, "self": calls.SELF} if made.entity else {})
    params = [{name: described} for name, described in made.params.items()]
    return (
        keys
        | {"params": params, "results": [slot.type for slot in made.results if slot.type is not NONE]}
        | made.builder.finish()
    )


def _text(program: Program) -> str:
    layout = Layout()

    def plain(part: object) -> object:
        """Spells the types in a part of the IR, and gives the requests their names."""
        match part:
            case Type():
                return layout.spell(part)
            case Deferred():
                return plain(part.expr)
            case list():
                return list(map(plain, part))
            case dict():
                return {
                    key: names.get(x, x) if key in ("call", "invoke") and isinstance(x, str) else plain(x)
                    for key, x in part.items()
                }
        return part

    names = program.public_names
    functions = {names.get(made.name, made.name): made for made in program.functions.values()}
    if not any(made.keys.get("exported") for made in functions.values()):
        raise Refusal(
            "SF0004", "the program has nothing that clients can call", "write @entity above a class, or add a function"
        )
    entities = [cls for cls in program.classes if cls.kind == "entity"]
    for cls in entities:
        layout.declare_class(cls)
    layout.declare_exceptions([cls for cls in program.classes if cls.kind == "exception"])
    funcs = {name: plain(_function(made)) for name, made in functions.items()}
    variables = {name: layout.spell(constant.slot.type) for constant, name in program.initialized.items()}
    for kind in program.marshaled:
        layout.spell(Type(kind))
        methods = {
            "MarshalText": f"py.{kind}.MarshalText",
            "UnmarshalText": {"func": f"py.{kind}.UnmarshalText", "pointer": True},
        }
        layout.types["py." + kind]["methods"] = methods
    identity, name = _identity(program)
    keys = {
        cls.name: {"key": program.translate(program.instance_of(cls.methods["__key__"], [cls.type])).name}
        for cls in entities
    }
    head = {
        "ir": "sfc/v1",
        "id": identity,
        "name": name,
        "version": 1,
        "language": "python",
        "shares": True,
        "strict": True,
    }
    declarations = {
        "types": dict(sorted(layout.types.items())),
        "constants": layout.constants,
        "entities": keys,
        "vars": variables,
    }
    return json.dumps(head | declarations | {"init": "py.init", "externs": program.externs, "funcs": funcs})
