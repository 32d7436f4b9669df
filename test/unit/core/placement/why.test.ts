/**
 * Goal: the reason why a task waits is true and short.
 * Method: one case a sentence, over groups of workers as a node reports them.
 */
import { describe, expect, it } from "vitest";

import { whyNotHere } from "../../../../src/core/placement/why-not-here.ts";
import {
  isUnrunnable,
  tagsToRun,
  whyWaiting,
  type WorkerGroup,
} from "../../../../src/core/placement/why.ts";

function group(tags: readonly string[], total: number, free: number, node = "rabbit"): WorkerGroup {
  return { node, tags: new Set(tags), total, free };
}

const needs = { type: "render", tags: ["gpu", "linux"] };

describe("why a task waits", () => {
  it("names the tags that no node has", () => {
    expect(whyWaiting(needs, undefined, [group(["linux"], 2, 2)])).toBe("no live node has tag gpu");
    expect(whyWaiting(needs, undefined, [group(["arm"], 2, 2)])).toBe(
      "no live node has tags gpu, linux",
    );
  });

  it("names the tags that the idle workers of a busy node lack", () => {
    const busy = group(["gpu", "linux"], 1, 0);
    const groups = [busy, group([], 2, 2), group(["linux"], 1, 1)];
    const idle = ", and its idle workers lack gpu";
    expect(whyWaiting(needs, undefined, groups)).toBe(`the slot on rabbit is busy${idle}`);
    expect(whyNotHere(needs, undefined, groups)).toBe(`its slot is busy${idle}`);
    expect(whyWaiting(needs, undefined, [busy, group([], 2, 2, "otter")])).not.toContain("idle");
  });

  it("suggests a tag that differs only in case", () => {
    const [upper, groups] = [{ type: "render", tags: ["Linux"] }, [group(["linux"], 1, 1)]];
    expect(whyWaiting(upper, undefined, groups)).toBe(
      "no live node has tag Linux (did you mean linux?)",
    );
    expect(tagsToRun(upper, undefined, groups)).toEqual(["linux"]);
    expect(whyNotHere(upper, undefined, groups)).toBe("lacks Linux (did you mean linux?)");
  });

  it("says so when the tags are there, but on no one node", () => {
    const groups = [group(["gpu"], 1, 1), group(["linux"], 1, 1, "otter")];
    expect(whyWaiting(needs, undefined, groups)).toBe("no live node has gpu, linux together");
  });

  it("says so when the nodes with the tags lack the type", () => {
    const groups = [
      { ...group(["gpu", "linux"], 1, 1), lacksType: true },
      { ...group(["linux"], 1, 1, "otter"), lacksType: false },
    ];
    expect(whyWaiting(needs, undefined, groups)).toBe(
      "no live node that accepts tasks has the task type render together with gpu, linux",
    );
    expect(whyWaiting({ ...needs, tags: [] }, undefined, groups.slice(0, 1))).toBe(
      "no live node that accepts tasks has the task type render",
    );
    expect(isUnrunnable(needs, undefined, groups)).toBe(true);
  });

  it("names the nodes that could run it and are cordoned, unless another one can", () => {
    const tags = ["gpu", "linux"];
    const groups = [
      { ...group(tags, 1, 1), isCordoned: true },
      { ...group(tags, 1, 1, "otter"), isCordoned: true },
    ];
    expect(whyWaiting(needs, undefined, groups.slice(0, 1))).toBe(
      "only rabbit can run it, and it is cordoned",
    );
    expect(whyWaiting(needs, undefined, groups)).toBe(
      "only rabbit and otter can run it, and they are cordoned",
    );
    expect(isUnrunnable(needs, undefined, groups)).toBe(true);
    const more = [...groups, group(tags, 1, 0, "badger")];
    expect(whyWaiting(needs, undefined, more)).toBe("the slot on badger is busy");
  });

  it("counts the slots that are busy", () => {
    const tags = ["gpu", "linux"];
    expect(whyWaiting(needs, undefined, [group(tags, 1, 0)])).toBe("the slot on rabbit is busy");
    expect(whyWaiting(needs, undefined, [group(tags, 2, 0)])).toBe("both slots on rabbit are busy");
    const many = [group(tags, 2, 0), group(tags, 3, 0, "otter")];
    expect(whyWaiting(needs, undefined, many)).toBe("all 5 slots on 2 nodes are busy");
  });

  it("has nothing to say where a slot is free", () => {
    expect(whyWaiting(needs, undefined, [group(["gpu", "linux"], 2, 1)])).toBe("");
  });

  it("tells a missing type from a broken one, and a node without workers", () => {
    expect(whyWaiting(needs, "missing", [])).toBe("no live node has the task type render");
    expect(whyWaiting(needs, "invalid", [])).toContain("blanket validate render");
    expect(whyWaiting(needs, undefined, [group(["gpu", "linux"], 0, 0)])).toBe(
      "no live node accepts tasks",
    );
  });

  it("warns of tasks that can't run anywhere, not of those that merely wait", () => {
    expect(isUnrunnable(needs, undefined, [group(["gpu", "linux"], 1, 0)])).toBe(false);
    expect(isUnrunnable(needs, undefined, [group(["gpu", "linux"], 0, 0)])).toBe(true);
    expect(isUnrunnable(needs, "missing", [group(["gpu", "linux"], 1, 1)])).toBe(true);
  });
});

describe("the tags with which a task could run", () => {
  it("are the most that a live worker has of them", () => {
    const groups = [group(["arm"], 2, 2), group(["linux", "arm"], 1, 0, "otter")];
    expect(tagsToRun(needs, undefined, groups)).toEqual(["linux"]);
    expect(tagsToRun(needs, undefined, groups.slice(0, 1))).toEqual([]);
  });

  it("are not told where tags are not in the way, or no worker is there", () => {
    const busy = group(["linux", "gpu"], 1, 0);
    expect(tagsToRun(needs, undefined, [busy])).toBeUndefined();
    expect(tagsToRun(needs, "missing", [group(["linux"], 1, 1)])).toBeUndefined();
    expect(tagsToRun(needs, undefined, [{ ...busy, total: 0 }])).toBeUndefined();
  });
});
