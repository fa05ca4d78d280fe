"""The exceptions that the compiler raises or catches."""

from sfc import AlreadyExists, InvalidArgument, NotFound

from .primitives import (
    code_of,
    detail_of,
    implicit,
    is_coded,
    is_implicit,
    is_raised,
    kind_of,
    lineage_of,
    offset,
    raised,
    unsupported,
)


def error_text(e: BaseException) -> str:
    text = str(e)
    return kind_of(e) + ": " + text if text else kind_of(e)


def is_a(e: BaseException, name: str) -> bool:
    return offset(lineage_of(e), name) >= 0


def is_exception(panic: object) -> bool:
    return is_implicit(panic) or is_raised(panic) or is_coded(panic)


def caught(panic: object) -> BaseException:
    if is_implicit(panic):
        return implicit(panic)
    if is_raised(panic):
        return raised(panic)
    if code_of(panic) == "NotFound":
        return NotFound(detail_of(panic))
    if code_of(panic) == "AlreadyExists":
        return AlreadyExists(detail_of(panic))
    return InvalidArgument(detail_of(panic))


def overflow() -> None:
    raise OverflowError("the result needs more than 64 bits")


def division_by_zero() -> None:
    raise ZeroDivisionError("division by zero")


def none_used(attribute: str) -> None:
    if attribute:
        raise AttributeError("'NoneType' object has no attribute '" + attribute + "'")
    raise TypeError("the value is None")


def unassigned(name: str) -> None:
    raise UnboundLocalError("cannot access local variable '" + name + "' where it is not associated with a value")


def unassigned_free(name: str) -> None:
    where = "where it is not associated with a value in enclosing scope"
    raise NameError("cannot access free variable '" + name + "' " + where)


def missing_key[K](key: K) -> None:
    raise KeyError(key)


def no_member(value: str, enumeration: str) -> None:
    raise ValueError(value + " is not a valid " + enumeration)


def no_order(kind: str) -> bool:
    raise TypeError("'<' not supported between instances of '" + kind + "' and '" + kind + "'")


def empty_iterable(function: str) -> None:
    raise ValueError(function + "() iterable argument is empty")


def stop_iteration() -> None:
    raise StopIteration


def unequal_lengths(i: int, how: str) -> None:
    raise ValueError(f"zip() argument {i + 1} is {how} than argument{' 1' if i == 1 else f's 1-{i}'}")


def outside_subset(what: str) -> None:
    unsupported(what + " is not in the paper's Python subset")
