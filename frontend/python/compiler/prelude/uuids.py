"""The module uuid. A UUID is its text in lower case, with hyphens."""

from uuid import UUID

from .failures import outside_subset
from .primitives import as_uuid, byte, cut, go_lower, in_base, random_text, trim_left


def with_hyphens(digits: str) -> UUID:
    return as_uuid("-".join([cut(digits, low, high) for low, high in ((0, 8), (8, 12), (12, 16), (16, 20), (20, 32))]))


def uuid_uuid4() -> UUID:
    # Each letter of the text is one of A to Z and 2 to 7, and has five random bits.
    letters = random_text() + random_text()
    bits = [byte(letters, i) - (65 if byte(letters, i) >= 65 else 24) for i in range(32)]
    return with_hyphens(
        "".join([in_base(4 if i == 12 else 8 | n & 3 if i == 16 else n & 15, 16) for i, n in enumerate(bits)])
    )


def uuid_uuid(hex: str) -> UUID:
    digits = hex.replace("urn:", "").replace("uuid:", "").strip("{}").replace("-", "")
    if len(digits) != 32:
        raise ValueError("badly formed hexadecimal UUID string")
    if trim_left(digits, "0123456789abcdefABCDEF"):
        int(digits, 16)  # raises, unless the digits have a form such as 1_2
        outside_subset("a UUID with other characters than its digits")
    return with_hyphens(go_lower(digits))


def uuid_get_hex(u: UUID) -> str:
    return str(u).replace("-", "")


def as_json__uuid(u: UUID) -> str:
    return str(u)


def as_repr__uuid(u: UUID) -> str:
    return "UUID('" + str(u) + "')"
