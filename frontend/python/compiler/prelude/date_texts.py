"""Converts dates and datetimes to text and back."""

from datetime import UTC, date, datetime

from .dates import is_aware, moment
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
    lengths = {"hours": 2, "minutes": 5, "seconds": 8, "milliseconds": 12, "microseconds": 15, "auto": 15 if t.microsecond else 8}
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
    numbers = {"m": t.month, "d": t.day, "y": t.year % 100, "H": t.hour, "I": (t.hour + 11) % 12 + 1, "M": t.minute, "S": t.second}
    if c in numbers:
        return two(numbers[c])
    month, weekday = MONTHS.split(" ")[t.month - 1], WEEKDAYS.split(" ")[t.weekday()]
    texts = {"B": month, "b": cut(month, 0, 3), "A": weekday, "a": cut(weekday, 0, 3), "p": "AM" if t.hour < 12 else "PM", "%": "%"}
    texts |= {"Y": zeros(str(t.year), 4), "f": zeros(str(t.microsecond), 6), "u": str(t.isoweekday()), "w": str(t.isoweekday() % 7)}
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


def invalid(text: str, may_be_valid: bool) -> None:
    if may_be_valid:
        outside_subset(f"the form of {text!r}, which is not YYYY-MM-DD with a time in UTC or none,")
    raise ValueError(f"Invalid isoformat string: {text!r}")


def leading_date(text: str) -> tuple[int, int, int]:
    year, month, day = number_at(text, 0, 4), number_at(text, 5, 2), number_at(text, 8, 2)
    if min(year, month, day) < 0 or cut(text, 4, 5) + cut(text, 7, 8) != "--":
        invalid(text, year >= 0 and (number_at(text, 4, 4) >= 0 or "W" in text))  # 20270109 and 2027-W01-6
    return year, month, day


def datetime_date_fromisoformat(text: str, /) -> date:
    year, month, day = leading_date(text)
    if size(text) != 10:
        invalid(text, False)
    return date(year, month, day)


def datetime_datetime_fromisoformat(text: str, /) -> datetime:
    year, month, day = leading_date(text)
    clock = text[11:] if size(text) > 10 else "00"
    is_utc = clock.endswith(("Z", "+00:00"))
    whole, point, fraction = (clock[:-1] if clock.endswith("Z") else clock.removesuffix("+00:00")).partition(".")
    numbers = [number_at(part, 0, 2) if size(part) == 2 else -1 for part in whole.split(":")]
    has_fraction = count(numbers) == 3 and fraction != "" and not trim_left(fraction, DIGITS)
    if count(numbers) > 3 or min(numbers) < 0 or numbers[0] == 24 or point and not has_fraction:
        invalid(text, number_at(clock, 0, 2) >= 0)
    numbers += [0, 0]
    return datetime(year, month, day, numbers[0], numbers[1], numbers[2], number_at(fraction + "000000", 0, 6), UTC if is_utc else None)


def datetime_datetime_strptime(text: str, format: str, /) -> datetime:
    """Reads %Y, %m, %d, %H, %M and %S, with other characters between them."""
    pieces = format.split("%")
    is_plain = all(piece[:1] in "YmdHMS" and size(piece) > int(i + 2 < count(pieces)) for i, piece in enumerate(pieces[1:]))
    if not is_plain or not text.isascii() or " ".join(text.split()) != text or " ".join(format.split()) != format:
        outside_subset(f"strptime of {text!r} with the format {format!r}")
    found, rest = [1900, 1, 1, 0, 0, 0], text
    for i, piece in enumerate(pieces):
        length = 0
        if i > 0:
            field = offset("YmdHMS", piece[:1])
            low, high = [0, 1, 1, 0, 0, 0][field], [9999, 12, 31, 23, 59, 61][field]
            length = 4 if field == 0 else 2 if low <= number_at(rest, 0, 2) <= high else 1
            if field in (2, 3) and rest.startswith(" ") or field == 5 and number_at(rest, 0, 2) in (60, 61):
                outside_subset(f"strptime of {text!r} with the format {format!r}")
            found[field], piece = number_at(rest, 0, length), piece[1:]
            length = length if found[field] >= low else -1
        if length < 0 or not cut(rest, length, size(rest)).lower().startswith(piece.lower()):
            raise ValueError(f"time data {text!r} does not match format {format!r}")
        rest = cut(rest, length + size(piece), size(rest))
    if rest:
        raise ValueError("unconverted data remains: " + rest)
    return datetime(found[0], found[1], found[2], found[3], found[4], found[5])
