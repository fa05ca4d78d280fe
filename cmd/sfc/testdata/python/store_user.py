"""Uses the client of client_queries.txtar."""

import asyncio
import os
from unittest import TestCase

import pystore as s

raises = TestCase().assertRaises
assert (s.Name, s.Most, s.Whole, s.StockHigh) == ('a "store"', 2**64 - 1, 2.0, 2)
c = s.Client(os.environ["SFC_ENDPOINT"])
bins = [c.add(2**62 + i, 2**60 + i, s.StockHigh) for i in range(3)]
ours = f"Left >= {2**60}"
page = c.query_bin(where=ours, order="Left", descending=True, limit=2, after=None)
assert [m.ref for m in page.entities] == [bins[2], bins[1]]
assert page.entities[0].state == s.BinState(id=2**62 + 2, left=2**60 + 2, level=2)
assert c.query_bin(where=ours, sum="Left", group="Level").groups == [s.Group(2, 3, 3 * 2**60 + 3)]
assert c.query_bin(where="Left == n", args={"n": 2**60 + 1}, count=True).groups[0].count == 1
assert [m.ref.count() for m in c.list_bin(where=ours, limit=1)] == [2**60 + i for i in range(3)]
with raises(s.ProgramError):
    c.query_bin(where="Missing > 1")
with raises(s.ProgramError) as caught:
    c.take(bins[0], 2**60 + 5)
assert caught.exception.find(s.Short) == s.Short(missing=5, bin=2**62, color="red", share=1e20)
assert caught.exception.find(s.Closed) is None


async def main():
    async with s.AsyncClient(os.environ["SFC_ENDPOINT"]) as c:
        assert [await m.ref.state() async for m in c.list_bin(where=ours, limit=2)] == [
            b.state() for b in bins
        ]


asyncio.run(main())
