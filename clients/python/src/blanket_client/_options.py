"""The options of a task, as keyword arguments."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Any

from ._errors import Json
from ._task import Task


def fields_of(options: Mapping[str, Any]) -> Json:
    """Turns keyword arguments into the fields of a submission. The node checks them."""
    fields = camel_case(options)
    if "env" in fields:
        fields["environment"] = fields.get("environment", {}) | fields.pop("env")
    for name in ("cpus", "memory", "gpus", "pids"):
        if name in fields:
            fields.setdefault("resources", {})[name] = fields.pop(name)
    if isinstance(fields.get("array"), dict):
        fields["array"] = camel_case(fields["array"])
    return fields


def camel_case(options: Mapping[str, Any]) -> Json:
    plain = json.loads(json.dumps(options, default=_plain, allow_nan=False))
    return {
        re.sub("_(.)", lambda match: match[1].upper(), name): value
        for name, value in plain.items()
        if value is not None
    }


def _plain(value: Any) -> Any:
    match value:
        case Task():
            return value.id
        case timedelta():
            return value.total_seconds()
        case datetime():
            return value.astimezone().isoformat(timespec="milliseconds")
        case os.PathLike():
            return os.fspath(value)
        case Mapping():
            return dict(value)
        case set() | range():
            return sorted(value)
    raise TypeError(f"a task option cannot be {value!r}; pass a string or a number")
