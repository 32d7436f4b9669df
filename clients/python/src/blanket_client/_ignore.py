"""The patterns of `.blanketignore`, which are those of `.gitignore`."""

import os
import re
import string
from collections.abc import Sequence
from dataclasses import dataclass

TOKEN = re.compile(r"\\.|\*+|\[[!^]?(?:\[:\w+:\]|\\.|[^\\])(?:\[:\w+:\]|\\.|[^\]\\])*\]|.")
SET_ITEM = re.compile(r"\[:(\w+):\]|\\?(.)(?:-\\?(.))?")
CLASSES = {
    "alnum": "a-zA-Z0-9",
    "alpha": "a-zA-Z",
    "blank": r" \t",
    "cntrl": r"\x00-\x1f\x7f",
    "digit": "0-9",
    "graph": "!-~",
    "lower": "a-z",
    "print": " -~",
    "punct": re.escape(string.punctuation),
    "space": r"\s",
    "upper": "A-Z",
    "xdigit": "0-9a-fA-F",
}
NEVER = "(?!)"


@dataclass(frozen=True)
class Rule:
    pattern: re.Pattern[str]
    is_negated: bool
    is_for_directories: bool
    # As it was written, but from the top of the tree.
    text: str


def parse_rules(text: str, prefix: str = "") -> list[Rule]:
    """`prefix` is the directory of the file with a trailing slash, or empty."""
    rules = []
    for line in re.split(r"\r\n?|\n", _bytewise(text)):
        tokens = TOKEN.findall(line.removeprefix("!"))
        while tokens[-1:] == [" "]:
            tokens.pop()
        if is_for_directories := tokens[-1:] == ["/"]:
            tokens.pop()
        if tokens and not line.startswith("#"):
            pattern = re.compile(re.escape(_bytewise(prefix)) + _translate(tokens), re.S | re.A)
            written = _bytewise(prefix) + "".join(tokens).removeprefix("/")
            rules.append(Rule(pattern, line.startswith("!"), is_for_directories, written))
    return rules


def last_match(rules: Sequence[Rule], path: str, is_directory: bool) -> Rule | None:
    path = _bytewise(path)
    for rule in reversed(rules):
        if (is_directory or not rule.is_for_directories) and rule.pattern.fullmatch(path):
            return rule
    return None


def is_ignored(rules: Sequence[Rule], path: str, is_directory: bool) -> bool:
    match = last_match(rules, path, is_directory)
    return match is not None and not match.is_negated


def has_negation_in(rules: Sequence[Rule], directory: str) -> bool:
    """Whether a pattern such as `!data/small.csv` names something in the directory."""
    return any(rule.is_negated and rule.text.startswith(_bytewise(directory)) for rule in rules)


def _bytewise(text: str) -> str:
    """One character for each byte, because `?` and classes match bytes in git."""
    return os.fsencode(text).decode("latin-1")


def _translate(tokens: list[str]) -> str:
    segments: list[list[str]] = [[]]
    for token in tokens[1:] if tokens[0] == "/" else tokens:
        if token == "/":
            segments.append([])
        else:
            segments[-1].append(token)
    pattern = "" if "/" in "".join(tokens) else "(?:.*/)?"
    for segment in segments:
        is_last = segment is segments[-1]
        if len(segment) == 1 and segment[0].startswith("**"):
            pattern += ".+" if is_last else "(?:.*/)?"
        else:
            pattern += "".join(map(_translate_token, segment)) + ("" if is_last else "/")
    return pattern


def _translate_token(token: str) -> str:
    if token in ("[", "\\"):
        return NEVER
    if token[0] != "[":
        return {"*": "[^/]*", "?": "[^/]"}.get(token[0]) or re.escape(token[-1])
    is_negated = token[1] in "!^"
    items = "".join(
        CLASSES.get(name, "") if name else f"{re.escape(low)}-{re.escape(max(low, high))}"
        for name, low, high in SET_ITEM.findall(token[1 + is_negated : -1])
    )
    return f"(?!/)[{'^' * is_negated}{items}]" if items else NEVER
