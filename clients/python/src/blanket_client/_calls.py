"""Turns calls into submissions for the runner."""

import base64
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from ._blobs import Blob, spool
from ._client import Submission
from ._errors import log
from ._pickles import LARGE_BYTES, Pickled, Series, path_of
from ._runner import CALLS_DIRECTORY
from ._uploads import Upload

# The uploads that a task has left for large objects, beside its files.
SHARED_MAX = 24
# The cluster's limit for an array whose members each get a file.
CHUNK_FILES_MAX = 10_000
WARNED_BYTES_MIN = 100_000_000


def with_function(shared: Submission, function: Callable[..., Any]) -> Submission:
    pickled = Series().pickle(function)
    uploaded = sorted(_large_blobs(pickled), key=lambda blob: -blob.size)[:SHARED_MAX]
    uploads = [Upload(path_of(blob), blob) for blob in uploaded]
    content = pickled.to_content(uploaded)
    if isinstance(content, bytes):
        reference = base64.b64encode(content).decode()
    else:
        reference = f"{CALLS_DIRECTORY}/function.pickle"
        uploads.append(Upload(reference, content))
    inner = getattr(function, "func", function)
    name = f"{str(getattr(inner, '__name__', type(inner).__name__))[:30]}()"
    named = replace(shared, fields={"name": name} | shared.fields)
    return named.adding(*uploads, PICKLED_CALL=reference)


def with_chunks(call: Submission, chunks: Sequence[Pickled], limit: int | None) -> Submission:
    """An array with one member for each chunk."""
    present = [one.blob for one in call.uploads if one.path == path_of(one.blob)]
    added = _shared_blobs(chunks, present)
    uploaded = {*present, *added}
    contents = [chunk.to_content(uploaded) for chunk in chunks]
    source, blobs = "each", []
    lines = [base64.b64encode(one).decode() for one in contents if isinstance(one, bytes)]
    if len(lines) < len(chunks):
        if len(chunks) > CHUNK_FILES_MAX:
            raise ValueError(
                f"map has {len(chunks)} chunks, but only {CHUNK_FILES_MAX} may be large; "
                "raise chunksize"
            )
        source, blobs = "uploads", [spool(c) if isinstance(c, bytes) else c for c in contents]
        lines = [
            f"{blob.sha256}  {CALLS_DIRECTORY}/chunk-{at}.pickle"
            for at, blob in enumerate(blobs, 1)
        ]
    text = "".join(f"{line}\n" for line in lines)
    items = Upload(f"{CALLS_DIRECTORY}/items", spool(text.encode()))
    array = {source: items.path} | ({"maxParallel": limit} if limit else {})
    uploads = [*call.uploads, *(Upload(path_of(blob), blob) for blob in added), items]
    return Submission(call.fields | {"array": array}, uploads, blobs)


def _large_blobs(pickled: Pickled) -> list[Blob]:
    return [blob for blob in dict.fromkeys(pickled.blobs()) if blob.size >= LARGE_BYTES]


def _shared_blobs(chunks: Sequence[Pickled], present: Sequence[Blob]) -> list[Blob]:
    """Every member gets a copy of these, so they must serve a fair part of the members."""
    uses = Counter(blob for chunk in chunks for blob in _large_blobs(chunk) if blob not in present)
    savings = {blob: blob.size * (count - 1) for blob, count in uses.items() if count > 1}
    common = [blob for blob in savings if uses[blob] * SHARED_MAX >= len(chunks)]
    chosen = sorted(common, key=lambda blob: -savings[blob])[: SHARED_MAX - len(present)]
    repeated = sum(size for blob, size in savings.items() if blob not in chosen)
    if repeated >= WARNED_BYTES_MIN:
        log.warning(
            "this map has too many large objects to share, and sends %d MB more than once; "
            "use submit, or a map for each object",
            repeated / 1e6,
        )
    return chosen
