"""The class timedelta. A timedelta is its number of microseconds."""

from datetime import timedelta

from .floats import builtins_int__float, builtins_round__float
from .integers import (
    add__ints,
    floordiv__ints,
    mod__ints,
    mul__ints,
    negative__int,
    rounded_quotient,
    sub__ints,
    truediv__ints,
)
from .primitives import Items, as_timedelta, go_floor, math_fabs, raw
from .texts import zeros

SECOND = 1_000_000
DAY = 86_400_000_000


def datetime_timedelta__ints(
    days: int = 0,
    seconds: int = 0,
    microseconds: int = 0,
    milliseconds: int = 0,
    minutes: int = 0,
    hours: int = 0,
    weeks: int = 0,
) -> timedelta:
    parts = [
        (days, DAY),
        (seconds, SECOND),
        (milliseconds, 1000),
        (minutes, 60 * SECOND),
        (hours, 3600 * SECOND),
        (weeks, 7 * DAY),
    ]
    return as_timedelta(sum([mul__ints(n, unit) for n, unit in parts], microseconds))


def datetime_timedelta__floats(
    days: float = 0,
    seconds: float = 0,
    microseconds: float = 0,
    milliseconds: float = 0,
    minutes: float = 0,
    hours: float = 0,
    weeks: float = 0,
) -> timedelta:
    """Adds the whole microseconds exactly, and rounds the sum of their fractions once."""
    total, left_over = 0, 0.0
    parts = [
        (microseconds, 1),
        (milliseconds, 1000),
        (seconds, SECOND),
        (minutes, 60 * SECOND),
        (hours, 3600 * SECOND),
        (days, DAY),
        (weeks, 7 * DAY),
    ]
    for x, unit in parts:
        rest = (x - builtins_int__float(x)) * unit
        total = add__ints(total, add__ints(mul__ints(int(x), unit), int(rest)))
        left_over += rest - int(rest)
    is_middle = math_fabs(left_over - go_floor(left_over)) == 0.5
    odd = total & 1 if is_middle else 0
    return as_timedelta(add__ints(total, builtins_round__float(left_over + odd) - odd))


def timedelta_get_days(d: timedelta) -> int:
    return floordiv__ints(raw(d), DAY)


def timedelta_get_seconds(d: timedelta) -> int:
    return mod__ints(raw(d), DAY) // SECOND


def timedelta_get_microseconds(d: timedelta) -> int:
    return mod__ints(raw(d), SECOND)


def timedelta_total_seconds(d: timedelta, /) -> float:
    return truediv__ints(raw(d), SECOND)


def add__timedeltas(a: timedelta, b: timedelta) -> timedelta:
    return as_timedelta(add__ints(raw(a), raw(b)))


def sub__timedeltas(a: timedelta, b: timedelta) -> timedelta:
    return as_timedelta(sub__ints(raw(a), raw(b)))


def mul__timedelta(d: timedelta, times: int) -> timedelta:
    return as_timedelta(mul__ints(raw(d), times))


def mul__times_timedelta(times: int, d: timedelta) -> timedelta:
    return mul__timedelta(d, times)


def truediv__timedeltas(a: timedelta, b: timedelta) -> float:
    return truediv__ints(raw(a), raw(b))


def truediv__timedelta(d: timedelta, n: int) -> timedelta:
    return as_timedelta(rounded_quotient(raw(d), n))


def floordiv__timedeltas(a: timedelta, b: timedelta) -> int:
    return floordiv__ints(raw(a), raw(b))


def floordiv__timedelta(d: timedelta, n: int) -> timedelta:
    return as_timedelta(floordiv__ints(raw(d), n))


def mod__timedeltas(a: timedelta, b: timedelta) -> timedelta:
    return as_timedelta(mod__ints(raw(a), raw(b)))


def negative__timedelta(d: timedelta) -> timedelta:
    return as_timedelta(negative__int(raw(d)))


def builtins_abs__timedelta(d: timedelta, /) -> timedelta:
    return as_timedelta(abs(raw(d)))


def builtins_sum__timedeltas(durations: Items[timedelta], /, start: timedelta) -> timedelta:
    return as_timedelta(sum([raw(d) for d in durations], raw(start)))


def as_text__timedelta(d: timedelta) -> str:
    days = f"{d.days} day{'' if abs(d.days) == 1 else 's'}, " if d.days else ""
    fraction = "." + zeros(str(d.microseconds), 6) if d.microseconds else ""
    return f"{days}{d.seconds // 3600}:{zeros(str(d.seconds // 60 % 60), 2)}:{zeros(str(d.seconds % 60), 2)}{fraction}"


def as_repr__timedelta(d: timedelta) -> str:
    parts = [
        f"{name}={n}" for name, n in (("days", d.days), ("seconds", d.seconds), ("microseconds", d.microseconds)) if n
    ]
    return "datetime.timedelta(" + (", ".join(parts) or "0") + ")"
