import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { expect, test } from "vitest";

import { validateFiles, validateView } from "../../../../src/cli/validate/validate-files.ts";
import { loadType } from "../../../../src/config/task-type/load-type.ts";
import { typeMistakes } from "../../../../src/core/group/type-mistakes.ts";
import { typeWarnings } from "../../../../src/core/group/type-warnings.ts";
import type { TaskTypeView } from "../../../../src/core/task-type/type-view.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const load = (toml: string) => loadType("w", Buffer.from(toml));
const others = [{ name: "plain" }, { name: "sized", resources: { memory: "1GB" } }];

function warnings(toml: string): readonly string[] {
  const loaded = load(toml);
  expect(loaded.problems).toEqual([]);
  return typeWarnings(loaded, others);
}

function mistakes(toml: string): readonly string[] {
  const loaded = load(toml);
  expect(loaded.problems).toEqual([]);
  return typeMistakes(loaded).map(({ message }) => message);
}

/** A workflow with the step `s`, after a step and an array that both write results. */
const flow = (keys: string, top = "") => `${top}
[steps]
build = { command = 'echo TAG=1 >> "$BLANKET_OUTPUT"' }
part = { command = 'echo ROWS=1 >> "$BLANKET_OUTPUT"', matrix.SIZE = [1], outputs = ["o"] }
pack = { command = "./pack.sh", needs = ["build"] }
[steps.s]
${/^(?:command|type) =/m.test(keys) ? "" : 'command = "true"'}
${keys}`;
const variable = (value: string) => `environment.default = [{ name = "V", value = '${value}' }]`;
const growth = "retry = { attempts = 2, memory_growth = 2 }";

test.each([
  ['array = "1-2"\ncommand = "echo {}"', /has \{\}, which only/],
  ['matrix.LR = [1]\ncommand = "train {lr} {{.LR}}"', /has \{lr\}.*\$LR/],
  ['command = "#!/bin/sh\\n#SBATCH --gres=gpu:1\\ntrain"', /#SBATCH in line 2/],
  ['array = "01-10"', /leading zeros/],
  ['matrix.A = ["{{.X}}"]', /\{\{\.X\}\} in steps\.s\.matrix\.A\[0\]/],
  ['each = ["a", "{{ .X }}"]', /steps\.s\.each\[1\]/],
  ['each = { step = "build", files = "{{.X}}/*" }', /steps\.s\.each\.files/],
  ['outputs = ["{{.X}}.png"]', /steps\.s\.outputs/],
  ['tags = ["{{.X}}"]', /steps\.s\.tags/],
  ['needs = ["build"]\nonly_if.BUILD_TAG = "{{.X}}"', /steps\.s\.only_if\.BUILD_TAG/],
  ['container.image = "app:{{.X}}"', /steps\.s\.container\.image/],
  [variable("{{.BLANKET_ITEM}} {{.A.B}}"), /another template action/],
  [variable("{{.BUILD_TAG}}"), /BUILD_TAG.*add build to needs/],
  ['creates = "/data/${DAY}.csv"', /\$DAY in creates.*\{\{\.DAY\}\}/],
  ['command = "echo $BUILD_TAG"', /BUILD_TAG.*add build to needs/],
  ['command = "echo ${PACK_FILE}"', /PACK_FILE.*add pack to needs/],
  ['environment.optional = [{ name = "BUILD_TAG" }]', /add build to needs/],
  ['wait_for = "test $BUILD_TAG"\napprove = "{{.BUILD_TAG}}?"', /step s of w uses BUILD_TAG/],
  ['needs = ["part"]\ncommand = "echo $PART_ROWS"', /blanket\.inputs\/part\.tsv/],
  ["only_if.BUILD_TAG = 1", /add build to needs/],
])("a step with %j has one mistake", (keys, expected) => {
  expect(mistakes(flow(keys))).toEqual([expect.stringMatching(expected)]);
});

test.each([
  ['type = "plan"', /runs the type plan.*change it to plain/],
  ['each = ["data/*.fastq"]', /\{ files = "data\/\*\.fastq" \}/],
  ['type = "sized"\nretry.memory_growth = 2', /retry\.attempts/],
  [`type = "plain"\n${growth}`, /resources\.memory/],
  [variable("{{.X}}"), /\{\{\.X\}\} in the value of V.*declare/],
  [variable("{{.BLANKET_TASK_ID}}"), /BLANKET_TASK_ID/],
  [variable("{{.V}}"), /\{\{\.V\}\} in the value of V/],
  ["only_if.MODE = 1", /MODE in only_if.*declare/],
  ["matrix.A = [1]\nonly_if.A = 1", /A in only_if.*whole array/],
  ['each.follow = "part"\nonly_if.PART_ROWS = 1', /PART_ROWS in only_if.*whole array/],
])("a step with %j gets one warning", (keys, expected) => {
  expect(warnings(flow(keys))).toEqual([expect.stringMatching(expected)]);
  expect(mistakes(flow(keys))).toEqual([]);
});

test.each([
  [`command = "true"\n${variable("{{.X}}")}`, /^w has \{\{\.X\}\} in environment\.default\[0\]/],
  ['command = "true"\noutputs = ["{{.X}}"]', /in outputs\[0\]/],
  [flow("", variable("{{.BUILD_TAG}}")), /in environment\.default\[0\]/],
])("the file %j has one mistake", (toml, expected) => {
  expect(mistakes(toml)).toEqual([expect.stringMatching(expected)]);
});

test.each([
  [flow("", 'retry.memory_growth = 2\nresources.memory = "1GB"'), /retry\.attempts/],
  [flow('resources.memory = "1GB"', growth), /build, part, pack; set resources\.memory/],
])("the file %j gets one warning", (toml, expected) => {
  expect(warnings(toml)).toEqual([expect.stringMatching(expected)]);
});

test.each([
  variable("{{.Names}} {{(.ID)}}"),
  'labels.format = "{{.Names}}"',
  'matrix.LR = [1]\ncommand = "train {{.LR}} {epoch}"',
  'array = "1-2"\ncommand = "find . -exec rm {} +"',
  'command = "echo {}"\ndescription = "{{.X}}"\ncleanup.command = "rm {{.X}}"',
  'wait_for = "test {{.X}}"\ncreates = "/{{.X}}"\napprove = "{{.X}}?"\neach.file = "{{.X}}"',
  `needs = ["pack"]\nonly_if.BUILD_TAG = 1\n${variable("{{.BUILD_TAG}} {{.PACK_FILE}}")}`,
  `each.follow = "part"\nas = "A"\nwait_for = "true"\n${variable("{{.SIZE}}{{.A}}{{.PART_ROWS}}")}`,
  `each.file = "samples.csv"\n${variable("{{.reads}} {{.BLANKET_INDEX}}")}`,
  'environment.optional = [{ name = "MODE" }]\nonly_if.MODE = 1',
  'needs = ["build"]\nif = "always"\nonly_if.BLANKET_RUN_STATE = "ERROR"',
  'each.follow = "part"\ncommand = "cat inputs/part/*/o $PART_ROWS"',
  'needs = ["build", "part"]\ncommand = "cat inputs/build/*/o /srv/inputs/part/*/o"',
  'command = "echo $BUILD_DIR $S_MODE ${PACK_LEVEL:-9}"',
  'command = "BUILD_TAG=1; for PACK_FILE in *; do echo $BUILD_TAG $PACK_FILE; done"',
  'command = "read -r a PACK_FILE; echo $PACK_FILE"',
  'command = ". ./settings; echo $PACK_FILE"',
  'command = """\n# not $BUILD_TAG or inputs/part/*/o\ntrue"""',
  'secrets = ["PACK_KEY"]\ncommand = "echo $PACK_KEY $PACK_AS"\nenvironment.optional = [{ name = "PACK_AS" }]',
  'each = ["2*3", "*/5 * * * *", "https://a/*", "^a.*b$"]',
  `type = "sized"\n${growth}`,
])("a step with %j gets no warning", (keys) => {
  expect([...mistakes(flow(keys)), ...warnings(flow(keys))]).toEqual([]);
});

test("a type may keep directives as comments", () => {
  const command = 'command = "#PBS -l walltime=60\\ntrain"\n';
  expect(mistakes(command)).toHaveLength(1);
  const ignored = 'environment.default = [{ name = "BLANKET_JOB_SCRIPT", value = "none" }]';
  expect(mistakes(command + ignored)).toEqual([]);
  const printed = '[[schedule]]\nwhen = "@daily"\nenvironment.BLANKET_JOB_SCRIPT = "pbs:1a2b"';
  expect(mistakes(command + printed)).toEqual([]);
  expect(mistakes('command = "sbatch <<E\\n#!/bin/sh\\n#SBATCH -t 5\\ntrain\\nE"')).toEqual([]);
});

test("the shipped types get no warning", () => {
  const reports = ["", "demo"].flatMap((folder) =>
    validateFiles(fileURLToPath(new URL(`../../../../task-types/${folder}`, import.meta.url))),
  );
  expect(reports.flatMap((report) => [...report.problems, ...typeWarnings(report)])).toEqual([]);
});

const daily = (keys: string) => `environment.default = [{ name = "FETCH_URL", value = "u" }]
[steps.fetch]
creates = "/data/day.csv"
command = 'get $FETCH_URL; echo ROWS=3 >> "$BLANKET_OUTPUT"'
outputs = ["day.csv"]
[steps.load]
needs = ["fetch"]
${keys}`;

test.each([
  ['command = "cat inputs/fetch/day.csv"', false],
  ['command = "blanket inputs -0 fetch"', false],
  ['command = "echo $FETCH_ROWS"', false],
  ['command = "true"\neach = { step = "fetch", file = "day.csv" }', false],
  ['command = "cat /data/day.csv $FETCH_URL"', true],
  ['command = "echo $FETCH_ROWS"\nif = "always"', true],
])("after a step with creates, %j is valid: %s", async (keys, valid) => {
  const path = join(await tempDirectory(), "w.toml");
  writeFileSync(path, daily(keys));
  const problems = valid ? [] : [{ key: "steps.fetch.creates", line: 3 }];
  expect(validateFiles(path)).toMatchObject([{ valid, problems }]);
  const view = { ...load(daily(keys)).document, name: "w", valid: true, problems: [] };
  expect(validateView(view as unknown as TaskTypeView).valid).toBe(valid);
});

test.each([
  ['timeout = "1m"', /has timeout.*each step of inner.*run_timeout/],
  ['creates = "/x"', /has creates, which has no effect/],
  ['outputs = ["x"]', /has outputs, which has no effect/],
])("a step that runs a workflow gets a warning for %s", (key, warning) => {
  const loaded = load(`[steps.s]\ntype = "inner"\n${key}`);
  const inner = { name: "inner", steps: {} };
  expect(typeWarnings(loaded, [inner])).toEqual([expect.stringMatching(warning)]);
  expect(typeWarnings(loaded, undefined, [inner])).toHaveLength(1);
  expect(typeWarnings(loaded, [{ name: "inner" }])).toEqual([]);
});

const branches = (keys: string, other = 'only_if.MODE = "b"') => `
environment.optional = [{ name = "MODE" }]
[steps]
a = { command = "true", only_if.MODE = ["a", "c"], each = ["x"] }
b = { command = "true", ${other} }
later = { command = "true", needs = ["a"] }
undo = { command = "true", needs = ["a"], if = "failure" }
join = { command = "true", ${keys} }
last = { command = "true", needs = ["join"] }`;

test.each([
  ['needs = ["later", "b"]', /no value of MODE/],
  ['needs = ["a"], only_if.MODE = "b", wait_for = "true"', /only_if of a and that of join/],
  ['needs = ["later", "undo"]', /success of a and of undo/],
])("a join with %j can never run", (keys, why) => {
  expect(mistakes(branches(keys))).toEqual([expect.stringMatching(why)]);
  expect(mistakes(branches(keys))[0]).toMatch(/^the step join .*no_failure/);
});

test.each([
  ['needs = ["a", "b", "undo"], if = "no_failure"', undefined],
  ['needs = ["a", "b"]', 'only_if.MODE = ["b", "c"]'],
  [
    'needs = ["a", "b"]',
    'only_if.MODE = "b", environment.default = [{ name = "MODE", value = "b" }]',
  ],
  ['needs = ["a", "b"]', 'needs = ["a", "undo"], if = "failure"'],
  ['needs = ["undo"], each.follow = "a"', undefined],
])("a join with %j can run", (keys, other) => {
  expect(mistakes(branches(keys, other))).toEqual([]);
});

test("a schedule's option must exist for a built-in driver", async () => {
  const path = join(await tempDirectory(), "w.toml");
  const schedule = 'when = "@daily"\nimage = "alpine"\ndriver_options.netwrok = "none"';
  writeFileSync(path, `command = "true"\n[[schedule]]\n${schedule}`);
  expect(validateFiles(path)).toMatchObject([
    { valid: false, problems: [{ message: expect.stringContaining("did you mean network?") }] },
  ]);
});

test.each([
  ['executor = "/bin/sh"\ncommand = "#!/bin/bash -e\\nfalse"', 1],
  ['executor = "sh"\nsteps.s.command = "#!/usr/bin/env python3\\nexit(1)"', 1],
  ['executor = "bash"\ncommand = "#!/bin/sh -e\\nfalse"', 0],
  ['executor = "python3"\ncommand = "#!/usr/bin/env python3\\nexit(1)"', 0],
  ['executor = "bash"\ncommand = "#!/bin/bash\\nfalse"', 0],
  ['command = "#!/bin/bash -e\\nfalse"', 0],
])("%j has %i mistakes, because executor hides its #! line", (toml, count) => {
  expect(mistakes(toml)).toEqual(Array(count).fill(expect.stringMatching(/#! line.*executor/)));
});
