# ruff: noqa: UP031, UP032
"""Strings and formatting."""

TIMES = 150


def f0(i: int, s: str, t: str):
    return s + t, s * (i % 4 - 1), 2 * s, len(s), s < t, s == t, t in s, s or t


def f1(i: int, s: str):
    return s[i]


def f2(s: str, m: int | None, n: int | None):
    return s[m:n]


def f3(k: int, s: str, m: int | None, n: int | None):
    return s[m:n:k % 5 - 2]


def f4(s: str):
    return list(s), list(reversed(s)), sorted(s)


def f5(s: str):
    return s.upper(), s.lower(), s.title(), s.capitalize(), s.casefold()


def f6(s: str):
    return s.isalpha(), s.isalnum(), s.isdigit(), s.isdecimal(), s.isnumeric(), s.isspace(), s.islower(), s.isupper(), s.isascii()


def f7(s: str, t: str, o: str | None):
    return s.strip(), s.lstrip(t), s.rstrip(t), s.strip(o)


def f8(s: str, o: str | None):
    return s.split(o)


def f9(i: int, s: str, o: str | None):
    return s.split(o, i % 4 - 1)


def f10(i: int, s: str, o: str | None):
    return s.rsplit(o, maxsplit=i % 4 - 1)


def f11(s: str):
    return s.splitlines()


def f12(s: str, t: str):
    return s.partition(t)


def f13(s: str, t: str):
    return s.rpartition(t)


def f14(s: str, ws: list[str]):
    return s.join(ws), "".join(v for v in s if v != "a")


def f15(i: int, s: str, t: str, u: str):
    return s.replace(t, u), s.replace(t, u, i % 3 - 1), s.count(t)


def f16(s: str, t: str, m: int | None, n: int | None):
    return s.find(t), s.rfind(t), s.find(t, m), s.rfind(t, m, n)


def f17(s: str, t: str):
    return s.index(t)


def f18(s: str, t: str, u: str):
    return s.startswith(t), s.endswith((t, u)), s.removeprefix(t), s.removesuffix(t)


def f19(i: int, s: str):
    return s.ljust(i % 9), s.rjust(i % 9, "*"), s.center(i % 9, "é"), s.zfill(i % 9)


def f20(s: str):
    return ord(s)


def f21(i: int):
    return chr(i % 50000), hex(i), bin(i)


def f22(s: str):
    return int(s)


def f23(s: str):
    return int(s, 16)


def f24(s: str):
    return float(s)


def f25(i: int, x: float):
    return int(str(i)), float(str(x))


def f26(s: str, t: str):
    return float(s + t)


def f27(i: int, x: float, b: bool, s: str, xs: list[int], fs: list[float], ws: list[str], d: dict[str, int], m: int | None, o: str | None, pair: tuple[int, str]):
    return str(x), repr(s), str(b), str(m), str(xs), str(ws), str(fs), str(d), str(pair), str((i,)), repr(o)


def f28(i: int, b: bool):
    return f"{i:5}|{i:<5}|{i:^6}|{i:05}|{i:+d}|{i: }|{i:,}|{i:_d}|{i:*>12,}|{i:x}|{i:08X}|{i:b}|{i:o}|{i:=+8}|{i:<05}|{i:.1f}|{b:3}|{b}"


def f29(x: float):
    return f"{x:8}|{x:.2f}|{x:10.3f}|{x:010.1f}|{x:,.2f}|{x:+.0f}|{x:e}|{x:.2e}|{x:g}|{x:.3g}|{x:.1%}|{x:f}|{x:,}|{x:<9.1f}|"


def f30(i: int, j: int, k: int, x: float, s: str, xs: list[int]):
    return f"{s:6}|{s:>6}|{s:-^7}|{s:.2}|{s:6.1s}|{s!r:9}|{s:05}|{i=}|{s = }|{xs!s:>9}|{x:{j % 12 + 1}.{k % 4}f}"


def f31(m: int | None):
    return f"{m:3}"


def f32(i: int, x: float):
    return format(x, ".1f"), format(i)


def f33(i: int, x: float, s: str):
    return "{} and {name!r:>8}, {}{{".format(i, x, name=s)


def f34(i: int, x: float, s: str, t: str, m: int | None):
    return "%d|%5d|%-5d|%05d|%s|%r|%7.2f|%%|%x|%8s|%-4s|" % (i, i, i, i, m, s, x, i, s, t)


def f35(s: str):
    return "<%s>" % s
