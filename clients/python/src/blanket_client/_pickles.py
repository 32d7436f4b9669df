"""Pickles a call in pieces, so that calls which share a large object also share its upload.

One pickler dumps each large object and then the call, which refers to them through the pickler's
memo. So objects that are identical here are identical on the node. Equal pieces have equal hashes.
"""

import dis
import functools
import io
import itertools
import marshal
import operator
import pickle
import sys
from annotationlib import Format, ForwardRef, get_annotations
from collections import ChainMap, Counter
from collections.abc import Container, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path, WindowsPath
from types import CodeType, FunctionType, MethodType, SimpleNamespace
from typing import Any

import cloudpickle

from ._blobs import Blob, blob_of, spool
from ._runner import CALLS_DIRECTORY, INLINE_BYTES_MAX
from ._unpickle import own_classes

LARGE_BYTES = 1 << 18
# Further arrays stay inside the pickle of the object that has them.
BUFFERS_MAX = 12
# An object with more large objects inside is one piece, because a task has few uploads.
LEAVES_MAX = 8
# These two bound the search for large objects.
CHILDREN_MAX = 100
OBJECTS_MAX = 64
PICKLE_METHODS = ("__reduce_ex__", "__reduce__", "__getstate__")

type Piece = bytes | Blob


@dataclass(frozen=True, slots=True)
class Pickled:
    segments: tuple[Piece, ...]
    # The memory of large arrays, which pickle hands over without a copy.
    buffers: tuple[Blob, ...] = ()

    def blobs(self) -> list[Blob]:
        return [piece for piece in self.segments + self.buffers if isinstance(piece, Blob)]

    def to_content(self, uploaded: Container[Blob]) -> Piece:
        """A table of the pieces, followed by those that are not uploads of their own."""

        def entry(piece: Piece) -> bytes | int | str:
            if isinstance(piece, bytes):
                return piece
            return path_of(piece) if piece in uploaded else piece.size

        table = pickle.dumps(([*map(entry, self.segments)], [*map(entry, self.buffers)]), 5)
        rest = [blob for blob in self.blobs() if blob not in uploaded]
        if not rest and len(table) <= INLINE_BYTES_MAX:
            return table
        return blob_of(lambda: itertools.chain([table], *(blob.read() for blob in rest)))


def path_of(blob: Blob) -> str:
    return f"{CALLS_DIRECTORY}/{blob.sha256[:16]}"


class Series:
    """Pickles the chunks of one map. `is_frozen` says that no object changes between them."""

    def __init__(self, is_frozen: bool = False) -> None:
        self._is_frozen = is_frozen
        self._previous: dict[int, Any] = {}
        self._head = _Stream()

    def pickle(self, value: Any) -> Pickled:
        if small := _pickle_if_small(value):
            return Pickled((_piece(small),))
        large = {id(one): one for one in _Search().large_in(value) if one is not value}
        # Shared objects go first, because a segment's bytes can depend on the segments before it.
        shared = [key for key in large if key in self._previous]
        if not self._is_frozen or shared != list(self._head.dumped):
            self._head = _Stream()
            self._head.dump(large[key] for key in shared)
        self._previous = large
        stream = _Stream(self._head)
        stream.dump(one for key, one in large.items() if key not in shared)
        stream.dump([(value, stream.pickler.definitions)])
        return Pickled(tuple(stream.segments), tuple(stream.buffers))


def _without_scope(reference: ForwardRef) -> Any:
    """A dataclass's field of a type that is defined later refers to all of the script's globals."""
    rebuild = functools.partial(
        ForwardRef, module=reference.__forward_module__, is_class=reference.__forward_is_class__
    )
    return rebuild, (reference.__forward_arg__,)


class _Pickler(cloudpickle.Pickler):  # type: ignore[misc]
    dispatch_table = ChainMap(
        {
            # cloudpickle drops the file names of code, but a traceback needs them.
            CodeType: lambda code: (marshal.loads, (marshal.dumps(code),)),
            ForwardRef: _without_scope,
        },
        cloudpickle.Pickler.dispatch_table,
    )

    def __init__(self, file: Any, on_buffer: Any = None) -> None:
        super().__init__(file, 5, on_buffer)
        # The script's functions and classes that were pickled. Dump it last.
        self.definitions: dict[str, Any] = {}

    def reducer_override(self, value: Any) -> Any:
        # Linux cannot create a WindowsPath.
        if type(value) is WindowsPath:
            return Path, (value.as_posix(),)
        # A `lazy import` that the script has not used yet is only a placeholder in its globals.
        if type(value).__name__ == "lazy_import":
            return operator.getitem, ([value.resolve()], 0)
        if issubclass(type(value), type):
            own_classes.add(value)
        elif type(value).__name__ == "memmap" and getattr(value, "mode", "") in ("r+", "w+"):
            return _read_only_copy(value)
        if issubclass(type(value), (type, FunctionType, functools._lru_cache_wrapper)):
            name = getattr(value, "__qualname__", "")
            if vars(sys.modules["__main__"]).get(name) is value and value.__module__ == "__main__":
                self.definitions[name] = value
                # It would be pickled as its name, which the node cannot import.
                if isinstance(value, functools._lru_cache_wrapper):
                    return functools.lru_cache(**value.cache_parameters()), (value.__wrapped__,)
        try:
            return super().reducer_override(value)
        except NameError:
            if not isinstance(value, FunctionType):
                raise
            with _annotations_as_text(value):
                return super().reducer_override(value)


@contextmanager
def _annotations_as_text(function: FunctionType) -> Iterator[None]:
    """cloudpickle evaluates annotations, but they may have names that only a type checker knows."""
    annotate = function.__annotate__
    function.__annotations__ = get_annotations(function, format=Format.STRING)
    try:
        yield
    finally:
        function.__annotate__ = annotate


def _read_only_copy(memmap: Any) -> Any:
    """A call gets a copy of a memmap, so a write must fail instead of being lost."""
    array = sys.modules["numpy"].ndarray
    return array.view, (memmap.view(array), type(memmap)), False, None, None, array.setflags


class _Stream:
    """Segments that share a memo. It can continue another stream, without changing that."""

    def __init__(self, head: _Stream | None = None) -> None:
        self.dumped: dict[int, Any] = {}
        self.segments: list[Piece] = [*head.segments] if head else []
        self.buffers: list[Blob] = [*head.buffers] if head else []
        self._file = io.BytesIO()
        self.pickler = _Pickler(self._file, functools.partial(_stays_inside, self.buffers))
        if head:
            self.pickler.memo = head.pickler.memo
            self.pickler.globals_ref.update(head.pickler.globals_ref)
            self.pickler.definitions.update(head.pickler.definitions)

    def dump(self, values: Iterable[Any]) -> None:
        for value in values:
            self.dumped[id(value)] = value
            self.pickler.dump(value)
            self.segments.append(_piece(self._file.getvalue()))
            self._file.seek(0)
            self._file.truncate()


def _stays_inside(buffers: list[Blob], buffer: pickle.PickleBuffer) -> bool:
    if buffer.raw().nbytes < LARGE_BYTES or len(buffers) == BUFFERS_MAX:
        return True
    buffers.append(spool(buffer.raw()))
    return False


def _piece(content: bytes) -> Piece:
    return content if len(content) <= INLINE_BYTES_MAX else spool(content)


class _Large(Exception):
    """Stops a pickler early."""


def _pickle_if_small(value: Any) -> bytes | None:
    content = io.BytesIO()

    def write(data: Any) -> None:
        view = pickle.PickleBuffer(data).raw()
        if content.tell() + len(view) >= LARGE_BYTES:
            raise _Large
        content.write(view)

    pickler = _Pickler(SimpleNamespace(write=write))
    try:
        pickler.dump((value, pickler.definitions))
    except _Large:
        return None
    return content.getvalue()


class _Search:
    """A miss costs only speed, because a large object is then pickled as part of another."""

    def __init__(self) -> None:
        self._visits: Counter[int] = Counter()
        self._leaves = 0

    def large_in(self, value: Any) -> list[Any]:
        """The large objects, each after those that it contains."""
        if id(value) in self._visits:
            self._visits[id(value)] += 1
            return []
        if len(self._visits) >= OBJECTS_MAX or _pickle_if_small(value):
            return []
        self._visits[id(value)] = 1
        found, leaves_before, visits_before = [], self._leaves, self._visits.total()
        for child in itertools.islice(_children_of(value), CHILDREN_MAX):
            found += self.large_in(child)
            if self._leaves - leaves_before > LEAVES_MAX:
                self._leaves = leaves_before + 1
                return [*(one for one in found if self._visits[id(one)] > 1), value]
        self._leaves += self._visits.total() == visits_before
        return [*found, value]


def _children_of(value: Any) -> Iterable[Any]:
    """Only objects that are sure to be pickled with `value`."""
    kind = type(value)
    is_plain = all(getattr(kind, m, None) is getattr(object, m, None) for m in PICKLE_METHODS)
    if kind is functools.partial:
        yield from (value.func, *value.args, *value.keywords.values())
    elif kind is MethodType:
        yield value.__self__
    elif kind is FunctionType:
        names = (op.argval for op in dis.get_instructions(value) if op.opname == "LOAD_GLOBAL")
        yield from map(value.__globals__.get, names)
        for cell in value.__closure__ or ():
            # The cell of a variable that is not assigned yet is empty.
            with suppress(ValueError):
                yield cell.cell_contents
    elif not is_plain or kind in _Pickler.dispatch_table or isinstance(value, type):
        return
    elif isinstance(value, list | tuple):
        yield from value
    else:
        yield from (value if isinstance(value, dict) else getattr(value, "__dict__", {})).values()
