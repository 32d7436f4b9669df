/** @module-tag smoke */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { assert, test } from "vitest";

import { createCli } from "../../support/cli.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

// Nothing listens here: these commands need no node.
const cli = createCli("http://127.0.0.1:1");

async function next(zone, ...args) {
  const { code, out, err } = await cli.start(["schedule", "next", ...args], { TZ: zone }).ended;
  assert.equal(code, 0, err);
  return args.includes("--json") ? JSON.parse(out) : out;
}

test.concurrent("the zone defaults to the CLI's own, and --after is read in it", async ({
  expect,
}) => {
  expect(await next("Europe/Berlin", "30 2 * * *", "--after", "2027-03-27", "-n", "2")).toBe(
    "Sat 2027-03-27 02:30:00 +01:00\nSun 2027-03-28 03:00:00 +02:00\n",
  );
});

test.concurrent("an ISO repeat keeps its own offset, and --json prints UTC", async ({ expect }) => {
  const when = "R2/2026-03-28T09:00:00.500+01:00/P1D";
  expect(await next("Europe/Berlin", when, "--after", "2026-01-01T00:00:00Z", "--json")).toEqual([
    "2026-03-28T08:00:00.500Z",
    "2026-03-29T08:00:00.500Z",
  ]);
});

test.concurrent("--name gives H its value", async ({ expect }) => {
  const args = ["--tz", "utc", "--name", "backup", "--after", "2027-01-01", "-n", "1", "--json"];
  expect(await next("Asia/Tokyo", "H H * * *", ...args)).toEqual(["2027-01-01T10:47:00Z"]);
});

test.concurrent("a dry run lists entries and errors, and names each bad line", async ({
  expect,
}) => {
  const stem = fileURLToPath(new URL("../../support/cron/crontabs/mistakes", import.meta.url));
  const { entries, errors } = JSON.parse(readFileSync(`${stem}.expected.json`, "utf8"));
  const ended = await cli.blanket("schedule", "import", `${stem}.crontab`, "--dry-run", "--json");
  expect([ended.code, JSON.parse(ended.out)]).toEqual([
    2,
    { entries: entries.map(({ note: _note, ...entry }) => entry), errors },
  ]);
  for (const { line } of errors) expect(ended.err).toContain(`mistakes.crontab:${line}: `);
});

test("a systemd timer, its service and their directory get the command to write", async ({
  expect,
}) => {
  const directory = await tempDirectory();
  mkdirSync(join(directory, "photos.timer.d"));
  const files = {
    "photos.timer": "[Timer]\nOnCalendar=daily",
    "photos.timer.d/override.conf": "[Timer]\nOnCalendar=\nOnCalendar=Sat *-*-* 06:00:00",
    "photos.service": "[Service]\nExecStart=/bin/copy --all",
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  for (const name of ["photos.timer", "photos.service", "."]) {
    const { code, err } = await cli.blanket("schedule", "import", join(directory, name));
    expect([code, err.match(/schedule add .*/g)]).toEqual([
      2,
      [expect.stringMatching(/photos '0 6 \* \* sat' -t node:\S+ -- \/bin\/copy --all$/)],
    ]);
  }
});

test.concurrent("a subcommand has its own help and completion", async ({ expect }) => {
  expect(await cli.output("schedule", "next", "--help")).toContain("--after TIME");
  expect(await cli.output("help", "schedule", "next")).toContain("--after TIME");
  const completed = await cli.output("completion", "--line", "blanket schedule next --a");
  expect(completed).toMatch(/^--after\t/);
});
