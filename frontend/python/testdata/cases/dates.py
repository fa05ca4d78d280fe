# ruff: noqa: UP017
"""Dates, durations and UUIDs."""

import uuid
from datetime import UTC, date, datetime, timedelta, timezone

TIMES = 150


def f0(i: int, j: int, k: int):
    return date(2000 + i % 30, j % 14, k % 33)


def f1(i: int, j: int):
    return datetime(2024, 1, 1, i % 26, j % 62, tzinfo=timezone.utc)


def f2(day: date):
    return day.year, day.month, day.day, day.weekday(), day.isoweekday(), day.toordinal(), str(day), repr(day)


def f3(i: int):
    return date.fromordinal(i % 3652059 + 1), date.max, datetime.min.year


def f4(day: date, span: timedelta):
    return day + span


def f5(day: date, span: timedelta):
    return day - span


def f6(day: date, day2: date):
    return day - day2, day < day2, day == day2


def f7(at: datetime, span: timedelta):
    return at + span


def f8(at: datetime, span: timedelta):
    return at - span


def f9(at: datetime, at2: datetime):
    return at - at2


def f10(at: datetime, at2: datetime):
    return at < at2


def f11(at: datetime, at2: datetime):
    return at == at2, at.date(), at.year, at.hour, at.minute, at.second, at.microsecond, at.weekday(), at.tzinfo is None, str(at), repr(at), at.isoformat(timespec="seconds")


def f12(day: date):
    return day.replace(year=2023)


def f13(at: datetime):
    return at.replace(hour=0, day=1), at.replace(tzinfo=UTC), at.replace(tzinfo=None)


def f14(at: datetime):
    return at.replace(year=2020).timestamp()


def f15(x: float):
    return datetime.fromtimestamp(x % 1e9, UTC)


def f16(day: date, at: datetime):
    return at.strftime("%Y-%m-%d %H:%M:%S.%f %y %j %a %A %b %B %I%p %z %Z %u %w %% %F %T"), f"{day:%d.%m.%Y}"


def f17(day: date, at: datetime):
    return date.fromisoformat(day.isoformat()), datetime.fromisoformat(at.isoformat()), datetime.fromisoformat(str(day)), datetime.fromisoformat("2027-01-09T10:20Z")


def f18(s: str):
    return date.fromisoformat(s)


def f19(i: int):
    return datetime.fromisoformat("2027-01-09 " + ("x", "10:61", "10:11:12.5", "")[i % 4])


def f20(i: int, j: int):
    return datetime.strptime(f"2024-{i % 14}-{j % 33}", "%Y-%m-%d")


def f21(s: str):
    return datetime.strptime("9.1.2027 8:05" + s[:1].strip(" é"), "%d.%m.%Y %H:%M")


def f22(i: int, j: int, k: int, x: float, y: float):
    return timedelta(days=i % 999, hours=j % 99 - 50, milliseconds=k % 9999), timedelta(seconds=x % 1e6, hours=y % 9), timedelta(microseconds=i % 5 + 0.5)


def f23(span: timedelta):
    return span.days, span.seconds, span.microseconds, span.total_seconds(), str(span), repr(span), bool(span), -span, abs(span)


def f24(i: int, span: timedelta, span2: timedelta):
    return span + span2, span - span2, span * (i % 9), 2 * span, span < span2, sum([span, span2], timedelta())


def f25(i: int, span: timedelta):
    return span / (i % 9)


def f26(i: int, span: timedelta):
    return span // (i % 9 - 4)


def f27(span: timedelta, span2: timedelta):
    return span / span2


def f28(span: timedelta, span2: timedelta):
    return span // span2, span % span2


def f29(day: date, day2: date, at: datetime, uid: uuid.UUID):
    return {day: 1, day2: 2}, max(day, day2), {uid: at}


def f30(uid: uuid.UUID):
    return str(uid), uid.hex, repr(uid), uuid.UUID(uid.hex.upper()) == uid


def f31(s: str):
    return uuid.UUID(s)


def f32():
    made = str(uuid.uuid4())
    return len(made), made[14], made[19] in "89ab", made != str(uuid.uuid4()), str(uuid.UUID(made)) == made


def f33():
    return datetime.now(UTC).tzinfo is None, date.today() >= date.min


def iso_forms(i: int, j: int, k: int):
    days = ["2027-01-05", "20270105", "2027-12-31", "2027-1-05", "2027-02-30", "2027/01/05", "9999-12-31"]
    clocks = ["", "T09", " 09:30", "T0930", " 09:5", " 09:00 ", "T24:00", "T24:30", "T09.30", "é09:30:15,25", "T093015.1234567", "T", " 09:00pm"]
    text = days[i % 7] + clocks[j % 13]
    return datetime.fromisoformat(text + (["", "", "Z", "+00:00", "-0000", "Zx", "+0"][k % 7] if j % 13 else ""))


def parsed_forms(i: int, j: int):
    days = ["1/5/2027", "01/05/2027", "13/5/2027", "1/ 5/2027", "2/30/2027", " 1/5/2027", "1/5/27"]
    clocks = [" 9:05", "  24:00", "\t23:59", "9:05", " 9:5 ", " 09:60", ""]
    return datetime.strptime(days[i % 7] + clocks[j % 7], "%m/%d/%Y %H:%M"), datetime.strptime("20270105", "%Y%m%d")
