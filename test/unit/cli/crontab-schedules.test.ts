import { spawnSync } from "node:child_process";
import { hostname } from "node:os";

import { expect, test } from "vitest";

import { parseAnacrontab } from "../../../src/calendar/anacrontab.ts";
import { parseCrontab } from "../../../src/calendar/crontab.ts";
import { scheduleOf } from "../../../src/cli/crontab/crontab-schedules.ts";
import { nameEntries } from "../../../src/cli/crontab/name-entries.ts";
import { needs } from "../../support/needs.ts";

const defaults = {
  node: "rabbit",
  origin: "jobs",
  source: "jobs",
  timezone: "UTC",
  isAnywhere: false,
};

/** Imports the lines into `saved`, and returns their names and the stale ones. */
function importInto(saved, lines, given = {}) {
  const options = { ...defaults, ...given };
  const { entries } = parseCrontab(lines.join("\n"), "user");
  const { named, stale } = nameEntries(entries, [...saved.values()], options);
  for (const { name, entry } of named)
    saved.set(name, { name, source: null, ...scheduleOf(entry, options) });
  return { names: named.map(({ name }) => name), stale };
}

test("names never change, so that an import after an upgrade finds its schedules", () => {
  const { names } = importInto(new Map(), ["@daily cd /srv && A=1 ./bin/backup.sh>log"]);
  expect(names).toEqual(["cron-backup.sh-3979c4-rabbit"]);
});

test("an entry keeps its schedule when its time changes, and a removed one is reported", () => {
  const saved = new Map();
  const { names } = importInto(saved, ["0 1 * * * a", "0 2 * * * a", "0 2 * * * a", "0 3 * * * b"]);
  expect(new Set(names).size).toBe(4);
  expect(importInto(saved, ["0 9 * * * b", "0 2 * * * a", "0 2 * * * a"])).toEqual({
    names: [names[3], names[1], names[2]],
    stale: [names[0]],
  });
});

test("another node's jobs, and another file's times, are left alone", () => {
  const saved = new Map();
  importInto(saved, ["0 1 * * * a"]);
  expect(importInto(saved, ["0 1 * * * a"], { node: "otter" }).stale).toEqual([]);
  expect(importInto(saved, ["0 2 * * * a"], { origin: "other", source: "other" }).stale).toEqual(
    [],
  );
  expect(saved.size).toBe(3);
});

test("a job for one user fails on a node that runs tasks as another", () => {
  needs("bash");
  const [entry] = parseCrontab("@daily stranger echo ran", "system").entries;
  const { environment } = scheduleOf(entry, defaults).task;
  const ended = spawnSync("bash", ["-c", environment.DEFAULT_COMMAND], { encoding: "utf8" });
  expect(ended).toMatchObject({
    status: 126,
    stdout: "",
    stderr: expect.stringContaining("stranger"),
  });
});

const file = (path: string, origin = "jobs") => ({ origin, source: `${hostname()}:${path}` });
const [here, there, gone] = [
  file(import.meta.filename),
  file(import.meta.dirname),
  file("/gone/jobs"),
];
const pipe = { origin: "stdin", source: undefined };
/** As 0.2.0 imported it. */
const legacy = { source: undefined };
const shop = ["SITE=shop", "0 1 * * * a", "0 2 * * * b"];

test.each([
  ["a file with the same base name", here, there, shop, 4, 0],
  [
    "the same path on another machine",
    { source: "otter:/etc/crontab" },
    here,
    ["0 1 * * * c"],
    3,
    0,
  ],
  ["another pipe", pipe, pipe, ["0 1 * * * c"], 3, 0],
  ["another pipe with the same command", pipe, pipe, ["SITE=blog", "0 1 * * * a"], 3, 0],
  ["another file than that of 0.2.0", legacy, here, ["0 1 * * * c"], 3, 0],
  ["a pipe with a new time", pipe, pipe, ["SITE=shop", "0 9 * * * a"], 2, 0],
  ["a file that was piped before", pipe, here, shop, 2, 0],
  [
    "a pipe that is given its name",
    pipe,
    { origin: "stdin", source: "stdin" },
    ["0 1 * * * a"],
    2,
    1,
  ],
  [
    "a file that shares one line with a deleted one",
    gone,
    file(import.meta.filename, "new"),
    [...shop.slice(0, 2), "0 5 * * * other"],
    3,
    0,
  ],
  ["a renamed file", gone, file(import.meta.filename, "new"), shop.slice(0, 2), 2, 1],
  [
    "the file that 0.2.0 imported, with a new variable",
    legacy,
    here,
    ["SITE=new", "0 9 * * * a"],
    2,
    1,
  ],
])("importing %s replaces only what is its own", (_what, first, second, lines, total, stale) => {
  const saved = new Map();
  importInto(saved, shop, first);
  expect([importInto(saved, lines, second).stale.length, saved.size]).toEqual([stale, total]);
});

test("a daily anacron job is caught up only until the end of its hours", () => {
  const { entries } = parseAnacrontab("START_HOURS_RANGE=3-5\n1 10 daily a\n7 10 weekly b");
  expect(entries.map((entry) => scheduleOf(entry, defaults))).toMatchObject([
    { when: "10 3 * * *", catchUpWindow: 110 * 60, task: { onLost: "rerun" } },
    { when: "10 3 * * 0", catchUpWindow: 0, task: { onLost: "rerun" } },
  ]);
});
