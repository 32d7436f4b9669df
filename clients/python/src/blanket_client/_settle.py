"""Decides whether a file's times will reveal its next change, as the CLI's settle.ts does.

A write through a memory map sets them only if it finds the page clean, so they say nothing while
the file has dirty pages.
"""

import math
import os
import re
import subprocess
import sys
import time
from collections.abc import Mapping
from pathlib import Path

# By absolute path, the state of each file when it was first seen.
type LocalFiles = Mapping[str, os.stat_result]

# tmpfs, ramfs and hugetlbfs never clean a page. The numbers are from statfs(2).
IN_MEMORY = {0x01021994, 0x858458F6, 0x958458F6}
# On ext4, XFS, Btrfs and F2FS, a sync cleans the pages. An overlay may ignore it.
SYNCABLE = {0xEF53, 0x58465342, 0x9123683E, 0xF2F52010}
# A sync takes about as long as hashing this much.
BYTES_PER_SYNC = 2 << 20
# Writing this much may take longer than a file has to rest.
LARGE_BYTES = 8 << 20
# With Linux's default of 35 s, this leaves a busy disk 25 s to write.
REST_SECONDS_MIN = 60
WRITING_SECONDS = 25
# A disk writes this much in about a second.
DIRTY_KIB_MAX = 256 << 10


class Disks:
    """It remembers its syncs, so use it only for files that were seen before it was created."""

    def __init__(self) -> None:
        self._now = time.time()
        self._file_systems: dict[int, int] = {}
        self._synced: set[int] = set()

    def settle(self, files: LocalFiles) -> bool:
        """Whether any write from now on changes the times. Syncs the files if that is cheap."""
        try:
            return self._settle(files)
        except OSError, ValueError, subprocess.CalledProcessError:
            return False

    def _settle(self, files: LocalFiles) -> bool:
        rest = max(REST_SECONDS_MIN, write_back_seconds() + WRITING_SECONDS)
        to_sync = {}
        for path, seen in files.items():
            if seen.st_dev not in self._file_systems:
                self._file_systems[seen.st_dev] = file_system_of(path)
            file_system = self._file_systems[seen.st_dev]
            age = self._now - seen.st_ctime
            # A file can change again within one tick of its file system's clock, and keep its times.
            tick = 2 if seen.st_ctime.is_integer() else 0.02
            if file_system in IN_MEMORY or age <= (tick if file_system in SYNCABLE else rest):
                return False
            if file_system in SYNCABLE and (age <= rest or seen.st_size >= LARGE_BYTES):
                to_sync[path] = seen
        if len(to_sync) * BYTES_PER_SYNC > sum(seen.st_size for seen in files.values()):
            return self._sync_together(to_sync)
        for path in to_sync:
            with open(path, "rb") as file:
                os.fsync(file)
        return True

    def _sync_together(self, files: LocalFiles) -> bool:
        """If write-back is set to take many minutes, files still need to rest for only one."""
        if any(self._now - seen.st_ctime <= REST_SECONDS_MIN for seen in files.values()):
            return False
        for path, seen in files.items():
            if seen.st_dev not in self._synced:
                dirty = re.search(r"(?m)^Dirty: +(\d+)", Path("/proc/meminfo").read_text())
                if not dirty or int(dirty[1]) > DIRTY_KIB_MAX:
                    return False
                _run("sync", "-f", "--", path)
                self._synced.add(seen.st_dev)
        return True


def file_system_of(path: str) -> int:
    """The type that statfs(2) reports, or 0 outside Linux."""
    return int(_run("stat", "-f", "-c", "%t", "--", path), 16) if sys.platform == "linux" else 0


def _run(*words: str) -> bytes:
    """Python has neither `statfs` nor `syncfs`."""
    return subprocess.check_output(words, stderr=subprocess.DEVNULL)


def write_back_seconds() -> float:
    """The longest time until Linux starts to write a dirty page. Power-saving tools raise it."""
    try:
        interval = int(Path("/proc/sys/vm/dirty_writeback_centisecs").read_text())
        expiry = int(Path("/proc/sys/vm/dirty_expire_centisecs").read_text())
    except OSError:
        return 0
    return (interval + expiry) / 100 if interval else math.inf
