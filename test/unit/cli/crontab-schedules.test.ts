import { spawnSync } from "node:child_process";

import { expect, test } from "vitest";

import { parseCrontab } from "../../../src/calendar/crontab.ts";
import { nameEntries, scheduleOf } from "../../../src/cli/schedule/crontab-schedules.ts";
import { needs } from "../../support/needs.ts";

const defaults = { node: "rabbit", origin: "jobs", timezone: "UTC", isAnywhere: false };

/** Imports the lines into `saved`, and returns their names and the stale ones. */
function importInto(saved, lines, given = {}) {
  const options = { ...defaults, ...given };
  const { entries } = parseCrontab(lines.join("\n"), "user");
  const { named, stale } = nameEntries(entries, [...saved.values()], options);
  for (const { name, entry } of named) saved.set(name, { name, ...scheduleOf(entry, options) });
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
  expect(importInto(saved, ["0 2 * * * a"], { origin: "other" }).stale).toEqual([]);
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

test("another file's entry is another job, unless it would run alike", () => {
  const saved = new Map();
  const shop = importInto(saved, ["SITE=shop", "0 1 * * * a"]);
  expect(importInto(saved, ["SITE=blog", "0 1 * * * a"], { origin: "blog" })).not.toEqual(shop);
  expect(importInto(saved, ["SITE=shop", "0 1 * * * a"], { origin: "renamed" })).toEqual(shop);
});
