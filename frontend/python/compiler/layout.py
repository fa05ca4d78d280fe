"""Maps Python's types to those of the IR. docs/internals/python.md has a table."""

from collections.abc import Iterable, Sequence

from .classes import Class
from .constants import field_values
from .errors import CLASS, Refusal, Unknown
from .types import Type, check_key

BASIC = {"bool": "bool", "int": "int", "float": "f64", "str": "string", "exception": "ptr py.exception"}
# The declared types that stand for values of the library, with their underlying types.
DECLARED = {
    "date": "int",
    "datetime": "int",
    "timedelta": "int",
    "uuid": "string",
    "timezone": "bool",
    "class": "string",
}
GO_KEYWORDS = {"case", "chan", "const", "default", "defer", "fallthrough", "func", "go", "goto", "interface"}
GO_KEYWORDS |= {"map", "package", "range", "select", "struct", "switch", "type", "var", "_"}


def field_name(cls: Class, name: str) -> str:
    """Returns the name of a field in the IR, which must be an identifier of Go."""
    if cls.kind == "exception":  # all exceptions share one struct
        name = f"{cls.name}_{name}"
    name = "".join(c if c.isalpha() or c.isdecimal() or c == "_" else f"_{ord(c):x}" for c in name)
    return name + "__" if name in GO_KEYWORDS else name


def _check_names(fields: Sequence[Iterable[str]], cls: Class) -> None:
    """Refuses a class if two fields, such as type and type__, have got the same name in the IR."""
    names = [name for field in fields for name in field]
    for name in names:
        if names.count(name) > 1:
            raise Refusal(CLASS, f'two fields would be stored as "{name}"', "rename one of them").place(*cls.position)


class Layout:
    """Spells types, and collects the declarations that they need."""

    def __init__(self) -> None:
        self.types: dict[str, dict[str, object]] = {}
        self.constants: dict[str, object] = {}

    def spell(self, t: Type) -> str:
        """Returns the text of a type in the IR."""
        parts = [self.spell(part) for part in t.parts]
        if t.kind in ("dict", "set"):
            check_key(t.parts[0])
        match t.kind:
            case "unknown":
                raise Unknown("the elements")
            case "raw":
                return t.name
            case "none":
                return self._declare("py.none", {"is": "ptr bool"})
            case "optional":
                return self._declare(f"py.optional[{parts[0]}]", {"is": "ptr " + parts[0]})
            case "pointer":
                return "ptr " + parts[0]
            case "state":
                self.declare_class(t.of)
                return t.of.name
            case "array":
                return "list " + parts[0]
            case "list":
                return "ptr list " + parts[0]
            case "set":
                return f"map {parts[0]} {self._declare('py.member', {'is': 'bool', 'form': 'member'})}"
            case "dict":
                return f"map {parts[0]} {self.spell(Type('entry', t.parts[1:]))}"
            case "entry":  # each stored entry has the names of its fields, so they are short
                return self._declare(
                    f"py.entry[{parts[0]}]", {"struct": [{"p": "int"}, {"l": "int"}, {"v": parts[0]}], "form": "entry"}
                )
            case "tuple":
                fields = [{f"v{i}": part} for i, part in enumerate(parts)]
                return self._declare(f"py.tuple[{','.join(parts)}]", {"struct": fields, "form": "tuple"})
            case "entity" | "object" | "draft" | "enum":
                self.declare_class(t.of)
                return {"entity": "ref ", "enum": ""}.get(t.kind, "ptr ") + t.of.name
        return BASIC.get(t.kind) or self._declare("py." + t.kind, {"is": DECLARED[t.kind]})

    def _declare(self, name: str, definition: dict[str, object]) -> str:
        self.types.setdefault(name, definition)
        return name

    def declare_class(self, cls: Class) -> None:
        """Declares the struct of an entity or object, or the type of an enumeration."""
        if cls.name in self.types:
            return
        definition = self.types[cls.name] = {}
        if cls.kind == "enum":
            members = cls.canonical_members()
            definition["is"] = "int" if isinstance(next(iter(members)), int) else "string"
            self.constants |= {
                f"{cls.name}.{name}": {"of": cls.name, "value": str(value)} for value, name in members.items()
            }
            return
        fields = [{field_name(cls, name): self._field(cls, name)} for name in cls.fields]
        _check_names(fields, cls)
        definition |= {"struct": fields} if fields else {"empty": "struct"}
        definition["drop"] = [field_name(cls, name) for name in cls.drop]

    def _field(self, cls: Class, name: str) -> dict[str, object]:
        described: dict[str, object] = {"type": self.spell(cls.fields[name].type), **field_values(cls, name)}
        if field_name(cls, name) != name:
            described["tag"] = f'json:"{name}"'
        if name in cls.was:
            described["was"] = field_name(cls, cls.was[name])
        return described

    def declare_exceptions(self, classes: list[Class]) -> None:
        """Declares the struct of all exceptions, and the struct in which a raise statement wraps one."""
        fields: list[dict[str, str]] = [{"kind": "string"}, {"lineage": "string"}, {"message": "string"}]
        for cls in classes:
            fields += [
                {field_name(cls, name): self.spell(slot.type)}
                for name, slot in cls.fields.items()
                if cls.owner_of(name) is cls and slot.type.known
            ]
            _check_names(fields, cls)
        self.types["py.exception"] = {
            "struct": fields,
            "methods": {"Error": {"func": "py.exception.Error", "pointer": True}},
        }
        self.types["py.raised"] = {
            "struct": [{"e": BASIC["exception"]}],
            "form": "failure",
            "methods": {"Error": "py.raised.Error"},
        }
