"""The part of a client that is the same for all programs: values, errors and requests.

The rules for requests are generators, called plans, that do no I/O. They yield steps,
which Transport carries out in threads, and AsyncTransport with asyncio.
"""

from __future__ import annotations

import asyncio
import base64
import contextlib
import dataclasses
import email.utils
import functools
import json
import math
import os
import random
import re
import secrets
import ssl
import threading
import time
import urllib.parse
from collections.abc import AsyncGenerator, Callable, Generator, Mapping, Sequence
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from typing import Any, ClassVar, Self, TypedDict

import httpx

type Timeout = float | timedelta | None  # a number counts seconds

# Values

RFC3339 = re.compile(
    r"(\d{4})-(\d\d)-(\d\d)T([01]\d|2[0-3]):([0-5]\d):([0-5]\d)(?:\.(\d{1,9}))?"
    r"(?:Z|([+-])(\d\d):(\d\d))",
    re.ASCII,
)


@functools.total_ordering
class Time:
    """An instant with nanoseconds and an offset from UTC. Comparisons ignore the offset."""

    def __init__(self, value: str | datetime = "0001-01-01T00:00:00Z") -> None:
        """Takes RFC 3339 text or an aware datetime. The default is the zero time of Go."""
        if isinstance(value, datetime):
            offset = value.utcoffset()
            if offset is None:
                raise ValueError(f"datetime {str(value)!r} has no time zone: set its tzinfo")
            if offset % timedelta(minutes=1):  # RFC 3339 has no such offsets
                value = value.astimezone(UTC)
            value = value.isoformat()
        match = RFC3339.fullmatch(value)
        if not match:
            raise ValueError(f"time {value!r}: want RFC 3339, such as 2026-02-03T04:05:06Z")
        year, month, day, hour, minute, second = map(int, match.groups()[:6])
        # Python has no year 0, but the calendar repeats after 400 years.
        days = (date(2000 + year % 400, month, day) - date(1970, 1, 1)).days
        days += (year // 400 - 5) * 146097
        east = int(match[8] + "1") * (60 * int(match[9]) + int(match[10])) if match[8] else 0
        seconds = ((days * 24 + hour) * 60 + minute - east) * 60 + second
        self._text = value
        self._nanoseconds = seconds * 10**9 + int((match[7] or "").ljust(9, "0"))

    def unix_nano(self) -> int:
        """Returns the nanoseconds since the beginning of 1970 in UTC."""
        return self._nanoseconds

    def to_datetime(self) -> datetime:
        """Returns an aware datetime, which drops the digits after the microseconds."""
        return datetime.fromisoformat(self._text)

    def __str__(self) -> str:
        return self._text

    def __repr__(self) -> str:
        return f"Time({self._text!r})"

    def __hash__(self) -> int:
        return hash(self._nanoseconds)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Time) and self._nanoseconds == other._nanoseconds

    def __lt__(self, other: Time) -> bool:
        return self._nanoseconds < other._nanoseconds


# A shape says how a value is written as JSON. It is one of:
#
#   "any", "bool", "bytes", "decimal", "float", "int", "str", "time"
#   ("optional", shape), ("list", shape), ("dict", shape), ("tuple", shape, ...)
#   ("alias", name), for a name in ALIASES
#   a class in STRUCTS
#   a class of references
#   ("key", class of references), for a reference that arrives as its key
type Shape = Any

# The fields of structs: attribute, name in JSON, shape, and when the field is sent.
# That is "always", "required" (always, and the field has no default), "set" (unless it is None) or
# "never".
STRUCTS: dict[type, list[tuple[str, str, Shape, str]]] = {}
ALIASES: dict[str, Shape] = {}
SCALARS: dict[str, type] = {"bool": bool, "int": int, "str": str}
NOT_FINITE = {"nan": "NaN", "inf": "+Inf", "-inf": "-Inf"}


def quote(text: str) -> str:
    # With escapes, the program would replace lone surrogates. Now str.encode refuses them.
    return json.dumps(text, ensure_ascii=False)


def is_number(value: object) -> bool:
    return isinstance(value, int | float | Decimal) and not isinstance(value, bool)


def shape_of(value: object) -> Shape:
    """Returns the shape in which a value is sent where the program takes any value."""
    if isinstance(value, Reference):
        return type(value)
    if isinstance(value, float):
        if not math.isfinite(value):  # it would arrive as a string
            raise ValueError(f"{value} has no JSON form here: pass it as a parameter of type float")
        return "float"
    kinds: list[tuple[Any, Shape]] = [
        (bool, "bool"),
        (int, "int"),
        (str, "str"),
        (Decimal, "decimal"),
        (bytes | bytearray, "bytes"),
        (Time | datetime, "time"),
        (Mapping, ("dict", "any")),
        (Sequence, ("list", "any")),
    ]
    return next((shape for kind, shape in kinds if isinstance(value, kind)), type(value))


def encode(value: Any, shape: Shape, where: str) -> str:
    """Returns a value as JSON. It refuses what the program might take for another value."""
    match shape:
        case ("optional", inner):
            return "null" if value is None else encode(value, inner, where)
        case "any":
            return "null" if value is None else encode(value, shape_of(value), where)
        case ("alias", name):
            return encode(value, ALIASES[name], where)
        case ("key", cls):
            return encode(value, cls, where)
        case "bool" if isinstance(value, bool):
            return "true" if value else "false"
        case "str" if isinstance(value, str):
            return quote(value)
        case "int" if is_number(value) and isinstance(value, int):
            return str(Decimal(value))  # str alone limits the number of digits
        case "float" if is_number(value):
            text = repr(float(value))
            return quote(NOT_FINITE[text]) if text in NOT_FINITE else text
        case "decimal" if is_number(value) and Decimal(str(value)).is_finite():
            return str(Decimal(str(value)))
        case "bytes" if isinstance(value, bytes | bytearray):
            return quote(base64.b64encode(value).decode())
        case "time" if isinstance(value, Time | datetime):
            return quote(str(value if isinstance(value, Time) else Time(value)))
        case ("list", item) if isinstance(value, Sequence) and not isinstance(value, str):
            return encode(tuple(value), ("tuple", *[item] * len(value)), where)
        case ("tuple", *items) if isinstance(value, tuple | list) and len(value) == len(items):
            parts = [encode(v, items[i], f"{where}[{i}]") for i, v in enumerate(value)]
            return "[" + ",".join(parts) + "]"
        case ("dict", item) if isinstance(value, Mapping):
            parts = [
                encode(k, "str", f"a key of {where}") + ":" + encode(v, item, f"{where}[{k!r}]")
                for k, v in value.items()
            ]
            return "{" + ",".join(parts) + "}"
        case type() if issubclass(shape, Reference):
            if isinstance(value, Reference) and value._type == shape._type:
                value = value.key
            return encode(value, shape._key, where)
        case type() if shape in STRUCTS and isinstance(value, shape):
            parts = [
                quote(name) + ":" + encode(getattr(value, attribute), item, f"{where}.{attribute}")
                for attribute, name, item, sent in STRUCTS[shape]
                if sent != "never" and (sent != "set" or getattr(value, attribute) is not None)
            ]
            return "{" + ",".join(parts) + "}"
        case type() if shape not in STRUCTS:
            shape = "a value with a JSON form"
    want = shape[0] if isinstance(shape, tuple) else getattr(shape, "__name__", shape)
    raise TypeError(f"{where} is {value!r:.100}: want {want}")


def parse(text: bytes) -> dict[str, Any]:
    """Returns the object in a response, with exact numbers. It is empty if there is none."""

    def integer(digits: str) -> int | Decimal:
        return Decimal(digits) if digits == "-0" else int(Decimal(digits))

    try:
        value = json.loads(text, parse_float=Decimal, parse_int=integer)
    except ValueError:
        return {}
    except RecursionError:
        raise Lost("the response is nested too deeply: see sys.setrecursionlimit", False) from None
    return value if isinstance(value, dict) else {}


def plain(value: Any) -> Any:
    """Returns parsed JSON with floats in place of the decimals whose digits they keep."""
    if isinstance(value, list):
        return [plain(v) for v in value]
    if isinstance(value, dict):
        return {k: plain(v) for k, v in value.items()}
    if isinstance(value, Decimal) and Decimal(repr(float(value))) == value:
        return float(value)
    return value


def is_cycle(value: Any, shape: Shape) -> bool:
    """Reports whether a value stands for one around it. In some maps, it can be an entry."""
    if not isinstance(value, dict) or len(value) != 1 or type(value.get("$cycle")) is not int:
        return False
    match shape:
        case ("dict", item):
            try:
                decode(value["$cycle"], item, None, [])
            except ValueError:
                return True
            return False
        case type() if shape in STRUCTS:
            return all(name != "$cycle" for _, name, _, _ in STRUCTS[shape])
    return bool(shape[0] == "list") if isinstance(shape, tuple) else False


def decode(value: Any, shape: Shape, transport: Any, outer: list[Any]) -> Any:
    """Returns the value that parsed JSON stands for. outer has the values around it."""
    if is_cycle(value, shape) and 0 < value["$cycle"] <= len(outer):
        return outer[-value["$cycle"]]
    into: Any
    match shape:
        case ("optional", inner):
            return None if value is None else decode(value, inner, transport, outer)
        case "any":
            return plain(value)
        case ("alias", name):
            return decode(value, ALIASES[name], transport, outer)
        case ("key", cls):
            return decode(value, cls._key, transport, outer)
        case "bool" | "int" | "str" if type(value) is SCALARS[shape]:
            return value
        case "float" if is_number(value) or value in NOT_FINITE.values():
            return float(value)
        case "decimal" if is_number(value):
            return Decimal(value)
        case "bytes" if isinstance(value, str):
            return base64.b64decode(value, validate=True)
        case "time" if isinstance(value, str):
            return Time(value)
        case ("tuple", *items) if isinstance(value, list) and len(value) == len(items):
            outer = [*outer, None]
            return tuple(decode(v, items[i], transport, outer) for i, v in enumerate(value))
        case ("list", item) if isinstance(value, list):
            outer = [*outer, into := []]
            into.extend([decode(v, item, transport, outer) for v in value])
            return into
        case ("dict", item) if isinstance(value, dict):
            outer = [*outer, into := {}]
            into.update({k: decode(v, item, transport, outer) for k, v in value.items()})
            return into
        case type() if issubclass(shape, Reference):
            return shape(transport, decode(value, shape._key, transport, outer))
        case type() if isinstance(value, dict):
            required = {attribute: None for attribute, _, _, sent in STRUCTS[shape] if sent == "required"}
            outer = [*outer, into := shape(**required)]
            for attribute, name, item, _ in STRUCTS[shape]:
                if name in value:
                    setattr(into, attribute, decode(value[name], item, transport, outer))
            return into
    want = shape[0] if isinstance(shape, tuple) else getattr(shape, "__name__", shape)
    raise ValueError(f"got {value!r:.100}, want {want}")


def expect(value: Any, shape: Shape, transport: Any, what: str, request_id: str = "") -> Any:
    """Is like decode for a whole value. what begins the message of the error."""
    try:
        return decode(value, shape, transport, [])
    except (ValueError, OverflowError, RecursionError) as e:
        detail = f"{what} cannot be read ({e}): is this client of the same version as the program?"
        raise Error({"code": "Unreadable", "detail": detail, "id": request_id}) from e


# Errors


class Error(Exception):
    """The base of the client's errors. Its own code is Unreadable: a call has run, but its
    result, or a state, does not have the type that this client expects."""

    def __init__(self, problem: Mapping[str, Any]) -> None:
        super().__init__(problem)
        self.code: str = problem["code"]
        self.message: str = problem.get("detail", "")
        self.id: str = problem.get("id", "")  # of the request
        self.entity: str = problem.get("entity", "")  # Type/key
        self.method: str = problem.get("method", "")
        self.at: str = problem.get("at", "")  # file:line in the program
        self.hint: str = problem.get("hint", "")  # what to do about an exceeded limit
        self.errors: list[str] = problem.get("errors") or []  # names of error variables
        self.fields: dict[str, Any] = plain(problem.get("fields") or {})  # JSON, by error type

    def __str__(self) -> str:
        return f"{self.code}: {self.message}"


class ProgramError(Error):
    """The program has refused a request or rolled it back. The steps that a process has taken
    keep their effects. Each error variable of the program is a subclass."""

    def __reduce__(self) -> tuple[Any, ...]:
        return error_of, self.args, vars(self)  # pickle cannot find a class with several bases

    def find[T](self, cls: type[T]) -> T | None:
        """Returns the value of an error type of the program that the error is or wraps."""
        for name, value in (self.args[0].get("fields") or {}).items():
            if ERROR_TYPES.get(name) is cls:
                found: T = expect(value, cls, None, f"the error {name}", self.id)
                return found
        return None


class Unavailable(Error):
    """The outcome is unknown: a call may or may not have run. Repeat it with the same id."""


class Lost(Unavailable):
    """There is no response of the program. No status of a proxy proves that nothing has run."""

    def __init__(self, detail: str, temporary: bool = True, after: float = 0) -> None:
        super().__init__({"code": "Unavailable", "detail": detail})
        self.args = (detail,)
        self.temporary = temporary
        self.after = after  # the pause that a proxy has asked for


class TimedOut(Lost, TimeoutError):
    """The caller's timeout has passed, and no failure is to blame."""

    def __init__(
        self, detail: str = "the timeout has passed, which cancels nothing that has started"
    ) -> None:
        super().__init__(detail, False)


ERROR_VARIABLES: dict[str, type[ProgramError]] = {}
ERROR_TYPES: dict[str, type] = {}


def error_of(problem: Mapping[str, Any]) -> Error:
    """Returns the error in a response. It is an instance of each error variable that it wraps."""
    if problem["code"] == "Unavailable":
        return Unavailable(problem)
    names = problem.get("errors") or []
    bases = tuple(cls for name, cls in ERROR_VARIABLES.items() if name in names) or (ProgramError,)
    cls: type[ProgramError] = bases[0] if len(bases) == 1 else type("ProgramError", bases, {})
    return cls(problem)


def has_stopped(e: Error) -> bool:
    """Reports whether a process has had effects, and only an operator can make it go on."""
    return e.code != "Application" and " has stopped: after `sfc ps retry " in e.message


def repeatable(e: Error) -> bool:
    """Reports whether what has ended with an error can end otherwise if it is tried again."""
    if isinstance(e, Lost):
        return e.temporary
    passing = e.code == "Unavailable" and ": a migration has " not in e.message
    return (passing or e.code == "Overloaded") and not has_stopped(e)


def is_mismatch(e: Error) -> bool:
    """Reports whether the program may lack the method, or take other arguments."""
    missing = e.code == "NotFound" and (not e.entity or e.message.startswith("no function "))
    return not e.at and (missing or e.code == "InvalidArgument")


# The codes with which a program refuses a request before it looks whether that has run earlier.
UNAWARE = ("Overloaded", "DeadlineExceeded", "Expired", "Unauthenticated", "PermissionDenied")

# Queries


class Query(TypedDict, total=False):
    """Selects entities of a type: without any member all, in the order of their keys."""

    where: str  # a CEL expression over the fields of the state, by their names in JSON
    order: str  # the field by which the entities are ordered
    descending: bool
    limit: int  # the length of a page: at most 1000, and 100 by default
    after: str | None  # next of the previous page
    count: bool  # asks for a group with the number of entities, instead of them
    sum: str  # likewise, with the sum of this field
    group: str  # likewise, with a group for each value of this field or expression
    args: dict[str, Any]  # values that the expressions can name, such as a user's text


@dataclasses.dataclass
class Match[R, S]:
    """An entity that a query has found. If its state is unreadable, error says why."""

    ref: R
    state: S | None
    error: str | None


@dataclasses.dataclass
class Group:
    """A summary of entities. value is that of the field by which they are grouped."""

    value: Any
    count: int
    sum: Any  # a number, None, or the text that the type of the field shows


@dataclasses.dataclass
class Page[R, S]:
    """The result of a query, from one snapshot. next is None on the last page."""

    entities: list[Match[R, S]]
    groups: list[Group]
    next: str | None


# Plans

# Times in seconds. The pause doubles with each attempt.
FIRST_PAUSE = 0.01
MAX_PAUSE = 2.0
PATIENCE = 15.0  # after the first failure, if there is no timeout
SILENCE = 15.0  # the program sends something every five seconds
QUERY_SILENCE = 300.0  # but not during a query

MAX_REQUESTS = 32  # at a time, besides subscriptions and waits
MAX_WAITS = 64  # for processes, each with a connection; further ones poll


@dataclasses.dataclass
class Open:
    """A step that sends a request, and returns the response without its body."""

    request: httpx.Request
    queued: bool  # whether it counts toward MAX_REQUESTS
    left: float | None  # how long it may wait for its turn


class Read:
    """A step that returns the next part of the body, which is empty at the end."""


@dataclasses.dataclass
class Sleep:
    """A step that waits."""

    seconds: float


@dataclasses.dataclass
class Emit:
    """A step that hands a value to the caller."""

    value: Any


type Plan[T] = Generator[Open | Read | Sleep | Emit, Any, T]


def emit(plan: Plan[Any]) -> Plan[None]:
    yield Emit((yield from plan))


def seconds_of(timeout: Timeout) -> float | None:
    return timeout.total_seconds() if isinstance(timeout, timedelta) else timeout


class Attempts:
    """The time that one operation has, and the pauses between its attempts."""

    def __init__(self, timeout: Timeout, patience: float = PATIENCE) -> None:
        timeout = seconds_of(timeout)
        # Neither locks nor datetime take a timeout such as sys.maxsize.
        self.end = math.inf if timeout is None or timeout > 1e9 else time.monotonic() + timeout
        self.patience = patience if timeout is None else math.inf
        self.give_up = math.inf
        self.pause = FIRST_PAUSE

    def left(self) -> float:
        """Returns the seconds until the timeout, and fails if there are none."""
        left = self.end - time.monotonic()
        if left <= 0:
            raise TimedOut
        return left

    def rest(self, e: Error | None = None) -> Plan[None]:
        """Pauses before the next attempt. It raises e if there is no time for one."""
        now = time.monotonic()
        if e and now >= self.end and isinstance(e.__cause__, httpx.ReadTimeout | TimeoutError):
            late = TimedOut()  # the timeout has cut the attempt short
            late.id = e.id
            raise late from None
        self.give_up = min(self.give_up, self.end, now + self.patience)
        least = e.after if isinstance(e, Lost) else 0
        if e and now + least >= self.give_up:
            raise e
        pause = least + self.pause * (1 + random.random()) / 2
        yield Sleep(max(0, min(pause, self.give_up - now)))
        if e and time.monotonic() >= self.end:
            raise e
        self.pause = min(2 * self.pause, MAX_PAUSE)


def seconds_until(http_date: str) -> float:
    try:
        return email.utils.parsedate_to_datetime(http_date).timestamp() - time.time()
    except (ValueError, OverflowError):
        return 0


def check_id(request_id: object) -> None:
    if not isinstance(request_id, str) or not re.fullmatch(r"[!-~]{1,255}", request_id):
        raise ValueError(f"request id {request_id!r}: want 1 to 255 visible ASCII characters")


def segment(text: object) -> str:
    return urllib.parse.quote(str(text), safe="").replace(".", "%2E")  # . and .. would be resolved


@dataclasses.dataclass
class Call:
    """A call of a function or method."""

    method: str
    key: str | None
    arguments: Sequence[tuple[str, Any, Shape]]  # name, value and shape
    request_id: str | None
    timeout: Timeout


class Rules:
    """The plans of a client."""

    def __init__(self, endpoint: str, token: str | None) -> None:
        url = urllib.parse.urlsplit(endpoint := endpoint.strip())
        if url.scheme not in ("http", "https") or not url.hostname or set(endpoint) & set("?#"):
            raise ValueError(f"endpoint {endpoint!r}: want a URL such as http://127.0.0.1:8484")
        self.endpoint = endpoint.rstrip("/")
        self.headers = {"Content-Type": "application/x-ndjson"}
        if token := (token or "").strip():
            if not re.fullmatch(r"[!-~]+", token):
                raise ValueError("the token has other characters than visible ones of ASCII")
            self.headers["Authorization"] = f"Bearer {token}"
        self.ahead = 0.0  # how far the clock of the program is ahead of the one here
        self.waits = threading.Semaphore(MAX_WAITS)  # nothing blocks on it
        self.closed = False

    def lost(self, e: Exception) -> Lost:
        """Returns the error for a step that has failed."""
        cause: BaseException | None = e
        while cause and not isinstance(cause, ssl.SSLCertVerificationError):
            cause = cause.__cause__ or cause.__context__
        error = Lost(f"no response: {e!r}", not cause and not self.closed)
        error.__cause__ = e
        return error

    def new_id(self) -> str:
        """Returns a request id. It has the time, so the program can forget it after a day."""
        second = int(time.time() + self.ahead).to_bytes(5)
        return f"call-{base64.b32hexencode(second).decode()}{secrets.token_urlsafe(16)}"

    def open(
        self, a: Attempts, path: str, body: bytes | None, queued: bool, silence: float = SILENCE
    ) -> Plan[None]:
        """Sends a POST, or without a body a GET. It fails unless the status is 200."""
        if self.closed:
            raise Lost("the client is closed", False)
        left = a.left()
        request = httpx.Request(
            "GET" if body is None else "POST",
            self.endpoint + path,
            content=body,
            headers=self.headers,
            extensions={"timeout": httpx.Timeout(min(left, silence)).as_dict()},
        )
        response: httpx.Response = yield Open(request, queued, left if left < math.inf else None)
        self.ahead = seconds_until(response.headers.get("Date", ""))
        status = response.status_code
        if status == 200:
            return
        text = yield from self.read(a)
        problem = parse(text)
        if problem.get("code") and problem.get("status") == status:
            raise error_of(problem)
        after = response.headers.get("Retry-After", "")
        raise Lost(
            f"status {status}: {text[:200].decode(errors='replace')!r}",
            status >= 500 or status in (408, 425, 429),
            int(after) if re.fullmatch(r"[0-9]{1,9}", after) else max(0, seconds_until(after)),
        )

    def read(self, a: Attempts) -> Plan[bytes]:
        """Returns the body of the response."""
        parts = []
        while part := (yield Read()):
            parts.append(part)
            if part.isspace():  # a heartbeat
                a.left()
        return b"".join(parts)

    def fetch(
        self, path: str, body: bytes | None, member: str, timeout: Timeout, silence: float
    ) -> Plan[Any]:
        """Returns a member of the response to a request that can be repeated without an id."""
        a = Attempts(timeout)
        while True:
            try:
                yield from self.open(a, path, body, True, silence)
                text = yield from self.read(a)
                if member not in (answer := parse(text)):
                    raise Lost(f"the response is not from the program: {text[:200]!r}")
                return answer[member]
            except Error as e:
                if not repeatable(e):
                    raise
                yield from a.rest(e)

    def send(self, a: Attempts, request_id: str, rest: bytes, queued: bool) -> Plan[dict[str, Any]]:
        """Sends a call once, as a stream of one line, whose response has heartbeats."""
        # The id comes first, so that the program finds it even in a line that is too long.
        line = b'{"id":%s,%s}\n' % (quote(request_id).encode(), rest)
        yield from self.open(a, "/v1/requests", line, queued)
        text = yield from self.read(a)
        answer = parse(text)
        ours = answer.get("id") == request_id
        if ours and (answer.get("location") or "result" in answer):
            return answer
        # The program cannot repeat the id of a line that it cannot read.
        if (ours and answer.get("code")) or answer.get("code") == "InvalidArgument":
            raise error_of(answer)
        raise Lost(f"the response is incomplete, or not from the program: {text[:200]!r}")

    def request(self, c: Call, a: Attempts, process: bool) -> Plan[dict[str, Any]]:
        """Sends a call until it has a response. It takes effect at most once.

        Once an attempt may have run, only a response for which the program has looked up the
        id ends the doubt.
        """
        chosen = c.request_id is not None
        if chosen:
            check_id(c.request_id)
        rest = f'"method":{quote(c.method)}'
        if c.key is not None:
            rest += f',"key":{quote(c.key)}'
        if process:
            rest += ',"async":true'
        if a.end < math.inf:
            deadline = datetime.now(UTC) + timedelta(seconds=a.end - time.monotonic())
            rest += f',"deadline":"{deadline.isoformat()}"'
        values = [encode(v, s, f"argument {name} of {c.method}") for name, v, s in c.arguments]
        line = f'{rest},"arguments":[{",".join(values)}]'.encode()

        request_id, sent = c.request_id or self.new_id(), False
        doubt: Error | None = None  # the last error after which the call may have run
        while True:
            try:
                return (yield from self.send(a, request_id, line, True))
            except Error as e:
                error = e
            answered, again = error.id == request_id, repeatable(error)
            error.id = request_id
            # An id can only have expired at once if the clock here is wrong.
            spent = error.code == "Conflict" or (error.code == "Expired" and not sent)
            sent = True
            if has_stopped(error):
                raise error
            if isinstance(error, Unavailable):
                doubt = error
            elif answered and spent and not chosen:  # final for the id, and the call has not run
                request_id, sent, doubt, again = self.new_id(), False, None, True
            elif doubt and answered and is_mismatch(error):  # another version may have run it
                detail = f"{doubt.message}; its repetition was refused with {error}"
                error = Unavailable({"code": "Unavailable", "detail": detail, "id": request_id})
            elif doubt and (not answered or error.code in UNAWARE):
                error = doubt
            if not again:
                raise error
            yield from a.rest(error)

    def call(self, c: Call, result: Shape, process: bool = False) -> Plan[Any]:
        """Returns the result of a call."""
        a = Attempts(c.timeout)
        answer = yield from self.request(c, a, process)
        if answer.get("location"):
            left = None if c.timeout is None else a.end - time.monotonic()
            return (yield from self.wait(c.method, answer["id"], result, left))
        return self.result(c.method, answer, result)

    def start(self, c: Call) -> Plan[str]:
        """Starts a process, and returns the id of the request."""
        answer = yield from self.request(c, Attempts(c.timeout), True)
        return str(answer["id"])

    def result(self, method: str, answer: dict[str, Any], shape: Shape) -> Any:
        if shape is None:
            return None
        what = f"{method} has run, but its result"
        return expect(answer["result"], shape, self, what, answer["id"])

    def wait(self, method: str, request_id: str, result: Shape, timeout: Timeout) -> Plan[Any]:
        """Returns the result of a process, which outlasts any failure of the server."""
        a = Attempts(timeout, math.inf)
        while True:
            failure = None
            held = self.waits.acquire(blocking=False)
            try:
                how = f'"wait":{max(1, int(min(a.left(), 25)))}' if held else '"async":true'
                line = f'"method":{quote(method)},"attach":true,{how}'.encode()
                answer = yield from self.send(a, request_id, line, not held)
                if not answer.get("location"):
                    return self.result(method, answer, result)
                a.pause = FIRST_PAUSE if held else MAX_PAUSE
            except Error as e:
                e.id = request_id
                if not repeatable(e):
                    raise
                failure = e
            finally:
                if held:
                    self.waits.release()
            yield from a.rest(failure)

    def cancel(self, method: str, request_id: str, timeout: Timeout) -> Plan[None]:
        path = f"/v1/requests/{segment(request_id)}/cancel?method={segment(method)}"
        yield from self.fetch(path, b"", "result", timeout, SILENCE)

    def state(self, ref: Reference[Any], timeout: Timeout) -> Plan[Any]:
        state = yield from self.fetch(ref._path(), None, "state", timeout, SILENCE)
        return expect(state, ref._state, self, f"the state of {ref!r}")

    def watch(self, ref: Reference[Any], timeout: Timeout) -> Plan[None]:
        """Emits the states of an entity. If the connection breaks, it opens another."""
        a, last = Attempts(timeout, math.inf), b""
        while True:
            try:
                yield from self.open(a, ref._path() + "?watch", None, False)
                begun: list[bytes] = []
                while part := (yield Read()):
                    *ends, rest = part.split(b"\n")
                    for end in ends:
                        line, begun, a.pause = b"".join([*begun, end]), [], FIRST_PAUSE
                        if not line or line == last:
                            continue
                        if (answer := parse(line)).get("code"):
                            raise error_of(answer)
                        if "state" not in answer:
                            raise Lost(f"the response is not from the program: {line[:200]!r}")
                        last, shape = line, ("optional", ref._state)
                        yield Emit(expect(answer["state"], shape, self, f"the state of {ref!r}"))
                    begun.append(rest)
                    a.left()
                raise Lost("the program has closed the connection")
            except Error as e:
                if not repeatable(e):
                    raise
                yield from a.rest(e)

    def query(
        self, cls: type[Reference[Any]], query: Query, timeout: Timeout
    ) -> Plan[Page[Any, Any]]:
        selection = {k: v for k, v in query.items() if v is not None} | {"type": cls._type}
        body = encode({"select": [selection]}, "any", "the query").encode()
        timeout = seconds_of(timeout)
        silence = QUERY_SILENCE if timeout is None else max(min(timeout, 1e9), QUERY_SILENCE)
        (found,) = yield from self.fetch("/query", body, "select", timeout, silence)
        page: Page[Any, Any] = Page([], [], found.get("next") or None)
        for g in plain(found.get("groups") or []):
            page.groups.append(Group(g.get("value"), g["count"], g.get("sum")))
        for entity in found["entities"]:
            ref = cls(self, SCALARS[cls._key](entity["key"]))
            state, error = None, entity.get("error")
            if error is None:
                try:
                    state = expect(entity.get("state"), cls._state, self, "the state")
                except Error as e:
                    error = e.message
            page.entities.append(Match(ref, state, error))
        return page

    def pages(self, cls: type[Reference[Any]], query: Query, timeout: Timeout) -> Plan[None]:
        """Emits the entities on all pages."""
        while True:
            page = yield from self.query(cls, query, timeout)
            for match in page.entities:
                yield Emit(match)
            if page.next is None:
                return
            query = {**query, "after": page.next}


# Transports


class Pool[T]:
    """Lends clients of httpx, each to one request at a time. If requests share one, its work
    for each of them grows with the square of the number of connections."""

    def __init__(self, new: Callable[[], T]) -> None:
        self.new = new
        self.idle: list[T] = []
        self.all: set[T] = set()
        self.pid = os.getpid()

    def take(self) -> T:
        if self.pid != os.getpid():  # after a fork, processes would read each other's responses
            self.idle, self.all, self.pid = [], set(), os.getpid()
        try:
            return self.idle.pop()
        except IndexError:
            self.all.add(http := self.new())
            return http

    def keep(self, http: T, closed: bool) -> bool:
        """Takes a client back. If it returns False, the caller must close that."""
        if closed or len(self.idle) >= MAX_REQUESTS + MAX_WAITS:
            self.all.discard(http)
            return False
        self.idle.append(http)
        return True


# httpx raises RuntimeError if another thread has closed the client.
FAILURES = (httpx.HTTPError, OSError, RuntimeError)


class Transport(Rules):
    """Carries out plans in the threads of their callers."""

    def __init__(self, endpoint: str, token: str | None, tls: ssl.SSLContext | None) -> None:
        super().__init__(endpoint, token)
        context = tls or httpx.create_ssl_context()
        self.pool = Pool(lambda: httpx.Client(verify=context))
        self.turns = threading.Semaphore(MAX_REQUESTS)

    def give_back(self, http: httpx.Client) -> None:
        if not self.pool.keep(http, self.closed):
            http.close()

    def run(self, plan: Plan[Any]) -> Any:
        """Returns what a plan returns."""
        (result,) = self.stream(emit(plan))
        return result

    def stream(self, plan: Plan[None]) -> Generator[Any]:
        """Yields what a plan emits."""
        resume: Callable[[Any], Open | Read | Sleep | Emit] = plan.send
        reply: Any = None
        with contextlib.closing(plan), contextlib.ExitStack() as exchange:
            while True:
                try:
                    step = resume(reply)
                except StopIteration:
                    return
                resume, reply = plan.send, None
                if isinstance(step, Emit):
                    yield step.value
                    continue
                try:
                    if isinstance(step, Sleep):
                        exchange.close()
                        time.sleep(step.seconds)
                    elif isinstance(step, Open):
                        if step.queued:
                            if not self.turns.acquire(timeout=step.left):
                                raise TimeoutError
                            exchange.callback(self.turns.release)
                        exchange.callback(self.give_back, http := self.pool.take())
                        reply = http.send(step.request, stream=True)
                        exchange.callback(reply.close)
                        parts = reply.iter_bytes()
                    elif not (reply := next(parts, b"")):
                        exchange.close()
                except FAILURES as e:
                    resume, reply = plan.throw, self.lost(e)


class AsyncTransport(Rules):
    """Carries out plans with asyncio."""

    def __init__(self, endpoint: str, token: str | None, tls: ssl.SSLContext | None) -> None:
        super().__init__(endpoint, token)
        context = tls or httpx.create_ssl_context()
        self.pool = Pool(lambda: httpx.AsyncClient(verify=context))
        self.turns = asyncio.Semaphore(MAX_REQUESTS)

    async def give_back(self, http: httpx.AsyncClient) -> None:
        if not self.pool.keep(http, self.closed):
            await http.aclose()

    async def run(self, plan: Plan[Any]) -> Any:
        """Returns what a plan returns."""
        (result,) = [value async for value in self.stream(emit(plan))]
        return result

    async def stream(self, plan: Plan[None]) -> AsyncGenerator[Any]:
        """Yields what a plan emits."""
        resume: Callable[[Any], Open | Read | Sleep | Emit] = plan.send
        reply: Any = None
        async with contextlib.AsyncExitStack() as whole:
            whole.callback(plan.close)
            exchange = await whole.enter_async_context(contextlib.AsyncExitStack())
            while True:
                try:
                    step = resume(reply)
                except StopIteration:
                    return
                resume, reply = plan.send, None
                if isinstance(step, Emit):
                    yield step.value
                    continue
                try:
                    if isinstance(step, Sleep):
                        await exchange.aclose()
                        await asyncio.sleep(step.seconds)
                    elif isinstance(step, Open):
                        if step.queued:
                            async with asyncio.timeout(step.left):
                                await self.turns.acquire()
                            exchange.callback(self.turns.release)
                        exchange.push_async_callback(self.give_back, http := self.pool.take())
                        reply = await http.send(step.request, stream=True)
                        exchange.push_async_callback(reply.aclose)
                        parts = reply.aiter_bytes()
                    elif not (reply := await anext(parts, b"")):
                        await exchange.aclose()
                except FAILURES as e:
                    resume, reply = plan.throw, self.lost(e)


# The bases of generated classes. The generator knows their public names.


class Client:
    def __init__(
        self, endpoint: str, *, token: str | None = None, tls: ssl.SSLContext | None = None
    ) -> None:
        """Takes a URL such as http://127.0.0.1:8484, a bearer token, and settings for https."""
        self._t = Transport(endpoint, token, tls)

    def close(self) -> None:
        """Closes the connections. Calls that run may take effect without a response."""
        self._t.closed = True
        for http in self._t.pool.all.copy():
            http.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class AsyncClient:
    def __init__(
        self, endpoint: str, *, token: str | None = None, tls: ssl.SSLContext | None = None
    ) -> None:
        """Takes a URL such as http://127.0.0.1:8484, a bearer token, and settings for https."""
        self._t = AsyncTransport(endpoint, token, tls)

    async def close(self) -> None:
        """Closes the connections. Calls that run may take effect without a response."""
        self._t.closed = True
        for http in self._t.pool.all.copy():
            await http.aclose()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class Reference[K: str | int]:
    _type: ClassVar[str]
    _key: ClassVar[str]  # the shape of keys
    _state: ClassVar[Shape]

    def __init__(self, transport: Any, key: K) -> None:
        self._t = transport
        self._text: str = str(json.loads(encode(key, self._key, f"the key of {self._type}")))
        self._value = key

    @property
    def key(self) -> K:
        """The key of the entity."""
        return self._value

    def __deepcopy__(self, memo: object) -> Self:
        return self  # it never changes, and its connections cannot be copied

    def _path(self) -> str:
        return f"/v1/{segment(self._type)}/{segment(self._text)}"

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.key!r})"

    def __hash__(self) -> int:
        return hash((self._type, self.key))

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Reference) and (self._type, self.key) == (other._type, other.key)


class Ref[K: str | int, S](Reference[K]):
    _t: Transport

    def state(self, *, timeout: Timeout = None) -> S:
        """Returns the committed state. The error has the code NotFound if there is none."""
        state: S = self._t.run(self._t.state(self, timeout))
        return state

    def watch(self, *, timeout: Timeout = None) -> Generator[S | None]:
        """Yields the present state and later ones, or None while the entity does not exist."""
        return self._t.stream(self._t.watch(self, timeout))


class AsyncRef[K: str | int, S](Reference[K]):
    _t: AsyncTransport

    async def state(self, *, timeout: Timeout = None) -> S:
        """Returns the committed state. The error has the code NotFound if there is none."""
        state: S = await self._t.run(self._t.state(self, timeout))
        return state

    def watch(self, *, timeout: Timeout = None) -> AsyncGenerator[S | None]:
        """Yields the present state and later ones, or None while the entity does not exist."""
        return self._t.stream(self._t.watch(self, timeout))


class Process:
    def __init__(self, transport: Any, method: str, result: Shape, request_id: str) -> None:
        check_id(request_id)
        self._t, self._method, self._result = transport, method, result
        self.id = request_id


class Handle[T](Process):
    """Stands for a process. id is that of the request which has started it."""

    _t: Transport

    def wait(self, *, timeout: Timeout = None) -> T:
        """Returns what the process returns. After a timeout, the process goes on."""
        result: T = self._t.run(self._t.wait(self._method, self.id, self._result, timeout))
        return result


class CancelableHandle[T](Handle[T]):
    """Stands for a process that takes a context."""

    def cancel(self, *, timeout: Timeout = None) -> None:
        """Ends the context of the process, and does not wait for it to return."""
        self._t.run(self._t.cancel(self._method, self.id, timeout))


class AsyncHandle[T](Process):
    """Stands for a process. id is that of the request which has started it."""

    _t: AsyncTransport

    async def wait(self, *, timeout: Timeout = None) -> T:
        """Returns what the process returns. After a timeout, the process goes on."""
        result: T = await self._t.run(self._t.wait(self._method, self.id, self._result, timeout))
        return result


class AsyncCancelableHandle[T](AsyncHandle[T]):
    """Stands for a process that takes a context."""

    async def cancel(self, *, timeout: Timeout = None) -> None:
        """Ends the context of the process, and does not wait for it to return."""
        await self._t.run(self._t.cancel(self._method, self.id, timeout))
