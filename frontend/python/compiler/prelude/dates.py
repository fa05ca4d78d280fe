"""The classes date and datetime.

A date is its ordinal, which is 1 for 0001-01-01. A datetime is twice its microseconds since the
day with the ordinal 0, plus 1 if it is in UTC. There are no other zones, and local time is UTC.
"""

import math
from datetime import UTC, date, datetime, timedelta, timezone

from .durations import DAY, SECOND
from .integers import floordiv__ints, negative__int, truediv__ints
from .primitives import as_date, as_datetime, as_timedelta, raw, request_microseconds

LAST_DAY = 3652059
EPOCH = 719163  # the ordinal of 1970-01-01


def ordinal(year: int, month: int, day: int) -> int:
    """Counts with years that begin in March, so that a leap day is the last one of its year."""
    year, month = (year - 1, month + 9) if month <= 2 else (year, month - 3)
    return 365 * year + year // 4 - year // 100 + year // 400 + (153 * month + 2) // 5 + day - 306


def calendar_day(d: date) -> tuple[int, int, int]:
    year = raw(d) // 366 + 1
    while ordinal(year + 1, 1, 1) <= raw(d):
        year += 1
    month = 12
    while ordinal(year, month, 1) > raw(d):
        month -= 1
    return year, month, raw(d) - ordinal(year, month, 1) + 1


def within(name: str, n: int, low: int, high: int) -> int:
    if not low <= n <= high:
        raise ValueError(f"{name} must be in {low}..{high}, not {n}")
    return n


def datetime_date(year: int, month: int, day: int) -> date:
    first = ordinal(within("year", year, 1, 9999), within("month", month, 1, 12), 1)
    days = ordinal(year + month // 12, month % 12 + 1, 1) - first
    if not 1 <= day <= days:
        raise ValueError(f"day {day} must be in range 1..{days} for month {month} in year {year}")
    return as_date(first + day - 1)


def datetime_datetime(
    year: int,
    month: int,
    day: int,
    hour: int = 0,
    minute: int = 0,
    second: int = 0,
    microsecond: int = 0,
    tzinfo: timezone | None = None,
) -> datetime:
    days = raw(date(year, month, day))
    seconds = (
        3600 * within("hour", hour, 0, 23) + 60 * within("minute", minute, 0, 59) + within("second", second, 0, 59)
    )
    return moment(days * DAY + seconds * SECOND + within("microsecond", microsecond, 0, SECOND - 1), tzinfo is not None)


def moment(microseconds: int, is_aware: bool) -> datetime:
    if not DAY <= microseconds < (LAST_DAY + 1) * DAY:
        raise OverflowError("date value out of range")
    return as_datetime(2 * microseconds + int(is_aware))


def is_aware(t: datetime) -> bool:
    return raw(t) & 1 == 1


def datetime_datetime_now(tz: timezone | None = None) -> datetime:
    return moment(EPOCH * DAY + request_microseconds(), tz is not None)


def datetime_datetime_utcnow() -> datetime:
    return datetime_datetime_now()


def datetime_datetime_today() -> datetime:
    return datetime_datetime_now()


def datetime_date_today() -> date:
    return datetime_datetime_now().date()


def datetime_datetime_fromtimestamp(timestamp: float, tz: timezone | None = None) -> datetime:
    if math.isnan(timestamp):
        raise ValueError("Invalid value NaN (not a number)")
    return add__datetime(moment(EPOCH * DAY, tz is not None), timedelta(seconds=timestamp))


def datetime_date_fromordinal(n: int, /) -> date:
    return as_date(within("ordinal", n, 1, LAST_DAY))


def constant_datetime_date_min() -> date:
    return as_date(1)


def constant_datetime_date_max() -> date:
    return as_date(LAST_DAY)


def constant_datetime_datetime_min() -> datetime:
    return moment(DAY, False)


def constant_datetime_datetime_max() -> datetime:
    return moment((LAST_DAY + 1) * DAY - 1, False)


def date_get_year(d: date) -> int:
    return calendar_day(d)[0]


def date_get_month(d: date) -> int:
    return calendar_day(d)[1]


def date_get_day(d: date) -> int:
    return calendar_day(d)[2]


def date_toordinal(d: date, /) -> int:
    return raw(d)


def date_weekday(d: date, /) -> int:
    return (raw(d) + 6) % 7


def date_isoweekday(d: date, /) -> int:
    return d.weekday() + 1


def date_replace(d: date, /, year: int | None = None, month: int | None = None, day: int | None = None) -> date:
    return date(chosen(year, d.year), chosen(month, d.month), chosen(day, d.day))


def chosen(n: int | None, otherwise: int) -> int:
    return otherwise if n is None else n


def datetime_to_date(t: datetime, /) -> date:
    return as_date((raw(t) >> 1) // DAY)


def datetime_get_hour(t: datetime) -> int:
    return (raw(t) >> 1) // (3600 * SECOND) % 24


def datetime_get_minute(t: datetime) -> int:
    return (raw(t) >> 1) // (60 * SECOND) % 60


def datetime_get_second(t: datetime) -> int:
    return (raw(t) >> 1) // SECOND % 60


def datetime_get_microsecond(t: datetime) -> int:
    return (raw(t) >> 1) % SECOND


def datetime_get_tzinfo(t: datetime) -> timezone | None:
    return UTC if is_aware(t) else None


def datetime_timestamp(t: datetime, /) -> float:
    microseconds = (raw(t) >> 1) - EPOCH * DAY
    return (
        truediv__ints(microseconds, SECOND)
        if is_aware(t)
        else floordiv__ints(microseconds, SECOND) + t.microsecond / 1e6
    )


def datetime_replace__fields(
    t: datetime,
    /,
    year: int | None = None,
    month: int | None = None,
    day: int | None = None,
    hour: int | None = None,
    minute: int | None = None,
    second: int | None = None,
    microsecond: int | None = None,
) -> datetime:
    d = date_replace(t.date(), year, month, day)
    hour, minute, second = chosen(hour, t.hour), chosen(minute, t.minute), chosen(second, t.second)
    return datetime(
        d.year, d.month, d.day, hour, minute, second, chosen(microsecond, t.microsecond), datetime_get_tzinfo(t)
    )


def datetime_replace__zone(t: datetime, /, *, tzinfo: timezone | None) -> datetime:
    return moment(raw(t) >> 1, tzinfo is not None)


def check_zones(a: datetime, b: datetime, operation: str) -> None:
    if is_aware(a) != is_aware(b):
        raise TypeError("can't " + operation + " offset-naive and offset-aware datetimes")


def days_later(d: date, days: int) -> date:
    return moment((raw(d) + min(max(days, -LAST_DAY), LAST_DAY)) * DAY, False).date()


def add__date(d: date, duration: timedelta) -> date:
    return days_later(d, duration.days)


def add__to_date(duration: timedelta, d: date) -> date:
    return days_later(d, duration.days)


def sub__date(d: date, duration: timedelta) -> date:
    return days_later(d, -duration.days)


def sub__dates(a: date, b: date) -> timedelta:
    return as_timedelta((raw(a) - raw(b)) * DAY)


def add__datetime(t: datetime, duration: timedelta) -> datetime:
    return moment((raw(t) >> 1) + raw(duration), is_aware(t))


def add__to_datetime(duration: timedelta, t: datetime) -> datetime:
    return add__datetime(t, duration)


def sub__datetime(t: datetime, duration: timedelta) -> datetime:
    return add__datetime(t, as_timedelta(negative__int(raw(duration))))


def sub__datetimes(a: datetime, b: datetime) -> timedelta:
    check_zones(a, b, "subtract")
    return as_timedelta((raw(a) >> 1) - (raw(b) >> 1))
