"""Integers, which have 64 bits here: a result that needs more raises OverflowError."""

from .failures import division_by_zero, outside_subset, overflow
from .primitives import go_ldexp, inline

SMALLEST = -9223372036854775808
EXACT = 9007199254740992  # up to here, each integer is a float


@inline
def bool_to_int(b: bool) -> int:
    return 1 if b else 0


@inline
def as_int(n: int) -> int:
    return n


@inline
def add__ints(a: int, b: int) -> int:
    total = a + b
    if (total < a) != (b < 0):
        overflow()
    return total


@inline
def sub__ints(a: int, b: int) -> int:
    difference = a - b
    if (difference > a) != (b < 0):
        overflow()
    return difference


def mul__ints(a: int, b: int) -> int:
    product = a * b
    are_small = (a + 2147483648 | b + 2147483648) >> 32 == 0
    if not are_small and a != 0 and (product // a != b or a == -1 and b == SMALLEST):
        overflow()
    return product


def floordiv__ints(a: int, b: int) -> int:
    if b == 0:
        division_by_zero()
    if b == -1:
        return sub__ints(0, a)
    return a // b - 1 if a % b != 0 and (a < 0) != (b < 0) else a // b


def mod__ints(a: int, b: int) -> int:
    if b == 0:
        division_by_zero()
    rest = a % b
    return rest + b if rest != 0 and (rest < 0) != (b < 0) else rest


def truediv__ints(a: int, b: int) -> float:
    """Rounds the exact quotient once, even if a or b is no float."""
    if b == 0:
        division_by_zero()
    if a == 0 or -EXACT <= a <= EXACT and -EXACT <= b <= EXACT:
        return (a + 0.0) / b
    # Divide the negated magnitudes, which cannot overflow, until the quotient has 56 bits. The
    # lowest bit then also says whether anything remains, so that the conversion rounds rightly.
    dividend, divisor, exponent = -a if a > 0 else a, -b if b > 0 else b, 0
    if divisor == -1:
        return (a + 0.0) / b
    quotient, rest = dividend // divisor, dividend % divisor
    while quotient < 1 << 55:
        fits = rest <= divisor - rest
        quotient, rest, exponent = (
            2 * quotient + bool_to_int(fits),
            rest - (divisor - rest) if fits else 2 * rest,
            exponent - 1,
        )
    magnitude = go_ldexp((quotient | bool_to_int(rest != 0)) + 0.0, exponent)
    return -magnitude if (a < 0) != (b < 0) else magnitude


def power__ints(base: int, exponent: int) -> int:
    if exponent < 0 and base == 0:
        raise ZeroDivisionError("zero to a negative power")
    if exponent < 0:
        outside_subset("an int to a negative power that is no literal")
    result = 1
    while exponent > 0:
        if exponent & 1:
            result = mul__ints(result, base)
        exponent >>= 1
        if exponent > 0:
            base = mul__ints(base, base)
    return result


def lshift(n: int, bits: int) -> int:
    if rshift(n << max(bits, 0), bits) != n:
        overflow()
    return n << bits


def rshift(n: int, bits: int) -> int:
    if bits < 0:
        raise ValueError("negative shift count")
    return n >> bits


@inline
def bit_and__bools(a: bool, b: bool) -> bool:
    return a and b


@inline
def bit_and__ints(a: int, b: int) -> int:
    return a & b


@inline
def bit_or__bools(a: bool, b: bool) -> bool:
    return a or b


@inline
def bit_or__ints(a: int, b: int) -> int:
    return a | b


@inline
def bit_xor__bools(a: bool, b: bool) -> bool:
    return a != b


@inline
def bit_xor__ints(a: int, b: int) -> int:
    return a ^ b


def negative__int(n: int) -> int:
    return sub__ints(0, n)


@inline
def positive__int(n: int) -> int:
    return n


@inline
def invert(n: int) -> int:
    return n ^ -1


def builtins_abs__int(n: int, /) -> int:
    return sub__ints(0, n) if n < 0 else n


def builtins_divmod__ints(a: int, b: int, /) -> tuple[int, int]:
    return floordiv__ints(a, b), mod__ints(a, b)


@inline
def builtins_int__int(n: int = 0, /) -> int:
    return n


def rounded_quotient(a: int, b: int) -> int:
    """Returns a / b rounded to the nearest integer, and to the even one from the middle."""
    quotient, rest = builtins_divmod__ints(a, b)
    other = b - rest
    is_above = rest > other if b > 0 else rest < other
    return quotient + 1 if is_above or rest == other and quotient & 1 else quotient


def builtins_round__int(number: int, ndigits: int = 0) -> int:
    if ndigits < -18:
        if ndigits == -19 and not -5 * 1000000000000000000 <= number <= 5 * 1000000000000000000:
            overflow()
        return 0
    unit = power__ints(10, -ndigits if ndigits < 0 else 0)
    return mul__ints(rounded_quotient(number, unit), unit)


@inline
def math_floor__int(n: int, /) -> int:
    return n


@inline
def math_ceil__int(n: int, /) -> int:
    return n


@inline
def math_trunc__int(n: int, /) -> int:
    return n


def math_gcd(a: int, b: int, /) -> int:
    while b != 0:
        a, b = b, a % b
    return builtins_abs__int(a)


def math_factorial(n: int, /) -> int:
    if n < 0:
        raise ValueError("factorial() not defined for negative values")
    product = 1
    for factor in range(n):
        product = mul__ints(product, factor + 1)
    return product


def math_isqrt(n: int, /) -> int:
    if n < 0:
        raise ValueError("isqrt() argument must be nonnegative")
    root = min(n, 3037000499)
    while root * root > n:
        root = (root + n // root) // 2
    return root


def range_length(start: int, stop: int, step: int) -> int:
    if step == 0:
        raise ValueError("range() arg 3 must not be zero")
    if start >= stop if step > 0 else start <= stop:
        return 0
    return (sub__ints(stop, start) - (1 if step > 0 else -1)) // step + 1


def range_contains(n: int | None, start: int, stop: int, step: int) -> bool:
    if step == 0:
        range_length(start, stop, step)
    if n is None or not (start <= n < stop if step > 0 else stop < n <= start):
        return False
    return mod__ints(n, step) == mod__ints(start, step)
