"""Fits a job's threads and memory to the nodes that could run it."""

import math
import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from blanket_client._errors import Json

# A job runs inside a Snakemake process. That of 9.27 peaks at 104 MB with a small Snakefile.
SNAKEMAKE_BYTES = 200_000_000
# A node's capacity limits only the tasks of these drivers.
NODE_DRIVERS = ("local", "container", "podman", "docker", "apptainer")


class Size(NamedTuple):
    cpus: float
    memory: float = 0
    gpus: float = 0


def capacities(
    nodes: list[Json], task_type: Json, tags: list[str], timeout_seconds: float
) -> Iterator[Size | None]:
    """The size of each node that could take a task now or later, or None if it is unknown."""
    if task_type.get("driver", "local") not in NODE_DRIVERS:
        yield None
        return
    needed = {*tags, *task_type.get("tags", ())}
    for node in nodes:
        is_away = node["state"] in ("dead", "left")
        if node.get("leaving") or (is_away and "temporary" in node):
            continue
        # It takes a task without a timeout only early in its wall time.
        if node.get("temporary", {}).get("endsAt") and not timeout_seconds:
            continue
        for allocation in node.get("allocations", ()):
            if needed <= set(allocation["tags"]) and timeout_seconds < allocation["wallTime"]:
                yield None
        has_slots = node["slots"]["total"] > 0 or "autoSlots" in node
        if not node.get("resources"):
            if is_away:
                yield None
        elif has_slots and "bash_task" in node["types"] and needed <= set(node["tags"]):
            yield Size(*(node["resources"]["total"].get(name, 0) for name in Size._fields))


def with_model(nodes: list[Json], cards: list[Json], models: str) -> list[Json]:
    """The nodes that report a card of one of the models, which are separated by commas."""
    wanted = {"".join(_words(model)) for model in models.split(",")}
    names = {card["node"] for card in cards if wanted & _names_of(card.get("model") or "")}
    return [node for node in nodes if node["name"] in names]


def _names_of(model: str) -> set[str]:
    """A node matches any whole words in a row, however they are joined."""
    words = _words(model)
    return {"".join(words[start:end]) for end in range(len(words) + 1) for start in range(end)}


def _words(text: str) -> list[str]:
    return re.findall("[a-z0-9]+", text.lower())


def fit(job: Size, nodes: Iterable[Size | None]) -> Size:
    """Scales the CPUs down to the largest node, and adds memory as far as that excludes no node."""
    # A node of unknown size may be only just large enough.
    assumed = job._replace(memory=max(job.memory, SNAKEMAKE_BYTES))
    sizes = [node or assumed for node in nodes]
    able = [one for one in sizes if one.memory >= job.memory and one.gpus >= job.gpus] or [assumed]
    largest = max(one.cpus for one in able)
    cpus = min(job.cpus, math.floor(largest) or largest)
    memory = min(job.memory + SNAKEMAKE_BYTES, *(one.memory for one in able if one.cpus >= cpus))
    return Size(cpus, memory if job.memory else 0, job.gpus)
