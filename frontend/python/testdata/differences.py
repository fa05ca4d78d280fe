"""A function for each row of the table of differences in docs/reference/python.md."""

import math
from dataclasses import dataclass
from datetime import datetime

TIMES = 1


def overflow():
    return pow(2, 63) > 0


def int_as_float():
    return str([1, 2.5])


def _deposit(n: int):
    return n is None


def none_for_a_hint():
    return _deposit({"b": 1}.get("a"))


def set_order():
    return list({8, 1})


def key_of_sort():
    xs = [2, 2, 1]
    xs.sort(key=xs.count)
    return xs


def text_of_exception():
    xs = [1]
    e = ValueError(xs)
    xs.append(2)
    return str(e)


@dataclass(order=True)
class Reading:
    value: float


def nan_in_container():
    reading = same = Reading(math.nan)
    return [[math.nan] == [math.nan], reading <= same, reading >= same]


def last_digit():
    return abs(math.sin(2.5) - 0.5984721441039565) < 1e-15


def time_of_request():
    first = datetime.now()
    return all(datetime.now() == first for _ in range(1000))


def _endless(n: int) -> int:
    return _endless(n)


def limit():
    try:
        return _endless(0)
    except RecursionError:
        return -1


def outside_at_run_time():
    n = -1
    try:
        return 2**n
    except Exception:  # noqa: BLE001
        return 0
