"""Uses the client of client_types.txtar."""

import os
from datetime import UTC, datetime

import pymeter as m

c = m.Client(os.environ["SFC_ENDPOINT"])
s = c.measure()
assert repr((s.files, s.bytes_, s.ärger, s.list_, s.map, s.pairs, s.ptr)) == (
    "(9223372036854775807, 1e+16, 1e+16, [1e+20, nan], {'__proto__': [-inf]}, "
    "[(1e+16, 10000000000000000)], 1e+16)"
)
assert (s.rare, s.extra, s.secret, s.quoted) == (None, None, None, None)
assert (s.colors, s.price) == (["red"], "free")
assert repr(c.both()) == "(10000000000000000, 1e+16, 'NaN')"
ring = c.loop()
assert ring.next[0].next[0] is ring
assert c.new_meter("../é?%").state().stats.secret == 1e16
assert c.new_meter("..").state().id == ".."
assert c.year(datetime(1970, 1, 1, tzinfo=UTC), m.Visit()) == 1970
assert c.year(m.Time("0000-01-01T00:00:00Z"), m.Visit()) == 0
