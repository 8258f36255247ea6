"""Statements of C++ text: what sizes are counted in, since lines reward density. `a = 1, b = 2;` are two, and so are the
declarators of `int a, b;` and the `if` and the `return` of `if (a) return b;`. Data between braces counts as one."""
import re

_MARK = re.compile(r"[()\[\]{}<>,;]|\b(?:if|for|while|switch)\b")
_OPENS = {"(": ")", "[": "]", "{": "}", "<": ">"}
_BEFORE_BLOCK = re.compile(r"(?:[);{}:]|\](?=\s)|\b(?:else|do|try|const|noexcept|override|final|mutable)|->[\w:<>,\s&*]*|^)\s*$")
_SCOPE = re.compile(r"\s*(?:template\s*<.*>\s*)?(?:(?:typedef|static|inline|export)\s+)*(?:class|struct|union|namespace|extern)\b[^=(]*$", re.S)
_LABEL = re.compile(r"\s*(?:else\b|default\s*:|case\b(?:[^:]|::)*:(?!:)|\w+\s*:(?!:))")
_GROUP = re.compile(r"\([^()]*\)|\[[^\[\]]*\]|\{[^{}]*\}|(?<=\w)<[^<>]*>")
_WORDS = r"(?:return|co_return|co_await|co_yield|throw|delete|goto)\b"
_DECLARATION = re.compile(rf"\s*(?!{_WORDS})(?:auto\b|using\b|typedef\b|(?:[\w:]+\s+)*[\w:]+(?:\s*[&*]+\s*|\s+)\w+\s*(?:=|$))")


class _Frame:
    """An open bracket. In a block statements follow each other; elsewhere commas separate what belongs to one."""

    def __init__(self, opened: str, block: bool, start: int, control: bool = False) -> None:
        self.opened, self.block, self.start, self.control = opened, block, start, control
        self.commas: list[int] = []

    def begin(self, at: int) -> None:
        self.start = at
        self.commas = []


def _is_declaration(text: str) -> bool:
    """Of the text before the first comma of a statement: `int a = 1`, not `a = 1`."""
    while label := _LABEL.match(text):
        text = text[label.end():]
    while (plain := _GROUP.sub("", text)) != text:
        text = plain
    return _DECLARATION.match(text) is not None


def _is_block(clean: str, at: int, frame: _Frame) -> bool:
    """Whether statements follow the { at `at`, and not data."""
    if not frame.block and frame.opened == "{" and not re.search(r"[)\]]\s*$|->[^;{}]*$", clean[frame.start:at]):
        return False
    if frame.block and re.match(r"\s*(?:typedef\s+)?enum\b", clean[frame.start:at]):
        return False
    if frame.block and _SCOPE.match(clean[frame.start:at]):
        return True
    return _BEFORE_BLOCK.search(clean[max(0, at - 200):at]) is not None


def _opens(clean: str, at: int, char: str) -> bool:
    """A < after a blank compares or shifts, as clang-format writes it, but for template <...>."""
    return char != "<" or (at > 0 and not clean[at - 1].isspace()) or clean[:at].rstrip().endswith("template")


def scan(clean: str) -> tuple[list[int], list[int]]:
    """Offsets of statements, and of commas that string expressions together. `clean`: without comments, literals and directives."""
    statements: list[int] = []
    chained: list[int] = []
    stack = [_Frame("{", True, 0)]
    control = False
    for mark in _MARK.finditer(clean):
        char, at = mark.group(), mark.start()
        top = stack[-1]
        if char.isalpha():
            control = top.block
            if top.block:
                statements.append(at)
        elif char in _OPENS:
            if _opens(clean, at, char):
                stack.append(_Frame(char, char == "{" and _is_block(clean, at, top), at + 1, control and char == "("))
                control = False
        elif char == ">":
            if top.opened == "<" and clean[at - 1] != "-":
                stack.pop()
        elif char == ",":
            top.commas.append(at)
        elif char == ";":
            while len(stack) > 1 and stack[-1].opened == "<":
                stack.pop()
            top = stack[-1]
            if top.block:
                statements += [at, *top.commas]
                if top.commas and not _is_declaration(clean[top.start:top.commas[0]]):
                    chained += top.commas
                top.begin(at + 1)
        else:
            closed = None
            while len(stack) > 1 and (closed is None or _OPENS[closed.opened] != char):
                closed = stack.pop()
            if closed and (closed.control or closed.block and not re.match(r"\s*[,;).(]", clean[at + 1:at + 100])):
                stack[-1].begin(at + 1)
    return statements, chained
