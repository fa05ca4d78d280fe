"""Uses the client of client.txtar."""

import math
import os
from unittest import TestCase

import pyshelf as s

raises = TestCase().assertRaises
c = s.Client(os.environ["SFC_ENDPOINT"])
shelf, second = c.new_shelf(-(2**63)), c.new_shelf(21)
assert shelf.key == -(2**63)
with raises(s.ErrOther):
    c.new_shelf(0)
with raises(s.ErrEmpty) as caught:
    shelf.take()
assert str(caught.exception) == "Application: shelf -9223372036854775808: nothing is left"

book = s.Book(
    made=s.Time("2026-02-03T04:05:06.000000007+05:30"),
    title='a "b" <c> é \u2028 \U0001f600',
    at=s.Point(x=1, y=-2),
    home=second.key,
    pages={"p": 2**63 - 1},
    next=s.Book(pages={}, cover=b""),
    size=255,
    cover=b"\0\xff",
    where=[3, 4],
)
assert shelf.put(book) == 1
assert shelf.books() == [book]
assert str(shelf.books()[0].made) == str(book.made)
assert second.books() is None
assert shelf.next(2**64 - 2, "x", 1, 2, 3) == (2**64 - 1, "x!", shelf, 3)
assert shelf.others([shelf, 21, None]) == [second, None]
assert shelf.state_() == "fine"
assert shelf.state().books[0].at == s.Point(x=1, y=-2, hidden=0)
assert shelf.put(shelf.state().books[0]) == 2
assert [second.put(book, request_id="py"), second.put(book, request_id="py")] == [1, 1]
assert [repr(c.double(x)) for x in (-0.0, math.nan, -math.inf, 1)] == ["-0.0", "nan", "-inf", "2.0"]
for call, code in [
    (c.shelf(77).state, "NotFound"),
    (lambda: shelf.put(s.Book(size=256)), "InvalidArgument"),
    (lambda: shelf.put(s.Book(title="x" * 2**21)), "LimitExceeded"),
]:
    with raises(s.ProgramError) as caught:
        call()
    assert caught.exception.code == code, caught.exception

states = c.shelf(22).watch(timeout=600)
assert next(states) is None
c.new_shelf(22)
assert next(states) == s.ShelfState(id=22)
states.close()
