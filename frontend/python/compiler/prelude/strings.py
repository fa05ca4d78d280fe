"""Strings. They are UTF-8, and an index counts code points, which takes linear time."""

from .failures import outside_subset
from .lists import bound, position, slice_positions
from .primitives import (
    Items,
    array_of,
    character,
    code_point,
    count,
    cut,
    go_join,
    go_lower,
    go_repeat,
    go_split,
    go_title,
    go_upper,
    last_offset,
    list_of,
    occurrences,
    offset,
    size,
    trim_left,
    trim_right,
    unicode_table,
)

SPACES = " \t\n\r\x0b\x0c\x1c\x1d\x1e\x1f\x85\xa0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a\u2028\u2029\u202f\u205f\u3000"
LINE_BREAKS = "\n\r\x0b\x0c\x1c\x1d\x1e\x85\u2028\u2029"


def characters(s: str) -> list[str]:
    return list_of(go_split(s, "", -1))


def str_isascii(s: str, /) -> bool:
    return len(s) == size(s)


def str_join(separator: str, parts: Items[str], /) -> str:
    return go_join(array_of([as_str(part) for part in parts]), separator)


def as_str(s: str) -> str:
    return s


def get_item__str(s: str, i: int) -> str:
    i = position(i, len(s), "string")
    return cut(s, i, i + 1) if s.isascii() else characters(s)[i]


def get_slice__str(s: str, start: int | None, stop: int | None, step: int | None) -> str:
    low, high, stride = slice_positions(len(s), start, stop, step)
    if stride == 1 and s.isascii():
        return cut(s, low, max(low, high))
    return "".join(characters(s)[start:stop:step])


def contains__str(s: str, part: str) -> bool:
    return offset(s, part) >= 0


def mul__str(s: str, times: int) -> str:
    return go_repeat(s, max(times, 0))


def mul__times_str(times: int, s: str) -> str:
    return mul__str(s, times)


def search(s: str, part: str, start: int | None, end: int | None, backward: bool) -> int:
    low, high = bound(start, len(s), 1, 0), bound(end, len(s), 1, len(s))
    if low > high or start is not None and start > len(s):
        return -1
    window = s[low:high]
    found = last_offset(window, part) if backward else offset(window, part)
    return found if found < 0 else low + len(cut(window, 0, found))


def str_find(s: str, part: str, start: int | None = None, end: int | None = None, /) -> int:
    return search(s, part, start, end, False)


def str_rfind(s: str, part: str, start: int | None = None, end: int | None = None, /) -> int:
    return search(s, part, start, end, True)


def required(found: int) -> int:
    if found < 0:
        raise ValueError("substring not found")
    return found


def str_index(s: str, part: str, start: int | None = None, end: int | None = None, /) -> int:
    return required(search(s, part, start, end, False))


def str_rindex(s: str, part: str, start: int | None = None, end: int | None = None, /) -> int:
    return required(search(s, part, start, end, True))


def str_count(s: str, part: str, /) -> int:
    return occurrences(s, part)


def str_lstrip(s: str, chars: str | None = None, /) -> str:
    return trim_left(s, SPACES if chars is None else chars)


def str_rstrip(s: str, chars: str | None = None, /) -> str:
    return trim_right(s, SPACES if chars is None else chars)


def str_strip(s: str, chars: str | None = None, /) -> str:
    return s.lstrip(chars).rstrip(chars)


def separator_of(sep: str) -> str:
    if not sep:
        raise ValueError("empty separator")
    return sep


def str_split(s: str, /, sep: str | None = None, maxsplit: int = -1) -> list[str]:
    if sep is not None:
        return list_of(go_split(s, separator_of(sep), maxsplit + 1 if 0 <= maxsplit <= size(s) else -1))
    words: list[str] = []
    begin, at = 0, 0
    for c in s + " ":
        if c in SPACES:
            if at > begin:
                words.append(cut(s, begin, at))
            begin = at + size(c)
        elif at == begin and count(words) == maxsplit:
            words.append(cut(s, begin, size(s)))
            break
        at += size(c)
    return words


def str_rsplit(s: str, /, sep: str | None = None, maxsplit: int = -1) -> list[str]:
    return [word[::-1] for word in reversed(s[::-1].split(None if sep is None else sep[::-1], maxsplit))]


def str_splitlines(s: str, /) -> list[str]:
    lines = "".join(["\n" if c in LINE_BREAKS else c for c in s.replace("\r\n", "\n")]).split("\n")
    return lines if lines[count(lines) - 1] else lines[:-1]


def str_partition(s: str, sep: str, /) -> tuple[str, str, str]:
    at = offset(s, separator_of(sep))
    return (s, "", "") if at < 0 else (cut(s, 0, at), sep, cut(s, at + size(sep), size(s)))


def str_rpartition(s: str, sep: str, /) -> tuple[str, str, str]:
    at = last_offset(s, separator_of(sep))
    return ("", "", s) if at < 0 else (cut(s, 0, at), sep, cut(s, at + size(sep), size(s)))


def padded(s: str, width: int, fill: str, align: str) -> str:
    """Pads as a format specification does. With the alignment =, the padding comes after a sign."""
    if len(fill) != 1:
        raise TypeError("The fill character must be exactly one character long")
    missing = max(width, len(s)) - len(s)
    before = 0 if align == "<" else missing // 2 if align == "^" else missing
    sign = 1 if align == "=" and s.startswith(("+", "-", " ")) else 0
    return cut(s, 0, sign) + fill * before + cut(s, sign, size(s)) + fill * (missing - before)


def str_ljust(s: str, width: int, fill: str = " ", /) -> str:
    return padded(s, width, fill, "<")


def str_rjust(s: str, width: int, fill: str = " ", /) -> str:
    return padded(s, width, fill, ">")


def str_center(s: str, width: int, fill: str = " ", /) -> str:
    missing = max(width, len(s)) - len(s)
    return s.rjust(len(s) + missing // 2 + (missing & width & 1), fill).ljust(width, fill)


def str_zfill(s: str, width: int, /) -> str:
    return padded(s, width, "0", ">" if s.startswith(" ") else "=")


def builtins_ord(c: str, /) -> int:
    if len(c) != 1:
        raise TypeError(f"ord() expected a character, but string of length {len(c)} found")
    return code_point(c)


def builtins_chr(code: int, /) -> str:
    if not 0 <= code < 0x110000:
        raise ValueError("chr() arg not in range(0x110000)")
    if 0xD800 <= code < 0xE000:
        outside_subset("a surrogate")
    return character(code)


def has_property(c: str, table: str) -> bool:
    """Reports whether a character is in a table, which has the characters where a property changes."""
    inside, code, at = False, code_point(c), 0
    while at < size(table):
        change = code_point(cut(table, at, size(table)))
        if change > code:
            break
        inside = not inside
        at += 1 if change < 0x80 else 2 if change < 0x800 else 3 if change < 0x10000 else 4
    return inside


def all_have(s: str, table: str) -> bool:
    return s != "" and all(has_property(c, table) for c in s)


def str_isalpha(s: str, /) -> bool:
    return all_have(s, unicode_table("isalpha"))


def str_isalnum(s: str, /) -> bool:
    return all_have(s, unicode_table("isalnum"))


def str_isdecimal(s: str, /) -> bool:
    return all_have(s, unicode_table("isdecimal"))


def str_isdigit(s: str, /) -> bool:
    return all_have(s, unicode_table("isdigit"))


def str_isnumeric(s: str, /) -> bool:
    return all_have(s, unicode_table("isnumeric"))


def str_isspace(s: str, /) -> bool:
    return s != "" and not s.lstrip()


def is_cased(c: str) -> bool:
    return has_property(c, unicode_table("cased"))


def str_islower(s: str, /) -> bool:
    return all_have("".join([c for c in s if is_cased(c)]), unicode_table("islower"))


def str_isupper(s: str, /) -> bool:
    return all_have("".join([c for c in s if is_cased(c)]), unicode_table("isupper"))


def special(c: str, table: str, usual: str) -> str:
    """Returns what a table such as ";ß=SS;" has for a character, or else the usual mapping."""
    at = offset(table, ";" + c + "=") if size(c) > 1 else -1
    return usual if at < 0 else cut(table, at + size(c) + 2, size(table)).partition(";")[0]


def str_upper(s: str, /) -> str:
    return go_upper(s) if s.isascii() else "".join([special(c, unicode_table("upper"), go_upper(c)) for c in s])


def str_casefold(s: str, /) -> str:
    return go_lower(s) if s.isascii() else "".join([special(c, unicode_table("casefold"), go_lower(c)) for c in s])


def is_beside_letter(letters: list[str], i: int, direction: int) -> bool:
    i += direction
    while 0 <= i < count(letters) and has_property(letters[i], unicode_table("ignorable")):
        i += direction
    return 0 <= i < count(letters) and is_cased(letters[i])


def lowered(letters: list[str], i: int) -> str:
    c = letters[i]
    if c == "\u03a3" and is_beside_letter(letters, i, -1) and not is_beside_letter(letters, i, 1):
        return "\u03c2"  # the sigma at the end of a word
    return "i\u0307" if c == "\u0130" else go_lower(c)


def str_lower(s: str, /) -> str:
    if s.isascii():
        return go_lower(s)
    letters = characters(s)
    return "".join([lowered(letters, i) for i in range(count(letters))])


def titled(s: str, each_word: bool) -> str:
    letters = characters(s)
    begins = [i == 0 or each_word and not is_cased(letters[i - 1]) for i in range(count(letters))]
    return "".join(
        [
            special(c, unicode_table("title"), go_title(c)) if begins[i] else lowered(letters, i)
            for i, c in enumerate(letters)
        ]
    )


def str_title(s: str, /) -> str:
    return titled(s, True)


def str_capitalize(s: str, /) -> str:
    return titled(s, False)
