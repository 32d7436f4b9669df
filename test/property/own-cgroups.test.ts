/**
 * Goal: a process finds the directories of its own cgroups in every layout, and never another's.
 * Method: the text of /proc as Linux writes it, for known layouts and for generated paths.
 */
import { array, assert, constantFrom, property, string } from "fast-check";
import { expect, it } from "vitest";

import { parseOwnCgroups } from "../../src/contract/keeper/own-cgroups.ts";

const runs = { numRuns: Number(process.env["BLANKET_RUNS"] ?? 300) };
const names = array(constantFrom("a", "ab", "a b", "x - y", "c:d", "e\\x2df.slice"), {
  maxLength: 3,
});
const pathOf = (parts: readonly string[]): string => parts.map((part) => `/${part}`).join("");

function mount(root: string, point: string, type: string, options = ""): string {
  const paths = [root, point].map((path) =>
    path.replaceAll("\\", "\\134").replaceAll(" ", "\\040"),
  );
  return `33 32 0:30 ${paths.join(" ")} rw shared:9 - ${type} ${type} rw,${options}\n`;
}

it("reads a hybrid layout with controllers that are mounted together", () => {
  const mounts =
    mount("/", "/c/cpuset", "cgroup", "cpuset") +
    mount("/", "/c/cpu,cpuacct", "cgroup", "cpu,cpuacct") +
    mount("/", "/c/memory", "cgroup", "memory") +
    mount("/", "/c/unified", "cgroup2");
  const own = "5:pids:/\n4:memory:/m\n3:cpuset:/\n2:cpu,cpuacct:/\n1:name=systemd:/s\n0::/s\n";
  expect(parseOwnCgroups(own, mounts)).toEqual({
    memory: "/c/memory/m",
    cpu: "/c/cpu,cpuacct",
    cpuacct: "/c/cpu,cpuacct",
    unified: "/c/unified/s",
  });
});

it("finds nothing if the cgroup is outside of the mount or the namespace", () => {
  expect(parseOwnCgroups("0::/ab\n", mount("/a", "/c", "cgroup2"))).toEqual({});
  expect(parseOwnCgroups("0::/../b\n", mount("/", "/c", "cgroup2"))).toEqual({});
});

it("finds the cgroup below whichever part of the tree is mounted", async () => {
  await assert(
    property(names, names, names, (root, below, place) => {
      const point = `/c${pathOf(place)}`;
      const own = `0::${pathOf([...root, ...below]) || "/"}\n`;
      const found = parseOwnCgroups(own, mount(pathOf(root) || "/", point, "cgroup2"));
      expect(found).toEqual({ unified: point + pathOf(below) });
    }),
    runs,
  );
});

it("finds nothing in other text", async () => {
  await assert(
    property(string(), string(), (own, mounts) => {
      expect(parseOwnCgroups(own, mounts)).toEqual({});
    }),
    runs,
  );
});
