"""The reasons for which a program is refused."""

import ast
from collections.abc import Iterator
from contextlib import contextmanager

UNREADABLE = "SF1701"
CONSTRUCT = "SF1702"
IMPORT = "SF1703"
TYPE = "SF1704"
CLASS = "SF1705"
NOT_EXPORTED = "SF1706"


class Refusal(Exception):
    """A diagnostic. It gets its position from the innermost node that it passes on its way up."""

    def __init__(self, code: str, message: str, advice: str) -> None:
        super().__init__(message)
        self.code = code
        self.advice = advice
        self.is_warning = code == NOT_EXPORTED
        self.position: dict[str, object] = {}

    def place(self, file: str, node: ast.AST) -> Refusal:
        """Gives the diagnostic the position of a node, unless it has a position."""
        line = getattr(node, "lineno", 0)
        if line and not self.position:
            self.position = {"file": file, "line": line, "col": getattr(node, "col_offset", 0) + 1}
        return self

    def as_json(self) -> dict[str, object]:
        """Returns the diagnostic in the form of `sfc vet --format=json`."""
        return {
            "code": self.code,
            "warning": self.is_warning,
            "pos": self.position,
            "message": str(self),
            "help": [self.advice],
        }


class Unknown(Refusal):
    """A type that is not known yet. It may be the consequence of another refusal."""

    def __init__(self, what: str, advice: str = "add a type hint, as in `names: list[str] = []`") -> None:
        super().__init__(TYPE, f"the type of {what} is not known", advice)


class Undefined(Refusal):
    """A name that stands for nothing. Its declaration may have been refused."""


def unsupported(what: str, advice: str) -> Refusal:
    """Returns the refusal of a construct."""
    return Refusal(CONSTRUCT, f"{what} is not in the paper's Python subset", advice)


@contextmanager
def at(file: str, node: ast.AST) -> Iterator[None]:
    """Gives the refusals in a block the position of a node."""
    try:
        yield
    except Refusal as refusal:
        raise refusal.place(file, node) from None
