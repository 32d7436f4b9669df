"""Turns keyword arguments into the fields of a request."""

import json
import numbers
import os
import re
from collections.abc import Mapping
from datetime import datetime, timedelta
from decimal import Decimal
from typing import Any

from ._errors import Json
from ._windows import with_slashes


class Identified:
    """An object that is sent as its id."""

    id: str


def camel(name: str) -> str:
    return re.sub("_(.)", lambda match: match[1].upper(), name)


def camel_case(options: Mapping[str, Any]) -> Json:
    plain = json.loads(json.dumps(options, default=_plain, allow_nan=False))
    return {camel(name): value for name, value in plain.items() if value is not None}


def _plain(value: Any) -> Any:
    match value:
        case Identified():
            return value.id
        case timedelta():
            return value.total_seconds()
        case datetime():
            return value.astimezone().isoformat(timespec="milliseconds")
        case os.PathLike():
            return with_slashes(value)
        case Mapping():
            return dict(value)
        case set() | range():
            return sorted(value)
        case _ if hasattr(value, "tolist"):
            # NumPy's scalars and arrays.
            return value.tolist()
        case numbers.Real() | Decimal():
            return float(value)
    raise TypeError(f"a task option cannot be {value!r}; pass a string or a number")
