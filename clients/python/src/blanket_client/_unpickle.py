"""Loads a result. cloudpickle sends the script's classes back by value, with their code.

On its own, it would overwrite the methods and attributes of the caller's classes with those copies,
and the bytecode of another version of Python would crash this one. The names below are part of
every pickle that cloudpickle has made, so they are stable.
"""

import io
import pickle
import sys
import weakref
from functools import partial
from pathlib import Path, PosixPath
from typing import Any, NoReturn

VERSION = f"{sys.version_info.major}.{sys.version_info.minor}"

# The classes that a result must not change.
own_classes: weakref.WeakSet[type] = weakref.WeakSet()


class Unpickler(pickle.Unpickler):
    def __init__(self, content: bytes, version: str) -> None:
        super().__init__(io.BytesIO(content))
        self._version = version

    def find_class(self, module: str, name: str) -> Any:
        found = super().find_class(module, name)
        # Windows cannot create a PosixPath.
        if found is PosixPath and sys.platform == "win32":
            return Path
        if not module.startswith("cloudpickle."):
            return found
        if name in ("_make_skeleton_class", "_make_skeleton_enum"):
            return lambda *arguments: _own_or(found(*arguments))
        if name == "_class_setstate":
            return lambda kind, state: kind in own_classes or found(kind, state)
        without_code = {
            "_builtin_type": lambda kind: _ignore if kind == "CodeType" else found(kind),
            "_make_function": lambda *_: partial(_refuse, self._version),
            "_function_setstate": _ignore,
        }
        return found if self._version == VERSION else without_code.get(name, found)


def _own_or(kind: type) -> type:
    """A later program gets instances of its own class of that name, as it would from pickle."""
    own = vars(sys.modules["__main__"]).get(kind.__name__)
    if kind in own_classes or not isinstance(own, type) or own.__module__ != kind.__module__:
        return kind
    own_classes.add(own)
    return own


def _ignore(*_: object) -> None:
    pass


def _refuse(version: str, /, *_: object, **__: object) -> NoReturn:
    raise RuntimeError(
        f"this result has code from Python {version}, which Python {VERSION} cannot run; "
        "define its class before you load it, or use that version"
    )
