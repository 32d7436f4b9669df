import { readdirSync, readFileSync } from "node:fs";

import * as fc from "fast-check";
import { expect, test } from "vitest";

import { parseAnacrontab } from "../../../src/calendar/anacrontab.ts";
import { parseCrontab } from "../../../src/calendar/crontab.ts";

const folder = new URL("../../support/cron/crontabs/", import.meta.url);
const read = (name) => readFileSync(new URL(name, folder), "utf8");
const lines = (...all) => all.join("\n");

test.each(readdirSync(folder).filter((name) => name.endsWith(".crontab")))("%s", (name) => {
  const expected = JSON.parse(read(name.replace(".crontab", ".expected.json")));
  const { entries, errors } = parseCrontab(read(name), expected.format);
  expect(entries).toEqual(expected.entries.map(({ note: _note, ...entry }) => entry));
  expect(errors).toMatchObject(expected.errors);
});

test("entries under an unknown zone are errors, until the zone is reset", () => {
  const text = lines("CRON_TZ=Berlin", "@daily one", "CRON_TZ=", "@daily two");
  expect(parseCrontab(text, "user")).toMatchObject({
    entries: [{ command: "two", zone: null }],
    errors: [{ line: 2, message: expect.stringContaining("Europe/Berlin") }],
  });
});

test.each([
  ["0 3 *", "user", "bad month"],
  ["0 3 * * *", "user", "bad command"],
  ["0 3 * * * %input", "user", "bad command"],
  ["0 3 * * * root", "system", "bad command"],
  ["0 3 * * * /bin/backup --all", "system", "bad username"],
  ["@every 5m backup", "user", "bad time specifier"],
  ["R5/2027-01-31/P1M backup", "user", "bad minute"],
  ['NAME="open', "user", "bad minute"],
  ["my.name=1", "user", "bad variable"],
])("%s in a %s crontab is a %s", (text, format, debian) => {
  expect(parseCrontab(text, format)).toMatchObject({ entries: [], errors: [{ text, debian }] });
});

test.each([
  "@daily backup \\",
  "@daily echo $(date +%F)",
  "0 0 3 * * * backup",
  "@daily root backup",
  "@daily backup\u00A0--all",
  "MAILFROM=ops",
])("%s gets a warning", (text) => {
  expect(parseCrontab(text, "user")).toMatchObject({ errors: [], warnings: [{ line: 1 }] });
});

test("an anacrontab has periods, delays, names and continuation lines", () => {
  const { entries, errors } = parseAnacrontab(
    lines(
      'NOTE = "kept"',
      "1\t5\tcron.daily\tdate +%F \\",
      "  >> log",
      "START_HOURS_RANGE=3-22",
      "7 70 cron.weekly weekly",
      "@monthly 15 cron.monthly monthly",
      "3 0 often often",
      "0 5 always always",
      "1 soon late late",
      "1 5 nameless",
    ),
  );
  expect(entries).toMatchObject([
    {
      line: 2,
      schedule: "5 0 * * *",
      command: "date +%F   >> log",
      environment: { NOTE: ' "kept"' },
    },
    { line: 5, schedule: "10 4 * * 0", job: "cron.weekly" },
    { schedule: "15 3 1 * *" },
    { schedule: "@every 3d" },
  ]);
  expect(errors.map(({ debian }) => debian)).toEqual(["bad period", "bad delay", "bad command"]);
});

test("every line that is not a comment or a variable becomes an entry or an error", async () => {
  const pieces = ["* * * * * ", "@daily ", "1 ", "root ", "%", "\\%", '"', "#", "\t", "é", "\0"];
  const line = fc.string({ unit: fc.constantFrom(...pieces), maxLength: 6 });
  await fc.assert(
    fc.property(fc.array(line), fc.constantFrom("\n", "\r\n", "\r"), (all, newline) => {
      const text = all.join(newline);
      const wanted = all.flatMap((one, index) => (/^\s*[^\s#]/.test(one) ? [index + 1] : []));
      const parsed = [
        parseCrontab(text, "user"),
        parseCrontab(text, "system"),
        parseAnacrontab(text),
      ];
      for (const { entries, errors } of parsed) {
        const found = [...entries, ...errors].map((one) => one.line);
        expect(found.toSorted((a, b) => a - b)).toEqual(wanted);
      }
    }),
  );
});

test.each([
  ["sleep $((RANDOM % 60))", true],
  ["curl localhost/a%20b", true],
  ['echo "$(date +%F)"', true],
  ["echo '50 % done'", true],
  ["mail -s 'it is late' joe %Go home", false],
  ['mail -s "a (b"%Hello', false],
  [String.raw`date +\%F`, false],
])("%j has a warning about its percent sign: %s", (command, isWarned) => {
  expect(parseCrontab(`0 3 * * * ${command}`, "user").warnings).toHaveLength(Number(isWarned));
});

test("cronie's random values and its leading - are read", () => {
  const { entries, errors } = parseCrontab("~ 2~5 * * * ~/a\n-~30 20~ * * * b", "user");
  expect([errors, entries]).toMatchObject([
    [],
    [
      { schedule: "H H(2-5) * * *", command: "~/a" },
      { schedule: "H(0-30) H(20-23) * * *", command: "b" },
    ],
  ]);
});
