"""Floats, and the module math."""

import math

from .failures import division_by_zero, outside_subset, overflow
from .primitives import (
    fused,
    go_acos,
    go_asin,
    go_cos,
    go_exp,
    go_floor,
    go_format,
    go_log,
    go_log2,
    go_log10,
    go_mod,
    go_parse,
    go_pow,
    go_round,
    go_sin,
    go_sqrt,
    go_tan,
    inline,
    size,
    whole_part,
)

LIMIT = 9223372036854775808.0  # of the magnitude of an int
FIXED = 102  # the formats f and e of Go
SCIENTIFIC = 101


@inline
def add__floats(a: float, b: float) -> float:
    return a + b


@inline
def sub__floats(a: float, b: float) -> float:
    return a - b


@inline
def mul__floats(a: float, b: float) -> float:
    return a * b


def truediv__floats(a: float, b: float) -> float:
    if b == 0:
        division_by_zero()
    return a / b


def builtins_divmod__floats(a: float, b: float, /) -> tuple[float, float]:
    if b == 0:
        division_by_zero()
    rest = go_mod(a, b)
    quotient = (a - rest) / b
    if rest == 0:
        rest = math.copysign(0.0, b)
    elif (b < 0) != (rest < 0):
        quotient, rest = quotient - 1.0, rest + b
    if quotient == 0:
        return math.copysign(0.0, a / b), rest
    whole = go_floor(quotient)
    return whole + 1.0 if quotient - whole > 0.5 else whole, rest


def floordiv__floats(a: float, b: float) -> float:
    return builtins_divmod__floats(a, b)[0]


def mod__floats(a: float, b: float) -> float:
    return builtins_divmod__floats(a, b)[1]


def power__floats(x: float, y: float) -> float:
    are_finite = math.isfinite(x) and math.isfinite(y)
    if x == 0 and y < 0 and are_finite:
        raise ZeroDivisionError("zero to a negative power")
    if x < 0 and are_finite and y != go_floor(y):
        outside_subset("a complex number")
    if are_finite and math.isinf(go_pow(x, y)):
        raise OverflowError(34, "Numerical result out of range")
    return precise_power(x, y)


def precise_power(x: float, y: float) -> float:
    """Computes a whole power with pairs of floats. Go's Pow rounds each product, and C's only the result."""
    estimate = go_pow(x, y)
    if y != go_floor(y) or math.fabs(y) > 1e9 or not 1e-280 < math.fabs(estimate) < 1e280:
        return estimate
    result, factor, exponent = (1.0, 0.0), (x, 0.0), whole_part(math.fabs(y))
    while exponent > 0:
        if exponent & 1:
            result = pair_product(result, factor)
        factor, exponent = pair_product(factor, factor), exponent >> 1
    if y >= 0:
        return result[0]
    inverse = 1.0 / result[0]
    return inverse + inverse * (fused(-inverse, result[0], 1.0) - inverse * result[1])


def pair_product(a: tuple[float, float], b: tuple[float, float]) -> tuple[float, float]:
    high = a[0] * b[0]
    low = fused(a[0], b[0], -high) + (a[0] * b[1] + a[1] * b[0])
    return high + low, low - (high + low - high)


@inline
def negative__float(x: float) -> float:
    return -x


@inline
def positive__float(x: float) -> float:
    return x


def int_minus_float(n: int, x: float) -> float:
    """Returns a number with the sign of n - x, even if n is no float."""
    if n + 0.0 != x:
        return n - x
    return -1.0 if x == LIMIT else n - whole_part(x) + 0.0


def builtins_abs__float(x: float, /) -> float:
    return math.fabs(x)


@inline
def builtins_float__float(x: float = 0.0, /) -> float:
    return x


def builtins_int__float(x: float, /) -> int:
    if math.isnan(x):
        raise ValueError("cannot convert float NaN to integer")
    if math.isinf(x):
        raise OverflowError("cannot convert float infinity to integer")
    if not -LIMIT <= x < LIMIT:
        overflow()
    return whole_part(x)


def builtins_round__float(number: float) -> int:
    return builtins_int__float(go_round(number))


def builtins_round__digits(number: float, ndigits: int) -> float:
    """Rounds the exact decimal value, as formatting does."""
    if not math.isfinite(number) or ndigits > 323:
        return number
    if ndigits >= 0:
        return go_parse(go_format(number, FIXED, ndigits, 64), 64)
    kept = size(go_format(go_floor(math.fabs(number)), FIXED, 0, 64)) + ndigits
    if kept > 0:
        return go_parse(go_format(number, SCIENTIFIC, kept - 1, 64), 64)
    rounds_up = kept == 0 and math.fabs(number) > go_parse(f"5e{-ndigits - 1}", 64)
    return math.copysign(go_parse(f"1e{-ndigits}", 64) if rounds_up else 0.0, number)


def math_floor__float(x: float, /) -> int:
    return builtins_int__float(go_floor(x))


def math_ceil__float(x: float, /) -> int:
    return builtins_int__float(-go_floor(-x))


def math_trunc__float(x: float, /) -> int:
    return builtins_int__float(x)


def math_isfinite(x: float, /) -> bool:
    return math.fabs(x) < math.inf


def math_isinf(x: float, /) -> bool:
    return math.fabs(x) == math.inf


def math_isnan(x: float, /) -> bool:
    return not x <= math.inf


def float_is_integer(x: float, /) -> bool:
    return math.isfinite(x) and x == go_floor(x)


def math_isclose(a: float, b: float, *, rel_tol: float = 1e-09, abs_tol: float = 0.0) -> bool:
    if rel_tol < 0 or abs_tol < 0:
        raise ValueError("tolerances must be non-negative")
    if a == b or math.isinf(a) or math.isinf(b):
        return a == b
    distance = math.fabs(b - a)
    return distance <= math.fabs(rel_tol * b) or distance <= math.fabs(rel_tol * a) or distance <= abs_tol


def checked(x: float, is_outside: bool, expected: str) -> float:
    if is_outside:
        raise ValueError(f"expected {expected}, got {x}")
    return x


def in_range(result: float, were_finite: bool) -> float:
    if were_finite and math.isinf(result):
        raise OverflowError("math range error")
    return result


def math_pow(x: float, y: float, /) -> float:
    are_finite = math.isfinite(x) and math.isfinite(y)
    if are_finite and (x == 0 and y < 0 or x < 0 and y != go_floor(y)):
        raise ValueError("math domain error")
    return in_range(precise_power(x, y), are_finite)


def math_sqrt(x: float, /) -> float:
    return go_sqrt(checked(x, x < 0, "a nonnegative input"))


def math_exp(x: float, /) -> float:
    return in_range(go_exp(x), math.isfinite(x))


def math_log__natural(x: float, /) -> float:
    return go_log(checked(x, x <= 0, "a positive input"))


def math_log__base(x: float, base: float, /) -> float:
    return truediv__floats(math_log__natural(x), math_log__natural(base))


def math_log2(x: float, /) -> float:
    return go_log2(checked(x, x <= 0, "a positive input"))


def math_log10(x: float, /) -> float:
    """Is exact for powers of ten, as C's is, so that int(log10(1000)) is 3."""
    estimate = go_log10(checked(x, x <= 0, "a positive input"))
    nearest = go_round(estimate)
    return nearest if math.isfinite(x) and go_parse(f"1e{whole_part(nearest)}", 64) == x else estimate


def math_sin(x: float, /) -> float:
    return go_sin(checked(x, math.isinf(x), "a finite input"))


def math_cos(x: float, /) -> float:
    return go_cos(checked(x, math.isinf(x), "a finite input"))


def math_tan(x: float, /) -> float:
    return go_tan(checked(x, math.isinf(x), "a finite input"))


def math_asin(x: float, /) -> float:
    return go_asin(checked(x, math.fabs(x) > 1, "a number in range from -1 up to 1"))


def math_acos(x: float, /) -> float:
    return go_acos(checked(x, math.fabs(x) > 1, "a number in range from -1 up to 1"))


def math_radians(x: float, /) -> float:
    return x * (math.pi / 180.0)


def math_degrees(x: float, /) -> float:
    return x * (180.0 / math.pi)
