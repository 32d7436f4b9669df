/**
 * Goal: numbers that a task gets as text keep their text on every way into a cluster.
 * Method: random decimal numbers, next to strings and comments that look like them.
 */
import * as fc from "fast-check";
import { stringify } from "smol-toml";
import { expect, test } from "vitest";

import { loadType } from "../../src/config/task-type/load-type.ts";
import { parseTypeBody } from "../../src/config/task-type/type-body.ts";
import { diffTypes } from "../../src/core/task-type/type-diff.ts";

const load = (text: string, format?: "json") => loadType("flow", Buffer.from(text), format);
const withEach = (list: string) => load(`[steps.a]\ncommand = "true"\neach = ${list}`);

const number = fc.stringMatching(/^-?(?:0|[1-9]\d{0,4})(?:\.\d{1,20})?(?:[eE][+-]?0?\d)?$/);
const noise = fc.string({ unit: fc.constantFrom(...`"'#\\ =,[`.split(""), "1.50", "'''", '"""') });

test("a number keeps its text in TOML, in JSON and in the document that nodes exchange", async () => {
  await fc.assert(
    fc.property(fc.array(number, { minLength: 1, maxLength: 4 }), noise, (values, text) => {
      const [list, note] = [`[${values.join(",")}]`, JSON.stringify(text)];
      const toml = `description = ${note} # ${text}
        timeout = 1.50
        steps.a = { command = '''echo 1.50 "''', each = ${list}, only_if.V=${values[0]} }
        [steps.b]
        command = "true"
        [steps.b.matrix]
        V = [ # ${text}\n${values.join(" ,\n")}\n]`;
      const json = `{"description":${note},"timeout":1.50,"steps":{
        "a":{"command":"echo 1.50 \\"","each":${list},"only_if":{"V":${values[0]}}},
        "b":{"command":"true","matrix":{"V":${list}}}}}`;
      const { type, document } = load(toml);
      expect(document).toMatchObject({ description: text, timeout: 1.5 });
      expect(type?.steps).toMatchObject([
        { items: { items: values }, onlyIf: { V: [values[0]] } },
        { items: { axes: [{ values }] } },
      ]);
      for (const other of [
        load(json, "json"),
        load(parseTypeBody(json).toml),
        load(JSON.stringify(document), "json"),
        load(stringify(document)),
      ]) {
        expect(other.type).toEqual(type);
      }
    }),
  );
});

test("notation that only TOML has is not passed on", () => {
  expect(withEach("[0x10, 0o17, 0b11, 1_000, 1_0.50, +5, 2026-01-02]").type?.steps).toMatchObject([
    { items: { items: ["16", "15", "3", "1000", "10.50", "+5", "2026-01-02"] } },
  ]);
  expect(withEach("[007]").problems).toMatchObject([{ line: 3 }]);
});

test("the diff of apply tells 3.10 from 3.1", () => {
  const [before, after] = ["[3.1]", "[3.10]"].map((list) => ({ ...withEach(list), includes: [] }));
  expect(JSON.stringify(diffTypes(before, after))).toContain("3.10");
});

test("a label keeps its text in a type, a step and a schedule", () => {
  const label = "labels.python = 3.10";
  const labels = { python: "3.10" };
  expect(load(`command = "a"\n${label}`).type).toMatchObject({ labels });
  const flow = `[steps.a]\ncommand = "a"\n${label}\n[[schedule]]\nwhen = "@daily"\n${label}`;
  expect(load(flow).type).toMatchObject({
    steps: [{ work: { type: { labels } } }],
    schedules: [{ definition: { task: { labels } } }],
  });
});

test.each([
  "3.10",
  "1e-3",
  "1.0",
  "inf",
  "07:30:00",
  "2026-01-02T03:04:05",
  "2026-01-02 03:04:05.5+01:00",
])("the variable %s keeps its text in a type, a step and a schedule", (value) => {
  const variable = `environment.default = [{ name = "V", value = ${value} }]`;
  const variables = [{ name: "V", value }];
  expect(load(`command = "a"\n${variable}`).type).toMatchObject({ variables });
  const { type } = load(`[steps]
    a = { command = "a", ${variable}, each = [${value}] }
    b = { type = "other", ${variable} }
    [[schedule]]
    when = "@daily"
    environment.V = ${value}`);
  expect(type).toMatchObject({
    steps: [
      { work: { type: { variables } }, items: { items: [value] } },
      { work: { overrides: { environment: { V: value } } } },
    ],
    schedules: [{ definition: { task: { environment: { V: value } } } }],
  });
});

test("an integer variable may be written as any whole number", () => {
  const defaults = '{ name = "N", type = "integer", value = 1e3 }, { name = "V", value = 1e3 }';
  expect(load(`command = "a"\nenvironment.default = [${defaults}]`).type).toMatchObject({
    variables: [{ value: "1000" }, { value: "1e3" }],
  });
});
