# ruff: noqa: C408, SIM118
"""Lists, dicts, sets and tuples."""

TIMES = 150


def f0(i: int, xs: list[int]):
    return xs[i]


def f1(xs: list[int], m: int | None, n: int | None):
    return xs[m:n]


def f2(k: int, xs: list[int], m: int | None, n: int | None):
    return xs[m:n:k % 5 - 2]


def f3(i: int, xs: list[int], ys: list[int], m: int | None):
    return xs + ys, xs * (i % 4 - 1), [*xs, i, *ys], xs == ys, xs < ys, xs >= ys, m in xs, xs == [], bool(xs)


def f4(i: int, j: int, xs: list[int]):
    xs[i] = j
    return xs


def f5(i: int, xs: list[int]):
    del xs[i]
    return xs


def f6(xs: list[int], ys: list[int], m: int | None, n: int | None):
    xs[m:n] = ys
    return xs


def f7(xs: list[int], ys: list[int]):
    xs[::2] = ys
    return xs


def f8(k: int, xs: list[int], m: int | None, n: int | None):
    del xs[m:n:k % 3 + 1]
    return xs


def f9(xs: list[int]):
    return xs.pop(), xs


def f10(i: int, xs: list[int]):
    return xs.pop(i), xs


def f11(i: int, j: int, xs: list[int]):
    xs.insert(i, j)
    return xs


def f12(i: int, xs: list[int]):
    xs.remove(i)
    return xs


def f13(i: int, xs: list[int]):
    return xs.index(i), xs.count(i)


def f14(xs: list[int]):
    xs.extend(xs)
    xs.reverse()
    return xs


def f15(xs: list[int], ys: list[int]):
    zs = xs
    xs += ys
    xs *= 2
    return zs, zs is xs


def f16(xs: list[int]):
    zs = xs.copy()
    xs.clear()
    return xs, zs


def f17(b: bool, xs: list[int]):
    xs.sort(key=lambda v: v % 3, reverse=b)
    return xs


def f18(fs: list[float], ws: list[str]):
    return sorted(ws, key=len), sorted(ws, key=str.lower, reverse=True), sorted(fs)


def f19(d: dict[str, int]):
    return sorted(d.items(), key=lambda item: (-(item[1] % 5), item[0]))


def f20(xs: list[int], ws: list[str]):
    return min(xs), max(ws, key=len)


def f21(s: str, xs: list[int], d: dict[str, int]):
    return max(xs, default=None), min(d, key=d.get, default=s)


def f22(i: int, xs: list[int], ws: list[str]):
    return list(enumerate(ws, i % 5)), list(zip(xs, ws)), list(map(str, xs)), list(filter(None, xs)), list(filter(lambda v: v > 1, xs))


def f23(xs: list[int], ys: list[int], ws: list[str]):
    return list(zip(xs, ys, ws, strict=True))


def f24(i: int, j: int, k: int):
    return list(range(i % 9, j % 9, k % 5 - 2)), list(reversed(range(i % 5)))


def f25(i: int, xs: list[int]):
    return any(xs), all(xs), any(v > i for v in xs)


def f26(xs: list[int]):
    return next(v for v in xs if v > 1)


def f27(d: dict[str, int]):
    return next(iter(d), None)


def f28(xs: list[int]):
    first, second = xs
    return first, second


def f29(xs: list[int]):
    first, *rest, last = xs
    return first, rest, last


def f30(i: int, j: int, k: int):
    first, *rest = i, j, k
    return first, rest


def f31(xs: list[int], ws: list[str]):
    return [(v, w) for v in xs if v > 0 for w in ws if w]


def f32(xs: list[int]):
    return [[v] * 2 for v in xs]


def f33(pair: tuple[int, str], pair2: tuple[int, str]):
    return pair[0], pair[-1], pair[:1], pair == pair2, pair < pair2, pair <= (1, "a", 2), len(pair)


def f34(i: int, j: int, k: int, m: int | None):
    return (i, j, k)[m]


def f35(i: int, j: int, s: str, m: int | None):
    return s in ("a", "b"), m in (None, 1), [v for v in (i, j)]


def f36(s: str, d: dict[str, int]):
    return d[s]


def f37(i: int, s: str, d: dict[str, int], o: str | None):
    return d.get(s), d.get(o, i), o in d, len(d), list(d), list(d.values()), list(reversed(d.items())), i in d.values(), s in d.keys()


def f38(i: int, j: int, k: int, s: str, t: str, u: str, d: dict[str, int]):
    d[s] = i
    d[t] = j
    del d[s]
    d[u] = k
    d[s] = 0
    return d, len(d)


def f39(i: int, s: str, t: str, g: dict[int, str]):
    g[i] = s
    g.pop(0, None)
    g[0] = t
    return g, len(g)


def f40(s: str, d: dict[str, int]):
    return d.pop(s), d


def f41(d: dict[str, int]):
    return d.popitem(), d


def f42(i: int, s: str, d: dict[str, int]):
    return d.setdefault(s, i), d


def f43(d: dict[str, int], e: dict[str, int]):
    d.update(e)
    d |= {"z": 1}
    return d


def f44(xs: list[int], ws: list[str], d: dict[str, int], e: dict[str, int]):
    return d | e, d == e, {**d, "a": 0, **e}, dict(d), dict(zip(ws, xs)), dict(a=1), d.copy(), dict.fromkeys(ws, 0)


def f45(s: str, d: dict[str, int]):
    d.clear()
    d[s] = 1
    return d


def f46(b: bool, c: bool, xs: list[int], ws: list[str]):
    return {(v, w): b for v, w in zip(xs, ws)} or {(0, ""): c}


def f47(d: dict[str, int]):
    return [d.pop(key) for key in d]


def f48(g: dict[int, str]):
    return {w: v for v, w in g.items()}


def f49(p: set[int], q: set[int], m: int | None):
    return p | q, p & q, p - q, p ^ q, p == q, p <= q, p > q, m in p, len(p), sorted(p)


def f50(xs: list[int], p: set[int]):
    return p.union(xs), p.intersection(xs), p.difference(xs), p.issubset(xs), p.issuperset(xs), p.isdisjoint(xs)


def f51(i: int, j: int, xs: list[int], p: set[int], q: set[int]):
    p.add(i)
    p.discard(j)
    p.update(xs)
    p -= q
    return p


def f52(i: int, p: set[int]):
    p.remove(i)
    return p


def f53(i: int, xs: list[int], ws: list[str], p: set[int], q: set[int]):
    p &= q
    p |= {i}
    return p, {v % 3 for v in xs}, set(ws)
