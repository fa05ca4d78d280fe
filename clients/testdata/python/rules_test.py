"""Tests the client of package odd against scripted responses, in both modes."""

import asyncio
import dataclasses
import inspect
import json
import pickle
import ssl
import time
import unittest
from datetime import UTC, datetime, timedelta, timezone
from decimal import Decimal
from unittest import mock

import client as odd
import httpx

LOST = httpx.ReadError("lost")
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # the default one takes long to load


def refusal(code, **more):
    return {"code": code, "detail": "why", **more}


class Threads(unittest.TestCase):
    def client(self, *script):
        """Returns a client that gets the given responses. A dict gets the id of its request."""
        self.script, self.requests = list(script), []
        self.addCleanup(lambda rest=self.script: self.assertEqual(rest, []))
        return self.connect(httpx.MockTransport(self.respond))

    def connect(self, transport):
        c = odd.Client("http://127.0.0.1:1", token=" secret\n", tls=TLS)
        c._t.pool.new = lambda: httpx.Client(transport=transport)
        return c

    def done(self, value):
        return value

    def take(self, values, n):
        return [next(values) for _ in range(n)]

    def respond(self, request):
        self.assertEqual(request.headers["Authorization"], "Bearer secret")
        self.requests.append(request)
        response = self.script.pop(0)
        if isinstance(response, Exception):
            raise response
        if callable(response):
            response = response(request)
        if isinstance(response, dict):
            response = json.dumps({"id": json.loads(request.content)["id"], **response})
        return httpx.Response(200, text=response) if isinstance(response, str) else response

    def ids(self):
        return [json.loads(r.content)["id"] for r in self.requests]

    def fails(self, cls, call):
        with self.assertRaises(cls) as caught:
            self.done(call())
        return caught.exception

    def test_retries_keep_the_id(self):
        c = self.client(
            LOST,
            httpx.Response(502),
            httpx.Response(429, headers={"Retry-After": "0"}),
            '{"id":"other","result":1}',
            '{"id":',
            refusal("Unavailable"),
            refusal("Overloaded"),
            {"result": 7},
        )
        self.assertEqual(self.done(c.count()), 7)
        self.assertEqual(len({r.content for r in self.requests}), 1)
        self.assertRegex(self.ids()[0], r"^call-[0-9A-V]{8}[\w-]{22}$")

    def test_only_the_program_ends_the_doubt(self):
        for problem, ends in [
            (refusal("NotFound"), False),
            (refusal("InvalidArgument", entity="T/k"), False),
            (refusal("NotFound", entity="T/k", detail="no function F"), False),
            (refusal("PermissionDenied"), False),
            (refusal("DeadlineExceeded"), False),
            (refusal("Expired"), False),
            (httpx.Response(401, json=refusal("Unauthenticated", status=401)), False),
            (refusal("NotFound", entity="T/k"), True),
            (refusal("Application"), True),
            (refusal("Conflict"), True),
        ]:
            with self.subTest(problem):
                self.fails(odd.ProgramError, lambda p=problem: self.client(p).count(request_id="a"))
                want = odd.ProgramError if ends else odd.Unavailable
                e = self.fails(want, lambda p=problem: self.client(LOST, p).count(request_id="a"))
                self.assertEqual(e.id, "a")

    def test_spent_ids_are_replaced(self):
        c = self.client(refusal("Expired"), LOST, refusal("Conflict"), {"result": 1})
        self.done(c.count())
        self.assertEqual([self.ids().index(i) for i in self.ids()], [0, 1, 1, 3])
        self.fails(odd.Unavailable, self.client(LOST, refusal("Expired")).count)

    def test_final_failures(self):
        for response in [
            httpx.Response(404, json=refusal("NotFound")),
            httpx.Response(302, headers={"Location": "/"}),
            httpx.Response(503, headers={"Retry-After": "3600"}),
            refusal("Unavailable", detail="T/k: a migration has failed"),
            refusal("Unavailable", detail="process 1 has stopped: after `sfc ps retry 1`"),
        ]:
            e = self.fails(odd.Unavailable, self.client(response).count)
            self.assertEqual([e.id], self.ids())
        self.fails(odd.Unavailable, lambda: self.client().count(timeout=0))
        self.assertEqual(self.fails(odd.Error, self.client({"result": "1"}).count).code, "Unreadable")
        c = self.client()
        self.done(c.close())
        self.fails(odd.Unavailable, c.count)

    def test_errors_have_classes(self):
        problem = refusal("Application", errors=["ErrTwo", "Error"], fields={"Short": {"Missing": 2}})
        e = self.fails(odd.ErrTwo, self.client(problem).count)
        e = pickle.loads(pickle.dumps(e))
        self.assertIsInstance(e, odd.Error_)
        self.assertNotIsInstance(e, odd.ErrOne)
        self.assertEqual((e.find(odd.Short), e.find(odd.Names)), (odd.Short(missing=2), None))
        e = self.fails(odd.Unavailable, self.client(httpx.Response(404)).count)
        self.assertEqual(pickle.loads(pickle.dumps(e)).id, e.id)

    def test_a_forked_process_has_its_own_connections(self):
        c = self.client({"result": 1}, {"result": 2}, {"result": 3})
        c._t.pool.new = new = mock.Mock(wraps=c._t.pool.new)
        self.done(c.count())
        with mock.patch("os.getpid", return_value=0):
            self.done(c.count())
            self.done(c.count())
        self.assertEqual(new.call_count, 2)

    def test_endpoints_and_timeouts(self):
        self.assertEqual(odd.Client("http://127.0.0.1:1/\n", tls=TLS)._t.endpoint, "http://127.0.0.1:1")
        self.fails(ValueError, lambda: odd.Client("http://127.0.0.1:1/#/types"))
        self.assertEqual(self.done(self.client({"result": 1}).count(timeout=2**63)), 1)

    def test_timeout_may_be_a_timedelta(self):
        c, hour = self.client({"result": 1}, '{"select":[{"entities":[]}]}'), timedelta(hours=1)
        self.assertEqual(self.done(c.count(timeout=hour)), 1)
        self.assertEqual(self.done(c.query_client(timeout=hour)).entities, [])
        self.fails(TimeoutError, lambda: c.count(timeout=timedelta()))

    def test_timeout_of_a_wait_is_no_outage(self):
        def wait(failure):
            def late(_):
                clock.monotonic = lambda: time.monotonic() + 3600
                raise failure

            with mock.patch.object(inspect.getmodule(odd.Error), "time", wraps=time) as clock:
                ref = self.client({"location": "/"}, late).client("x")
                return self.fails(odd.Unavailable, lambda: ref.await_(timeout=3600))

        e = pickle.loads(pickle.dumps(wait(httpx.ReadTimeout("silence"))))
        self.assertIsInstance(e, TimeoutError)
        self.assertRegex(str(e), "^Unavailable: the timeout has passed")
        self.assertEqual(e.id, self.ids()[0])
        self.assertNotIsInstance(wait(httpx.ConnectTimeout("down")), TimeoutError)

    def test_matches_can_be_copied(self):
        ref = self.client().client("k")
        self.assertEqual(dataclasses.asdict(odd.Match(ref, None, None))["ref"], ref)

    def test_wait_starts_nothing(self):
        running = {"location": "/"}
        c = self.client(running, LOST, refusal("Unavailable", **running), {"result": {"a": "k"}})
        self.assertEqual(self.done(c.client("x").await_(timeout=3600)), {"a": c.client("k")})
        lines = [json.loads(r.content) for r in self.requests]
        self.assertEqual([line.get("attach") for line in lines], [None, True, True, True])
        self.assertEqual((len(set(self.ids())), lines[0]["arguments"]), (1, [None]))
        self.assertIn("deadline", lines[0])

    def test_watch_reconnects(self):
        state = '{"state":{"name":"a\u2028b","Name":1}}\n'
        c = self.client(f'{{"state":null}}\n\n{state}{{"sta', LOST, state + '{"state":{"Name":2}}\n')
        want = [None, odd.ClientState(name=1, name_="a\u2028b"), odd.ClientState(name=2)]
        self.assertEqual(self.take(c.client("../?").watch(), 3), want)
        self.assertEqual(self.requests[0].url.raw_path, b"/v1/Client/%2E%2E%2F%3F?watch")

    def echo(self, request):
        head, _, rest = request.content.decode().partition(',"method":')
        return head + ',"result":' + rest.partition('"arguments":[')[2].removesuffix("]}\n") + "}"

    def test_names(self):
        attributes = [f.name for f in dataclasses.fields(odd.Names)]
        want = "x x1st class_ from_ int_ l list_ self_ user_id user_id_ class__ fix 世界 fix_"
        self.assertEqual(attributes, want.split())
        names = odd.Names(**{name: i for i, name in enumerate(attributes)})
        self.assertEqual(self.done(self.client(self.echo).echo_names(names)), names)
        sent = json.loads(self.requests[0].content)["arguments"][0]
        self.assertEqual((sent["ﬁx"], sent["fix"]), (names.fix_, names.fix))
        self.assertEqual((odd.None_, odd.I, odd.Query_), (True, 1e100, -(2**63)))
        self.assertEqual(odd.Text, '"""\\N{x}\n\0\u2028\U0001f600\'')

    def test_values(self):
        full = odd.Values(
            tree={"a": {}, "b": None},
            number=Decimal("0.1000000000000000000000001"),
            any=[10**5000, 0.1, Decimal("1.00000000000000000001"), {"$cycle": 1}, None, True],
            bytes_=b"",
            counts={"$cycle": 1},
            pairs=[(True, "k"), (False, None)],
            rare=[],
            twice=float("-inf"),
        )
        for values in [odd.Values(), full]:
            self.assertTrue(self.done(self.client(self.echo).echo(values)) == values)
        self.assertIsNot(full.grid[0][0], full.grid[0][1])
        c = self.client({"result": {"Tree": {"a": {"$cycle": 1}}}})
        tree = self.done(c.echo(odd.Values())).tree
        self.assertIs(tree["a"], tree)

    def test_bad_arguments_are_not_sent(self):
        c = self.client()
        for fields in [
            {"counts": {"a": True}},
            {"counts": {"a": None}},
            {"counts": {"a": 1.5}},
            {"counts": {1: 1}},
            {"counts": {"\ud800": 1}},
            {"bytes_": "text"},
            {"any": {1}},
            {"any": float("nan")},
            {"rare": "12"},
        ]:
            self.fails((TypeError, ValueError), lambda f=fields: c.echo(odd.Values(**f)))
        self.fails(ValueError, lambda: c.due(datetime.now(UTC).replace(tzinfo=None), None))
        self.fails(ValueError, lambda: c.count(request_id=""))
        self.fails(TypeError, lambda: c.client(1))

    def test_times(self):
        t = odd.Time("1970-01-01T01:00:00.000000007+01:00")
        self.assertEqual((t.unix_nano(), t.to_datetime()), (7, datetime(1970, 1, 1, tzinfo=UTC)))
        self.assertEqual(t, odd.Time("1969-12-31T23:30:00.000000007-00:30"))
        self.assertEqual(odd.Time().unix_nano(), -62135596800 * 10**9)
        self.assertLess(odd.Time("0000-02-29T00:00:00Z"), odd.Time())
        self.fails(ValueError, lambda: odd.Time("2026-01-01T25:00:00Z"))
        odd_zone = datetime(1970, 1, 1, tzinfo=timezone(timedelta(seconds=1)))
        self.assertEqual(odd.Time(odd_zone).unix_nano(), -(10**9))


class Asyncio(Threads):
    def setUp(self):
        self.runner = self.enterContext(asyncio.Runner())

    def connect(self, transport):
        c = odd.AsyncClient("http://127.0.0.1:1", token="secret", tls=TLS)
        c._t.pool.new = lambda: httpx.AsyncClient(transport=transport)
        return c

    def done(self, value):
        return self.runner.run(value) if inspect.iscoroutine(value) else value

    def take(self, values, n):
        async def first():
            return [await anext(values) for _ in range(n)]

        return self.done(first())


unittest.main()
