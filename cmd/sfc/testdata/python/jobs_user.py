"""Uses the client of called.txtar. More calls wait through the crash than have connections."""

import asyncio
import itertools
import os
from unittest import TestCase

import httpx
import pyjobs as jobs

raises = TestCase().assertRaisesRegex
responses = itertools.count(1)


def lose(_):
    if next(responses) % 3 == 0:
        raise httpx.ReadError("lost")


with jobs.Client(os.environ["SFC_ENDPOINT"]) as c:
    c._t.pool.new = lambda: httpx.Client(event_hooks={"response": [lose]})
    job = c.new_job("py")
    with raises(jobs.ErrLate, "late"):
        job.await_(0)
    with raises(jobs.ProgramError, "^Panic"):
        c.nap(0)
    assert c.start_nap(1).wait() == 1
    handle = job.start_await(3600, request_id='py/"?')
    with raises(jobs.ProgramError, "has called Job.Await"):
        c.attach_flash(handle.id).cancel()
    with raises(jobs.ProgramError, "^NotFound"):
        c.attach_nap("unknown").wait()
    with raises(jobs.Unavailable, "^Unavailable"):
        handle.wait(timeout=0.05)
    handle.cancel()
    with raises(jobs.ProgramError, "context canceled"):
        c.attach_job_await(handle.id).wait()


async def main():
    async with jobs.AsyncClient(os.environ["SFC_ENDPOINT"]) as c:
        job = c.job("py")
        handles = await asyncio.gather(*(job.start_await(3600) for _ in range(99)))
        waits = [asyncio.create_task(h.wait()) for h in handles]
        assert await c.nap(1) == 1
        waits.append(asyncio.create_task(job.await_(3600, timeout=600)))
        async for state in c.job("restarted").watch():
            if state:
                break
        await job.open()
        results = await asyncio.gather(*waits)
        assert len({n for n, _ in results}) == 100
        assert await results[0][1].add() == 103


asyncio.run(main())
