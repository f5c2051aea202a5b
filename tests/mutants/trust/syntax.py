"""The syntax tree of a C file's functions, from libclang, which comes with clang-tidy."""

import ctypes
import glob
import re
from ctypes import CFUNCTYPE, POINTER, Structure, byref, c_char_p, c_int, c_uint, c_void_p
from dataclasses import dataclass, field
from pathlib import Path

# The values of enum CXCursorKind (clang-c/Index.h) that the generator tells apart.
KINDS = {
    8: "function", 9: "variable", 100: "cast", 101: "name", 103: "call", 109: "string",
    111: "parentheses", 112: "unary", 114: "binary", 116: "choice", 202: "block", 205: "if",
    207: "while", 208: "do", 209: "for", 214: "return",
}  # fmt: skip
COMMENT = re.compile(r'("(?:\\.|[^"\\])*")|/\*.*?\*/|//[^\n]*', re.S)
DIAGNOSTIC_ERROR = 3


class Cursor(Structure):
    _fields_ = [("kind", c_int), ("xdata", c_int), ("data", c_void_p * 3)]


class Location(Structure):
    _fields_ = [("data", c_void_p * 2), ("at", c_uint)]


class Range(Structure):
    _fields_ = [("data", c_void_p * 2), ("begin", c_uint), ("end", c_uint)]


class Type(Structure):
    _fields_ = [("kind", c_int), ("data", c_void_p * 2)]


class String(Structure):
    _fields_ = [("data", c_void_p), ("flags", c_uint)]


Visitor = CFUNCTYPE(c_int, Cursor, Cursor, c_void_p)
PROTOTYPES = {
    "createIndex": (c_void_p, c_int, c_int),
    "parseTranslationUnit": (
        c_void_p, c_void_p, c_char_p, POINTER(c_char_p), c_int, c_void_p, c_uint, c_uint),
    "disposeTranslationUnit": (None, c_void_p),
    "getTranslationUnitCursor": (Cursor, c_void_p),
    "getNumDiagnostics": (c_uint, c_void_p),
    "getDiagnostic": (c_void_p, c_void_p, c_uint),
    "getDiagnosticSeverity": (c_int, c_void_p),
    "formatDiagnostic": (String, c_void_p, c_uint),
    "visitChildren": (c_uint, Cursor, Visitor, c_void_p),
    "getCursorExtent": (Range, Cursor),
    "getCursorLocation": (Location, Cursor),
    "getRangeStart": (Location, Range),
    "getRangeEnd": (Location, Range),
    "getExpansionLocation": (None, Location, c_void_p, c_void_p, c_void_p, POINTER(c_uint)),
    "Location_isFromMainFile": (c_int, Location),
    "getCursorSpelling": (String, Cursor),
    "getCursorType": (Type, Cursor),
    "getTypeSpelling": (String, Type),
    "getCString": (c_char_p, String),
}  # fmt: skip


class Clang:
    def __init__(self):
        found = sorted(glob.glob("/usr/lib/llvm-*/lib/libclang.so.1"))
        library = ctypes.CDLL(found[-1] if found else "libclang.so")
        for name, (result, *arguments) in PROTOTYPES.items():
            function = getattr(library, "clang_" + name)
            function.restype, function.argtypes = result, arguments
            setattr(self, name, function)

    def string(self, value):
        return (self.getCString(value) or b"").decode()

    def offset(self, location):
        at = c_uint()
        self.getExpansionLocation(location, None, None, None, byref(at))
        return at.value

    def children(self, cursor):
        found = []

        def visit(child, _parent, _data):
            found.append(Cursor.from_buffer_copy(child))
            return 1  # CXChildVisit_Continue

        self.visitChildren(cursor, Visitor(visit), None)
        return found


def plain(text):
    """Without comments, and with one space for any white space."""
    text = " ".join(COMMENT.sub(lambda m: m[1] or " ", text).split())
    return text.replace("( ", "(")


@dataclass(eq=False)
class Node:
    """Whatever a macro expands to has the extent of that macro's use, and so no operator."""

    kind: str
    name: str
    type: str
    source: str
    start: int
    end: int
    children: list = field(default_factory=list)

    @property
    def text(self):
        return plain(self.source[self.start : self.end])

    @property
    def operator(self):
        if self.kind == "unary":
            return plain(self.source[self.start : self.children[0].start])
        if self.kind in ("binary", "choice"):
            return plain(self.source[self.children[0].end : self.children[1].start])
        return ""

    def bare(self):
        """Without parentheses and implicit conversions."""
        inner = self.kind in ("cast", "parentheses") and len(self.children) == 1
        return self.children[0].bare() if inner else self

    def walk(self):
        yield self
        for child in self.children:
            yield from child.walk()


def read_source(path):
    """One character for each byte, so that clang's offsets are indexes."""
    return Path(path).read_text(encoding="latin-1")


def build(clang, cursor, source):
    extent = clang.getCursorExtent(cursor)
    return Node(
        KINDS.get(cursor.kind, "other"),
        clang.string(clang.getCursorSpelling(cursor)),
        clang.string(clang.getTypeSpelling(clang.getCursorType(cursor))),
        source,
        clang.offset(clang.getRangeStart(extent)),
        clang.offset(clang.getRangeEnd(extent)),
        [build(clang, child, source) for child in clang.children(cursor)],
    )


def functions(path, flags):
    """The functions of the file itself.  A file that does not compile ends the program."""
    clang, source = Clang(), read_source(path)
    argv = (c_char_p * len(flags))(*(flag.encode() for flag in flags))
    index = clang.createIndex(0, 0)
    unit = clang.parseTranslationUnit(index, path.encode(), argv, len(flags), None, 0, 0)
    if not unit:
        raise SystemExit(f"{path}: clang cannot read it")
    for i in range(clang.getNumDiagnostics(unit)):
        diagnostic = clang.getDiagnostic(unit, i)
        if clang.getDiagnosticSeverity(diagnostic) >= DIAGNOSTIC_ERROR:
            raise SystemExit(clang.string(clang.formatDiagnostic(diagnostic, 1)))
    found = [
        build(clang, cursor, source)
        for cursor in clang.children(clang.getTranslationUnitCursor(unit))
        if KINDS.get(cursor.kind) == "function"
        and clang.Location_isFromMainFile(clang.getCursorLocation(cursor))
    ]
    clang.disposeTranslationUnit(unit)
    return found
