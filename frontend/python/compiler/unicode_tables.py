"""Makes the tables of Unicode that a program needs, from the Python that runs the compiler."""

import sys
from collections.abc import Callable
from functools import cache

SIGMA = "\u03a3"


def _is_cased(c: str) -> bool:
    return c.islower() or c.isupper() or c.istitle()


def _is_ignorable(c: str) -> bool:
    """Reports whether lower() looks past a character when it decides whether a sigma ends a word."""
    return ("A" + c + SIGMA).lower()[-1] != "\u03c3" and ("A" + SIGMA + c).lower()[1] != "\u03c3"


PROPERTIES: dict[str, Callable[[str], bool]] = {"cased": _is_cased, "ignorable": _is_ignorable}


@cache
def table(name: str) -> str:
    """Returns the table of a property such as isalpha, or of a mapping such as upper.

    The table of a property has the characters at which the property begins or ends to hold. The
    table of a mapping has entries such as ";ß=SS;" for what Go's simple mappings may not cover.
    """
    end = 0x20000 if name in ("upper", "title", "casefold") else sys.maxunicode + 1
    characters = "".join(map(chr, range(0xD800))) + "".join(map(chr, range(0xE000, end)))
    if name == "casefold":
        return "".join(f";{c}={c.casefold()}" for c in characters if c.casefold() != c.lower()[:1]) + ";"
    if name in ("upper", "title"):
        mapped = zip(characters, map(getattr(str, name), characters))
        return "".join(f";{c}={other}" for c, other in mapped if len(other) > 1) + ";"
    holds = bytes(map(PROPERTIES.get(name) or getattr(str, name), characters))
    changes, at = [], holds.find(1)
    while at >= 0:
        changes.append(characters[at])
        at = holds.find(1 - holds[at], at)
    return "".join(changes)
