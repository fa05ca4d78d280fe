# ruff: noqa: FURB163, RUF057
"""The operators and functions of numbers."""

import math

TIMES = 150


def f0(i: int, j: int):
    return i + j


def f1(i: int, j: int):
    return i - j


def f2(i: int, j: int):
    return i * j


def f3(i: int, j: int):
    return i // j


def f4(i: int, j: int):
    return i % j


def f5(i: int, j: int):
    return i / j


def f6(i: int, j: int):
    return i ** (j % 70)


def f7(i: int):
    return i ** -2 if -99 < i < 99 else 0.0


def f8(i: int, j: int):
    return i << j


def f9(i: int, j: int):
    return i >> j


def f10(i: int, j: int):
    return i & j, i | j, i ^ j, ~i, +i


def f11(i: int):
    return -i


def f12(i: int):
    return abs(i)


def f13(i: int, j: int):
    return divmod(i, j)


def f14(x: float, y: float):
    return x + y, x - y, x * y, -x, abs(x)


def f15(x: float, y: float):
    return x / y


def f16(x: float, y: float):
    return x // y


def f17(x: float, y: float):
    return x % y


def f18(i: int, x: float):
    return divmod(x, i)


def f19(i: int, x: float):
    return i + x, x * i


def f20(x: float):
    return x ** 2


def f21(i: int):
    return 1.05 ** (i % 400), 1.003 ** -(i % 400)


def f22(i: int, x: float):
    return x ** (i % 9 - 4)


def f23(i: int, x: float):
    return i < x, i <= x, i == x, x < i, x != i, i >= x


def f24(i: int, x: float):
    return 0 <= x < 3 <= i


def f25(i: int, b: bool, c: bool):
    return b + c, b * 2.5, b & c, b | c, b ^ c, b < c, b == 1, -b, i & b


def f26(x: float):
    return int(x)


def f27(i: int, x: float, b: bool):
    return float(i), int(b), bool(x), bool(i)


def f28(x: float):
    return round(x)


def f29(i: int, x: float):
    return round(x, i % 24 - 8)


def f30(i: int, j: int):
    return round(i, j % 24 - 21)


def f31(i: int, x: float):
    return round(i), x.is_integer()


def f32(i: int):
    return pow(i, 3)


def f33(x: float):
    return math.floor(x)


def f34(x: float):
    return math.ceil(x)


def f35(i: int, x: float):
    return math.trunc(x), math.floor(i)


def f36(x: float):
    return math.sqrt(x)


def f37(i: int):
    return math.isqrt(i)


def f38(i: int, j: int):
    return math.gcd(i, j)


def f39(i: int):
    return math.factorial(i % 24 - 1)


def f40(i: int, x: float):
    return math.pow(x, i % 5)


def f41(x: float, y: float):
    return math.isclose(x, y), math.isclose(x, y, abs_tol=1.5), math.isinf(x), math.isfinite(x), math.isnan(x - x), math.copysign(x, y), math.radians(x), math.degrees(x)


def f42(x: float):
    return round(math.log(x), 9)


def f43(x: float):
    return round(math.log(x, 2), 9)


def f44(x: float):
    return round(math.log2(x), 9)


def f45(i: int):
    return int(math.log10(10.0 ** (i % 20)))


def f46(x: float):
    return round(math.asin(x) + math.acos(x), 9)


def f47(x: float):
    return round(math.exp(x % 5), 9)


def f48(x: float, y: float):
    return round(math.sin(x % 7) + math.cos(y % 7) + math.atan2(x, y), 9)


def f49(xs: list[int]):
    return sum(xs)


def f50(fs: list[float]):
    return sum(fs, 0.0)


def f51(i: int, xs: list[int]):
    return sum(v > 1 for v in xs), sum(xs, i)


def f52(i: int):
    return sum([0.1] * (i % 30 + 1))


def f53(xs: list[int]):
    return math.prod(v % 9 for v in xs)


def f54(i: int, j: int, k: int, x: float, y: float):
    return min(i, j, k), max(x, y)


def f55(m: int | None):
    return m + 1


def f56(i: int, m: int | None, n: int | None):
    return m or i, m == n, m is None


def f57(m: int | None, n: int | None):
    return m < n


def f58(i: int, j: int, m: int | None):
    return i in range(j % 9, 100, 3), m in range(3)
