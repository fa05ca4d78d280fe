"""Makes deposits with a Python client, all at once, and prints how many had each outcome."""

import asyncio
import sys
from concurrent.futures import ThreadPoolExecutor

import pybank

mode, endpoint, calls, note = sys.argv[1], sys.argv[2], int(sys.argv[3]), "x" * int(sys.argv[4])


async def gather():
    async with pybank.AsyncClient(endpoint) as c:
        deposits = [c.account("ann").deposit(1, note) for _ in range(calls)]
        return await asyncio.gather(*deposits, return_exceptions=True)


if mode == "asyncio":
    outcomes = asyncio.run(gather())
else:
    with pybank.Client(endpoint) as c, ThreadPoolExecutor(50) as pool:
        futures = [pool.submit(c.account("ann").deposit, 1, note) for _ in range(calls)]
        outcomes = [f.exception() for f in futures]
errors = [o for o in outcomes if isinstance(o, BaseException)]
unknown = sum(isinstance(e, pybank.Unavailable) for e in errors)
print(*map(repr, errors), sep="\n", file=sys.stderr)
print(f"{calls - len(errors)} done, {len(errors) - unknown} refused, {unknown} unknown")
