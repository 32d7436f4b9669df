import {
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";

import { parseOwnCgroups } from "../../src/contract/keeper/own-cgroups.ts";
import { removeCgroup } from "../../src/keeper/limits/cgroup-files.ts";
import { detectMeans } from "../../src/keeper/limits/detect.ts";
import { eventually } from "./eventually.ts";

export const isRoot = process.getuid?.() === 0;
export const nobody = 65_534;

const { unified: _unified, ...own } = parseOwnCgroups(
  readFileSync("/proc/self/cgroup", "utf8"),
  readFileSync("/proc/self/mountinfo", "utf8"),
);

/** Cgroup v2 needs a delegated group, so test/vm/cgroup-v2.test.ts boots a machine for it. */
export const hasCgroupV1 =
  own.memory !== undefined && detectMeans("auto").enforcement.reason === undefined;

/** A place for a program to run in. */
export interface Sandbox {
  /** Runs the program in it, with the given arguments. */
  readonly launcher: string;
  /** The cgroups that the program has created and not removed. */
  cgroups(): readonly string[];
  dispose(): Promise<void>;
}

/** Child cgroups of the test's own. A node with a task user gives its keeper the umask 077. */
export function inChildCgroups(program: string, umask?: string): Sandbox {
  const directory = mkdtempSync(join(tmpdir(), "blanket-test-"));
  const groups = [...new Set(Object.values(own))].map((path) => join(path, basename(directory)));
  for (const group of groups) mkdirSync(group);
  const enter = groups.map((group) => `echo 0 >'${group}/tasks'`);
  if (umask !== undefined) enter.push(`umask ${umask}`);
  return sandbox(directory, [...enter, `exec '${program}' "$@"`], groups);
}

/** Under root, this is `nobody`, who may read the checkout but write only to `writable`. */
export function asNormalUser(program: string, writable: readonly string[]): Sandbox {
  const directory = mkdtempSync(join(tmpdir(), "blanket-test-"));
  for (const path of writable) {
    mkdirSync(path, { recursive: true });
    if (isRoot) chownSync(path, nobody, nobody);
  }
  const reading = "--inh-caps +dac_read_search --ambient-caps +dac_read_search";
  const drop = `setpriv --reuid ${nobody} --regid ${nobody} --clear-groups ${reading}`;
  return sandbox(directory, [`exec ${isRoot ? drop : ""} '${program}' "$@"`], []);
}

function sandbox(directory: string, lines: readonly string[], groups: readonly string[]): Sandbox {
  const launcher = join(directory, "launcher");
  writeFileSync(launcher, ["#!/bin/sh -e", ...lines, ""].join("\n"), { mode: 0o755 });
  return {
    launcher,
    cgroups: () =>
      groups.flatMap((group) => readdirSync(group).filter((name) => name.startsWith("blanket-"))),
    async dispose() {
      await eventually("the cgroups are removed", () => groups.map(removeCgroup).every(Boolean));
      rmSync(directory, { recursive: true });
    },
  };
}
