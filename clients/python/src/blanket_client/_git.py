"""What a download must know about the files in a `.git` directory. See gitformat-index(5)."""

import hashlib
import re
import struct
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

OBJECT = re.compile(r"/objects/([\da-f]{2}/[\da-f]{38,62}|pack/pack-[\da-f]+\.(pack|idx))$")
# SHA-1 and SHA-256. An index does not say which one it uses.
HASH_BYTES = (20, 32)
HEADER = struct.Struct(">4sII")
EXTENSION = struct.Struct(">4sI")
STAT_BYTES = 40
MODE_OFFSET = 24
EXTENDED_FLAG = 0x40
CACHE_EXTENSIONS = (b"TREE", b"UNTR", b"FSMN", b"EOIE", b"IEOT")


def is_in_repository(name: str) -> bool:
    return "/.git/" in f"/{name.lower()}"


def is_object(path: Path) -> bool:
    """An object is named after its content, so Git never changes one."""
    return OBJECT.search(f"/{path.as_posix()}") is not None


def comparable_hash(path: Path, sha256: str) -> str:
    """For an index, a hash without the times and inode numbers that `git status` rewrites."""
    if path.name != "index" or not is_in_repository(path.as_posix()):
        return sha256
    try:
        index = path.read_bytes()
    except OSError:
        return sha256
    if hashlib.sha256(index).hexdigest() == sha256:
        for hash_bytes in HASH_BYTES:
            with suppress(ValueError, IndexError, struct.error):
                return hashlib.sha256(b"".join(_staged_parts(index, hash_bytes))).hexdigest()
    return sha256


def _staged_parts(index: bytes, hash_bytes: int) -> Iterator[bytes]:
    signature, version, count = HEADER.unpack_from(index)
    if signature != b"DIRC":
        raise ValueError("not an index")
    at = HEADER.size
    yield index[:at]
    for _ in range(count):
        flags_at = at + STAT_BYTES + hash_bytes
        name_at = flags_at + (4 if index[flags_at] & EXTENDED_FLAG else 2)
        # Version 4 starts a name with a number of variable length, and has no padding.
        if version == 4:
            while index[name_at] > 127:
                name_at += 1
            name_at += 1
        end = index.index(0, name_at) + 1
        yield index[at + MODE_OFFSET : at + MODE_OFFSET + 4]
        yield index[at + STAT_BYTES : end]
        at = end if version == 4 else end + (at - end) % 8
    checksum_at = len(index) - hash_bytes
    while at < checksum_at:
        name, size = EXTENSION.unpack_from(index, at)
        end = at + EXTENSION.size + size
        if name not in CACHE_EXTENSIONS:
            yield index[at:end]
        at = end
    if at != checksum_at:
        raise ValueError("the entries do not end at the checksum")
