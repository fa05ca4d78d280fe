"""Converts dates and datetimes to text and back."""

from datetime import UTC, date, datetime, timedelta

from .dates import is_aware, moment, within
from .durations import DAY
from .failures import outside_subset
from .primitives import count, cut, offset, raw, size, trim_left
from .texts import DIGITS, number_at, zeros

MONTHS = "January February March April May June July August September October November December"
WEEKDAYS = "Monday Tuesday Wednesday Thursday Friday Saturday Sunday"


def two(n: int) -> str:
    return zeros(str(n), 2)


def date_isoformat(d: date, /) -> str:
    return f"{zeros(str(d.year), 4)}-{two(d.month)}-{two(d.day)}"


def datetime_isoformat(t: datetime, /, sep: str = "T", timespec: str = "auto") -> str:
    clock = f"{two(t.hour)}:{two(t.minute)}:{two(t.second)}.{zeros(str(t.microsecond), 6)}"
    lengths = {
        "hours": 2,
        "minutes": 5,
        "seconds": 8,
        "milliseconds": 12,
        "microseconds": 15,
        "auto": 15 if t.microsecond else 8,
    }
    if len(sep) != 1:
        raise TypeError("isoformat() argument 1 must be a unicode character")
    if timespec not in lengths:
        raise ValueError("Unknown timespec value")
    return t.date().isoformat() + sep + cut(clock, 0, lengths[timespec]) + ("+00:00" if is_aware(t) else "")


def as_text__date(d: date) -> str:
    return d.isoformat()


def as_text__datetime(t: datetime) -> str:
    return t.isoformat(" ")


def as_json__date(d: date) -> str:
    return d.isoformat()


def as_json__datetime(t: datetime) -> str:
    return t.isoformat()


def as_repr__date(d: date) -> str:
    return f"datetime.date({d.year}, {d.month}, {d.day})"


def as_repr__datetime(t: datetime) -> str:
    seconds = f", {t.second}, {t.microsecond}" if t.microsecond else f", {t.second}" if t.second else ""
    zone = ", tzinfo=datetime.timezone.utc" if is_aware(t) else ""
    return f"datetime.datetime({t.year}, {t.month}, {t.day}, {t.hour}, {t.minute}{seconds}{zone})"


def directive(t: datetime, c: str) -> str:
    numbers = {
        "m": t.month,
        "d": t.day,
        "y": t.year % 100,
        "H": t.hour,
        "I": (t.hour + 11) % 12 + 1,
        "M": t.minute,
        "S": t.second,
    }
    if c in numbers:
        return two(numbers[c])
    month, weekday = MONTHS.split(" ")[t.month - 1], WEEKDAYS.split(" ")[t.weekday()]
    texts = {
        "B": month,
        "b": cut(month, 0, 3),
        "A": weekday,
        "a": cut(weekday, 0, 3),
        "p": "AM" if t.hour < 12 else "PM",
        "%": "%",
    }
    texts |= {
        "Y": zeros(str(t.year), 4),
        "f": zeros(str(t.microsecond), 6),
        "u": str(t.isoweekday()),
        "w": str(t.isoweekday() % 7),
    }
    texts |= {"j": zeros(str(t.toordinal() - date(t.year, 1, 1).toordinal() + 1), 3), "F": t.date().isoformat()}
    texts |= {"z": "+0000" if is_aware(t) else "", "Z": "UTC" if is_aware(t) else "", "T": cut(t.isoformat(), 11, 19)}
    if c not in texts:
        outside_subset("the directive %" + c + " of strftime")
    return texts[c]


def datetime_strftime(t: datetime, /, format: str) -> str:
    parts: list[str] = []
    while "%" in format:
        before, _, rest = format.partition("%")
        parts += [before, directive(t, rest[:1])]
        format = rest[1:]
    return "".join(parts) + format


def date_strftime(d: date, /, format: str) -> str:
    return moment(raw(d) * DAY, False).strftime(format)


def invalid(text: str) -> None:
    raise ValueError(f"Invalid isoformat string: {text!r}")


def leading_date(text: str) -> tuple[int, int, int, int]:
    """Reads YYYY-MM-DD or YYYYMMDD. It returns the three numbers, and the length."""
    gap = 1 if text[4:5] == "-" else 0
    year, month, day = number_at(text, 0, 4), number_at(text, 4 + gap, 2), number_at(text, 6 + 2 * gap, 2)
    if year >= 0 and text[4 + gap : 5 + gap] == "W" and number_at(text, 5 + gap, 2) >= 0:
        outside_subset(f"the week date {text!r}")
    if min(year, month, day) < 0 or gap and text[7] != "-":
        invalid(text)
    return year, month, day, 8 + 2 * gap


def datetime_date_fromisoformat(text: str, /) -> date:
    year, month, day, length = leading_date(text)
    if size(text) != length:
        invalid(text)
    return date(year, month, day)


def clock_fields(text: str, clock: str) -> list[int]:
    """Reads the hours, minutes, seconds and microseconds of a clock, which is a part of a text."""
    whole, point, fraction = clock.replace(",", ".").partition(".")
    parts = whole.split(":") if ":" in whole else [whole[at : at + 2] for at in range(0, max(len(whole), 1), 2)]
    numbers = [number_at(part, 0, 2) if size(part) == 2 else -1 for part in parts]
    has_fraction = count(numbers) == 3 and fraction != "" and not trim_left(fraction, DIGITS)
    if count(numbers) > 3 or min(numbers) < 0 or point and not has_fraction:
        invalid(text)
    return (numbers + [0, 0])[:3] + [number_at(fraction + "000000", 0, 6)]


def datetime_datetime_fromisoformat(text: str, /) -> datetime:
    year, month, day, length = leading_date(text)
    rest = text[length + 1 :] if len(text) > length else "00"
    split = next((i for i, c in enumerate(rest) if c in "Z+-"), len(rest))
    clock, zone = rest[:split], rest[split:]
    if zone and len(clock) in (3, 6, 9) and not clock[-1].isdigit():  # as in "10:30 +00:00"
        clock = clock[:-1]
    hour, minute, second, microsecond = clock_fields(text, clock)
    if zone not in ("", "Z") and any(clock_fields(text, "" if zone[0] == "Z" else zone[1:])[:3]):
        outside_subset(f"the zone of {text!r}, which is not UTC,")
    if hour != 24:
        return datetime(year, month, day, hour, minute, second, microsecond, UTC if zone else None)
    midnight = datetime(year, month, day, tzinfo=UTC if zone else None)
    if minute or second or microsecond:
        raise ValueError("minute, second, and microsecond must be 0 when hour is 24")
    within("year", year + int((month, day) == (12, 31)), 1, 9999)
    return midnight + timedelta(1)


def field_length(rest: str, field: int) -> int:
    """Returns the length of the year, month, day, hour, minute or second with which a text begins, or -1."""
    low, high = [0, 1, 1, 0, 0, 0][field], [9999, 12, 31, 23, 59, 61][field]
    if field == 0:
        return 4 if number_at(rest, 0, 4) >= 0 else -1
    is_padded = field in (2, 3) and rest.startswith(" ") and number_at(rest, 1, 1) >= low
    return 2 if is_padded or low <= number_at(rest, 0, 2) <= high else 1 if number_at(rest, 0, 1) >= low else -1


def datetime_datetime_strptime(text: str, format: str, /) -> datetime:
    """Reads %Y, %m, %d, %H, %M and %S. A space in the format stands for any spaces."""
    found, rest, previous = [1900, 1, 1, 0, 0, 0], text, ""
    may_backtrack = any(size(c) > 1 and c.isdecimal() for c in text) or any(
        size(piece) == 1 for piece in format.split("%")[1:-1]
    )
    for c in format:
        length = 0
        if previous == "%":
            field = offset("YmdHMS", c)
            if field < 0:
                outside_subset("the directive %" + c + " of strptime")
            length = field_length(rest, field)
            found[field] = int(cut(rest, 0, length)) if length > 0 else 0
        elif c.isspace() and not previous.isspace():
            length = size(rest) - size(rest.lstrip()) or -1
        elif c != "%" and not c.isspace():
            length = size(rest[:1]) if rest[:1].lower() == c.lower() else -1
        if length < 0 and may_backtrack:
            outside_subset(f"strptime of {text!r} with the format {format!r}")
        if length < 0:
            raise ValueError(f"time data {text!r} does not match format {format!r}")
        rest, previous = cut(rest, length, size(rest)), c
    if rest:
        raise ValueError("unconverted data remains: " + rest)
    return datetime(found[0], found[1], found[2], found[3], found[4], found[5])
