import mmap
import os
import tempfile
import time
from pathlib import Path

import psutil
import pytest

from blanket_client import _hash_cache, _settle
from blanket_client._uploads import sources_of, uploads_of
from support import run_script, write

SIZE = 2 << 20
EXT4, NFS, TMPFS = 0xEF53, 0x6969, 0x01021994


@pytest.fixture(autouse=True)
def cache(monkeypatch, tmp_path):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    write({"p/data": "a" * SIZE})
    return tmp_path / "cache/blanket/files"


@pytest.fixture
def later(monkeypatch):
    """Moves the clock ahead, and pretends that all files are on this file system."""
    now = time.time
    monkeypatch.setattr(_settle, "write_back_seconds", lambda: 35)

    def move(seconds=61, file_system=NFS):
        monkeypatch.setattr(time, "time", lambda: now() + seconds)
        if file_system:
            monkeypatch.setattr(_settle, "file_system_of", lambda _: file_system)

    return move


def hashes(files="p"):
    uploads = uploads_of(sources_of(files))
    return [(one.blob.sha256, one.blob.size, [e.sha256 for e in one.entries]) for one in uploads]


def is_read():
    before = psutil.Process().io_counters().read_chars
    hashes()
    return psutil.Process().io_counters().read_chars - before >= SIZE


def test_a_new_process_reads_no_unchanged_file_and_knows_what_it_sent(client, later):
    write({"single": "b" * SIZE} | {f"p/sub/{n}": str(n) * 80_000 for n in range(10)})
    later()
    # The node gets the content although its hashes come from the cache.
    assert hashes(["p", "single"]) == hashes(["p", "single"])
    client.run("true", files=["p", "single"]).wait()
    script = """
import os, psutil, blanket_client
client, counters = blanket_client.Client(), psutil.Process().io_counters
before = counters().read_chars
task = client.run("echo new > p/sub/1", files=["p", "single"])
print(counters().read_chars - before)
os.remove("single"), os.remove("p/sub/2")
task.wait().download(".")
"""
    assert int(run_script(script)) < 80_000
    assert Path("p/sub/1").read_text() == "new\n"
    assert not [*Path().glob("single*"), *Path().glob("p/sub/2*")]


def test_every_change_is_seen(later, monkeypatch):
    def edit_and_keep_times():
        seen = os.stat("p/data")
        while os.stat("p/data").st_ctime_ns == seen.st_ctime_ns:
            write({"p/data": "b" * seen.st_size})
            os.utime("p/data", ns=(seen.st_atime_ns, seen.st_mtime_ns))

    # At this size, the whole directory is one part.
    os.truncate("p/data", 300_000)
    later()
    for change in (
        edit_and_keep_times,
        lambda: os.mkdir("p/sub", 0o700),
        lambda: os.chmod("p/sub", 0o755),
        lambda: os.rename("p/sub", "p/sub\udce9"),
        lambda: os.symlink("data", "p/link"),
        lambda: (os.remove("p/link"), os.symlink("else", "p/link")),
    ):
        before = hashes(["p", "p/data"])
        change()
        after = hashes(["p", "p/data"])
        with monkeypatch.context() as patch:
            patch.setenv("XDG_CACHE_HOME", "off")
            assert before != after == hashes(["p", "p/data"])
    assert not os.path.exists("off")


def test_a_file_is_cached_only_if_its_times_will_show_a_change(later, monkeypatch):
    for age, file_system in ((-30, EXT4), (3, NFS), (9999, TMPFS)):
        later(age, file_system)
        assert is_read() and is_read()
    later(61, NFS)
    monkeypatch.setattr(_settle, "write_back_seconds", lambda: 600)
    assert is_read() and is_read()
    later(3, EXT4)
    assert is_read() and not is_read()


@pytest.mark.parametrize("directory, age", [(".", 3), ("/dev/shm", 9999)])
def test_a_write_through_a_memory_map_is_seen(later, directory, age):
    later(age, None)
    with tempfile.NamedTemporaryFile(dir=directory) as file:
        file.truncate(SIZE)
        with mmap.mmap(file.fileno(), 0) as mapped:
            mapped[0] = 1
            # The file system's clock must really tick.
            while os.stat("p").st_ctime_ns <= os.stat(file.name).st_ctime_ns:
                os.utime("p")
            before = hashes(file.name)
            mapped[0] = 2
            assert hashes(file.name) != before


def test_a_damaged_or_unwritable_cache_is_harmless(later, cache, monkeypatch):
    later()
    expected = hashes()
    [entry] = cache.iterdir()
    good = entry.read_bytes()
    for damaged in (b"", good[:-1], good[:-8] + b"0" * 8, b"\xff" * len(good)):
        entry.write_bytes(damaged)
        assert hashes() == expected and not is_read()
    monkeypatch.setenv("XDG_CACHE_HOME", str(entry))
    assert hashes() == expected


def test_the_cache_drops_old_entries_and_has_a_size_limit(later, cache, monkeypatch):
    monkeypatch.setattr(_hash_cache, "CLEANING_SUFFIX", "")
    later()
    for days, size in ((31, 1), (2, _hash_cache.BYTES_MAX)):
        write({cache / "kept": "", cache / "dropped": ""})
        os.truncate(cache / "dropped", size)
        os.utime(cache / "dropped", (0, time.time() - days * 86400))
        os.utime("p/data", (days, days))
        assert is_read() and not is_read()
        assert (cache / "kept").exists() and not (cache / "dropped").exists()
