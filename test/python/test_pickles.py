"""Large objects that calls share are sent once, and arrive as pickle would deliver them."""

import base64
import dataclasses
import functools
import itertools
import os
import pickle
import random
import sys
from pathlib import Path

import numpy
import pytest

from blanket_client import Client, Executor, _calls, _pickles, _runner
from blanket_client._client import Submission

MB = 1_000_000


@dataclasses.dataclass
class Config:
    rate: int
    data: object


DATA = {
    "array": lambda: numpy.random.rand(MB // 2),
    "columns": lambda: numpy.random.rand(1000, 500).T,
    "strided": lambda: numpy.random.rand(MB)[::2],
    "bytes": lambda: os.urandom(4 * MB),
    "rows": lambda: [{"id": n, "text": os.urandom(1000).hex()} for n in range(2000)],
    "layers": lambda: {n: numpy.random.rand(40_000) for n in range(40)},
}
PLACES = {
    "argument": lambda data, k: (k, data),
    "dict": lambda data, k: ({"rates": [[]] * k, "data": data},),
    "object": lambda data, k: (Config(k, data),),
    "closure": lambda data, k: (lambda: (data, k),),
}


@pytest.mark.parametrize("kind", DATA)
def test_a_shared_object_is_stored_once_wherever_it_is(kind):
    def size_of(*submissions):
        return sum({b.sha256: b.size for one in submissions for b in one.blobs()}.values())

    data, empty = DATA[kind](), Submission({})
    limit = 1.05 * len(pickle.dumps(data))
    for name, place in PLACES.items():
        rows = [place(data, k) for k in range(90)]
        calls = [_calls.with_function(empty, functools.partial(print, *row)) for row in rows[:3]]
        assert size_of(*calls) < limit, name
        for size, is_frozen in ((1, False), (30, True)):
            series = _pickles.Series(is_frozen)
            chunks = [series.pickle(rows[at * size : (at + 1) * size]) for at in range(3)]
            assert size_of(_calls.with_chunks(empty, chunks, None)) < limit, name


def test_shared_objects_cross_the_network_once_and_changes_are_seen(relay):
    def first(array, rows, row):
        return array[0], rows[0] is row, row["id"]

    def changing():
        for n in range(3):
            rows[0]["id"] = n
            yield rows

    array, rows = DATA["array"](), DATA["rows"]()
    with Executor(client=Client(relay.url), python=sys.executable) as pool:
        mapped = pool.map(first, itertools.repeat(array), [rows] * 4, rows)
        assert list(mapped) == [(array[0], n == 0, n) for n in range(4)]
        assert pool.submit(first, array, rows, rows[9]).result() == (array[0], False, 9)
        assert 8 * MB < len(relay.sent) < 9 * MB
        assert list(pool.map(lambda rows: rows[0]["id"], changing())) == [0, 1, 2]


def test_a_map_warns_of_what_it_cannot_share(monkeypatch, caplog):
    monkeypatch.setattr(_calls, "WARNED_BYTES_MIN", MB)
    tables, series = [os.urandom(300_000) for _ in range(30)], _pickles.Series()
    chunks = [series.pickle([row]) for row in itertools.product(tables, range(2))]
    assert len(_calls.with_chunks(Submission({}), chunks, None).uploads) == 1
    assert "9 MB more than once" in caplog.text


def shape_of(value, numbers):
    """Equal for two graphs with the same values, in which the same objects are identical."""
    if isinstance(value, int | bytes):
        return value
    if id(value) in numbers:
        return "again", numbers[id(value)]
    numbers[id(value)] = len(numbers)
    if isinstance(value, numpy.ndarray):
        return value.tobytes(), value.flags.writeable
    children = [value.data] if isinstance(value, Config) else value
    return type(value), [shape_of(child, numbers) for child in children]


def test_random_graphs_keep_their_values_and_identities(monkeypatch):
    monkeypatch.setattr(_pickles, "LARGE_BYTES", 2000)
    monkeypatch.setattr(_runner, "HOME", os.getcwd())
    os.mkdir(_runner.CALLS_DIRECTORY)
    for seed in range(60):
        chance = random.Random(seed)
        objects = [0, chance.randbytes(3000), *(numpy.full(400, n % 9) for n in range(15))]
        for _ in range(20):
            children = chance.choices(objects, k=chance.choice([1, 3, 20]))
            objects.append(chance.choice([children, tuple(children), Config(0, children)]))
            if chance.random() < 0.2:
                chance.choice([children, *(o for o in objects if type(o) is list)]).append(
                    objects[-1]
                )
        series, common = _pickles.Series(seed % 2 == 0), chance.sample(objects, 2)
        for _ in range(4):
            chunk = [chance.choice([0, chance.choice(objects)]), *common]
            pickled = series.pickle(chunk)
            uploaded = [blob for blob in pickled.blobs() if chance.random() < 0.5]
            for blob in uploaded:
                Path(_pickles.path_of(blob)).write_bytes(b"".join(blob.read()))
            content = pickled.to_content(uploaded)
            content = content if isinstance(content, bytes) else b"".join(content.read())
            loaded, _ = _runner.load(base64.b64encode(content).decode())
            assert shape_of(loaded, {}) == shape_of(chunk, {}), seed
