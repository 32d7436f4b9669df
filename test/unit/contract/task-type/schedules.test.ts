import * as fc from "fast-check";
import { expect, test } from "vitest";

import { loadType } from "../../../../src/config/task-type/load-type.ts";
import { parseTypeBody } from "../../../../src/config/task-type/type-body.ts";
import { parseTaskType } from "../../../../src/contract/task-type/file.ts";
import { scheduleTables } from "../../../../src/contract/task-type/schedules.ts";
import { diffTypes } from "../../../../src/core/task-type/type-diff.ts";

const load = (text: string) => loadType("job", Buffer.from(text));
const withTable = (text: string) =>
  load(`command = "true"\n[[schedule]]\nwhen = "@daily"\n${text}`);

test("the keys are the REST fields in snake case", () => {
  const { type } = withTable(`tz = "Europe/Berlin"
catch_up = "All"
catch_up_window = "2h"
start_at = 2027-01-01T00:00:00Z
keep_runs = "5"
tags = "a,b"
notify = { to = "ops" }
environment = { myName = 3 }`);
  expect(type.schedules).toMatchObject([
    {
      name: "job",
      definition: {
        timezone: "Europe/Berlin",
        catchUp: "all",
        catchUpWindowMs: 7_200_000,
        startAt: Date.UTC(2027, 0, 1),
        keepRuns: 5,
        task: {
          type: "job",
          tags: ["a", "b"],
          environment: { myName: "3" },
          notify: { to: ["ops"] },
        },
      },
    },
  ]);
});

test.each([
  ['catch_up_window = "soon"', "schedule[0].catch_up_window", 4],
  ["keep_runs = 0", "schedule[0].keep_runs", 4],
  ["paused = true", "schedule[0].paused", 4],
  ['name = "a b"', "schedule[0].name", 4],
  ['tz = "UTC"\ntimezone = "UTC"', "schedule[0].tz", 4],
  ['[[schedule]]\nname = "b"\nwhen = "@daily"', "schedule[0].name", 2],
  ['name = "b"\n[[schedule]]\nname = "b"\nwhen = "@daily"', "schedule[1].name", 6],
  ['[[environment.required]]\nname = "TARGET"', "schedule[0].environment", 2],
])("%j is refused at %s", (text, key, line) => {
  expect(withTable(text).problems).toMatchObject([{ key, line }]);
});

test("any value in a table gives a schedule or a problem", async () => {
  const keys = fc.constantFrom(...Object.keys(scheduleTables.items.properties));
  const check = (key, value) => {
    const schedule = [{ when: "@daily", [key]: value }];
    const { type, problems } = parseTaskType("job", { command: "true", schedule });
    expect((type?.schedules ?? problems).length).toBeGreaterThan(0);
  };
  await fc.assert(fc.property(keys, fc.jsonValue({ maxDepth: 2 }), check), {
    seed: 20,
    numRuns: 300,
  });
});

test("a JSON body keeps any command", async () => {
  const check = (command) => {
    const { toml } = parseTypeBody(JSON.stringify({ command }));
    expect(load(toml).document).toEqual({ command });
  };
  await fc.assert(
    fc.property(
      fc.string({ unit: fc.constantFrom("a", " ", "\n", "\r", "\\", '"', "'", "\0", "é", "😀") }),
      check,
    ),
    { seed: 20, numRuns: 100 },
  );
});

test("a diff shows changed keys and lines, and masks values that look secret", () => {
  const version = (word: string) => ({
    includes: [{ path: "run.sh", sha256: word, sizeBytes: 1 }],
    document: load(`command = """\ncd /\necho ${word}\nsync\n"""
environment.default = [{ name = "API_TOKEN", value = "${word}" }]
schedule = [{ name = "rotate-keys", when = "@daily", environment = { PASSWORD = "${word}" } }]`)
      .document,
  });
  expect(diffTypes(version("old"), version("new"))).toEqual([
    "~ command",
    "-   echo old",
    "+   echo new",
    '- environment.default[API_TOKEN].value = "***"',
    '+ environment.default[API_TOKEN].value = "***"',
    '- schedule[rotate-keys].environment.PASSWORD = "***"',
    '+ schedule[rotate-keys].environment.PASSWORD = "***"',
    "~ included file run.sh",
  ]);
});
