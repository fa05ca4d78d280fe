"""Converts numbers and strings to text, and text to numbers."""

import math

from .failures import outside_subset
from .floats import FIXED, SCIENTIFIC
from .integers import mul__ints, negative__int, sub__ints
from .primitives import (
    byte,
    code_point,
    cut,
    go_format,
    go_lower,
    go_parse,
    go_upper,
    in_base,
    offset,
    size,
    trim_left,
    unicode_table,
)
from .strings import has_property

DIGITS = "0123456789"


def as_repr__bool(b: bool) -> str:
    return "True" if b else "False"


def as_repr__int(n: int) -> str:
    return in_base(n, 10)


def as_repr__float(x: float) -> str:
    if not math.isfinite(x):
        return "inf" if x > 0 else "-inf" if x < 0 else "nan"
    if x != 0 and not 1e-4 <= math.fabs(x) < 1e16:
        return go_format(x, SCIENTIFIC, -1, 64)
    return go_format(x, FIXED, 1 if x.is_integer() else -1, 64)


def as_repr__str(s: str) -> str:
    quote = '"' if "'" in s and '"' not in s else "'"
    return quote + "".join([escaped(c, quote) for c in s]) + quote


def escaped(c: str, quote: str) -> str:
    known, code = offset("\n\r\t\\" + quote, c), code_point(c)
    if known >= 0:
        return "\\" + cut("nrt\\" + quote, known, known + 1)
    if has_property(c, unicode_table("isprintable")):
        return c
    digits = in_base(code, 16)
    return (
        "\\x" + zeros(digits, 2)
        if code < 0x100
        else "\\u" + zeros(digits, 4)
        if code < 0x10000
        else "\\U" + zeros(digits, 8)
    )


def zeros(digits: str, width: int) -> str:
    return "0" * (width - size(digits)) + digits


def format_number(n: int) -> int:
    if not 0 <= n < 1_000_000:
        outside_subset("a nested width or precision that is negative or huge")
    return n


def truncated(s: str, precision: int) -> str:
    return s[:precision]


def format_int(n: int, kind: str, precision: int) -> str:
    digits = in_base(n, 2 if kind == "b" else 8 if kind == "o" else 16 if kind in ("x", "X") else 10)
    return go_upper(digits) if kind == "X" else digits


def format_float(x: float, kind: str, precision: int) -> str:
    if kind == "%":
        return format_float(x * 100.0, "f", precision) + "%"
    if kind == "" or not math.isfinite(x):
        return repr(x)
    precision = 6 if precision < 0 else precision
    if kind != "g":
        return go_format(x, FIXED if kind == "f" else SCIENTIFIC, precision, 64)
    precision = max(precision, 1)
    digits, mark, exponent = go_format(x, SCIENTIFIC, precision - 1, 64).partition("e")
    if -4 <= int(exponent) < precision:
        digits, mark, exponent = go_format(x, FIXED, precision - 1 - int(exponent), 64), "", ""
    return (digits.rstrip("0").rstrip(".") if "." in digits else digits) + mark + exponent


def decorated(number: str, sign: str, separator: str) -> str:
    """Adds the sign of a number that has none, and separates the thousands."""
    rest = number.removeprefix("-")
    whole = size(rest) - size(trim_left(rest, DIGITS))
    for at in range(whole - 3, 0, -3):
        rest = cut(rest, 0, at) + separator + cut(rest, at, size(rest))
    return ("-" if number.startswith("-") else sign) + rest


def with_prefix(prefix: str, digits: str) -> str:
    return "-" + prefix + digits.removeprefix("-") if digits.startswith("-") else prefix + digits


def builtins_hex(n: int, /) -> str:
    return with_prefix("0x", in_base(n, 16))


def builtins_bin(n: int, /) -> str:
    return with_prefix("0b", in_base(n, 2))


def unsigned(text: str) -> tuple[bool, str]:
    """Returns whether the text of a number is negative, and the rest without spaces and sign."""
    if not text.isascii() and any(size(c) > 1 and c.isdecimal() for c in text):
        outside_subset("a number with digits beyond ASCII")
    rest = text.strip(" \t\n\r\x0b\x0c") if text.isascii() else text.strip()
    return rest.startswith("-"), go_lower(cut(rest, 1, size(rest)) if rest.startswith(("+", "-")) else rest)


def are_digits(text: str, digits: str) -> bool:
    """Reports whether a text has digits, with single underscores between them."""
    return all(part != "" and not trim_left(part, digits) for part in text.split("_"))


def builtins_int__str(text: str, /, base: int = 10) -> int:
    if not 2 <= base <= 36:
        outside_subset("a base outside of 2 to 36")
    is_negative, digits = unsigned(text)
    prefix = "0x" if base == 16 else "0o" if base == 8 else "0b" if base == 2 else "?"
    if prefix != "?" and digits.startswith(prefix):
        digits = digits.removeprefix(prefix).removeprefix("_")
    alphabet = cut(DIGITS + "abcdefghijklmnopqrstuvwxyz", 0, base)
    if not text.strip().isascii() or not are_digits(digits, alphabet):
        raise ValueError(f"invalid literal for int() with base {base}: {repr(text)[:200]}")
    negated = 0
    for c in digits.replace("_", ""):
        negated = sub__ints(mul__ints(negated, base), offset(alphabet, c))
    return negated if is_negative else negative__int(negated)


def builtins_float__str(text: str, /) -> float:
    is_negative, rest = unsigned(text)
    mantissa, mark, exponent = rest.partition("e")
    whole, _, fraction = mantissa.partition(".")
    exponent = cut(exponent, 1, size(exponent)) if exponent.startswith(("+", "-")) else exponent
    has_digits = whole + fraction != "" and all(part == "" or are_digits(part, DIGITS) for part in (whole, fraction))
    is_number = has_digits and (mark == "" or are_digits(exponent, DIGITS))
    if not text.strip().isascii() or not is_number and rest not in ("inf", "infinity", "nan"):
        raise ValueError(f"could not convert string to float: {text!r}")
    x = go_parse(rest.replace("_", ""), 64)
    return -x if is_negative else x


def number_at(text: str, at: int, length: int) -> int:
    """Returns the number that some bytes of a text are the digits of, or -1."""
    n = 0
    for i in range(at, at + length):
        if i >= size(text) or not 48 <= byte(text, i) <= 57:
            return -1
        n = 10 * n + byte(text, i) - 48
    return n
