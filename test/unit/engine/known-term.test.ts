/**
 * Goal: a command gets its client's TERM only if it can find that terminal's description.
 * Method: the same cases for the node's lookup, and for the shell lines of a container.
 */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";

import { expect, test } from "vitest";

import { termFallbackLines } from "../../../src/core/stream/terminfo.ts";
import { knownTerm } from "../../../src/engine/streams/known-term.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const files = { pathExists: async (path: string) => existsSync(path) };

test("an unknown TERM falls back, unless one of the user's directories describes it", async () => {
  const root = await tempDirectory();
  for (const path of ["own/n/new", "hex/6e/new", "home/.terminfo/n/new", "base/x/xterm-256color"]) {
    mkdirSync(`${root}/${path.replace(/[^/]+$/, "")}`, { recursive: true });
    writeFileSync(`${root}/${path}`, "");
  }
  const cases = [
    [{}, "xterm-256color"],
    [{ TERMINFO: `${root}/own` }, "new"],
    [{ TERMINFO_DIRS: `/absent::${root}/hex` }, "new"],
    [{ HOME: `${root}/home` }, "new"],
  ] as const;
  for (const [given, expected] of cases) {
    const env = { TERM: "new", HOME: root, TERMINFO: `${root}/base`, ...given };
    expect(await knownTerm({ files }, {}, "new", env)).toBe(expected);
    const script = `${termFallbackLines}\nprintf %s "$TERM"`;
    expect(execFileSync("/bin/sh", ["-c", script], { env, encoding: "utf8" })).toBe(expected);
  }
});

test("TERM stays for a container, and on a node that describes no terminal", async () => {
  expect(await knownTerm({ files }, { driver: "podman" }, "new", {})).toBe("new");
  expect(await knownTerm({ files: { pathExists: async () => false } }, {}, "new", {})).toBe("new");
});
