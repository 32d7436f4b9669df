/**
 * Goal: a node refuses what would succeed with a wrong result, whichever client sends it.
 * Method: a whole engine in virtual time.
 */
import { expect, it } from "vitest";

import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { submittedFilePath } from "../../../../src/core/spec/submitted-file.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";

const start = () => startGroupCluster(["rabbit"]);
const refusal = (code: string, text: string) => ({ code, message: expect.stringContaining(text) });
const matrix = { items: { kind: "matrix", axes: [{ name: "LR", values: ["1"] }] } };

it("refuses a placeholder of run in an array's command, and in no other task", async () => {
  const { apply, submit } = await start();
  await apply("shell", `command = 'eval "$DEFAULT_COMMAND"'`);
  const run = (DEFAULT_COMMAND: string, array?: object) =>
    submit({ type: "shell", environment: { DEFAULT_COMMAND }, ...(array && { array }) });
  await expect(run("train {lr}", matrix)).rejects.toMatchObject(refusal("FIELD_INVALID", "$LR"));
  await expect(run("gzip {}", matrix)).rejects.toMatchObject({ code: "FIELD_INVALID" });
  await run("train $LR {epoch}; find . -exec rm {} +", matrix);
  await run("train {lr} {}");
});

it("refuses a table whose header may be an item", async () => {
  const { apply, submit, upload } = await start();
  await apply("job", 'command = "a"\nenvironment.optional = [{ name = "organ" }]');
  const each = async (path: string, text: string) =>
    submit({
      type: "job",
      array: { items: { kind: "file", path } },
      files: [await upload(path, text)],
    });
  await expect(each("s.csv", "liver\nheart\n")).rejects.toMatchObject(
    refusal("FIELD_INVALID", "liver"),
  );
  await each("s.csv", "organ\nheart\n");
  await each("s.txt", "liver\nheart\n");
});

it.each([
  ["echo $BLANKET_ITEM", "liver"],
  ["echo {liver}", "$liver"],
])("refuses the step %j over a table of one column", async (command, text) => {
  const { workflow, upload } = await start();
  const files = [await upload("s.csv", "liver\nheart\n")];
  const toml = (line: string) => `steps.a = { command = '${line}', each.file = "s.csv" }`;
  await expect(workflow(toml(command), { files })).rejects.toMatchObject(
    refusal("FIELD_INVALID", text),
  );
  await workflow(toml("echo $BLANKET_ITEM $liver"), { files });
});

it.each([
  ["liver,left\nheart,right\n", "liver"],
  ["base,left\nrun2,right\n", "base"],
  ["small,run1\n320,run2\n", "run1"],
  ["adam,auto\nsgd,0.1\n", "auto"],
  ["a.jpg,small\nb.jpg,320\n", "a.jpg"],
  ["liver,small\nheart,320\nlung,large\n", "liver"],
  ["from,to\na.jpg,b\n", undefined],
  ["optimizer,lr\nsgd,1e-3\nadam,0.1\n", undefined],
])("takes the first row of %j for an item because of %j", async (text, cell) => {
  const { apply, submit, upload } = await start();
  await apply("job", 'command = "a"');
  const array = { items: { kind: "file", path: "s.csv" } };
  const sent = submit({ type: "job", array, files: [await upload("s.csv", text)] });
  const outcome = await sent.then(
    () => undefined,
    ({ message }) => /but "(.+?)" may/.exec(message)[1],
  );
  expect(outcome).toBe(cell);
});

it("refuses a table whose first row looks like the others, unless a column is named", async () => {
  const { apply, submit, upload } = await start();
  const files = [await upload("s.csv", "s1,left\ns2,right\n")];
  const array = { items: { kind: "file", path: "s.csv" } };
  await apply("bash_task", 'command = "a"');
  const doubt = refusal("FIELD_INVALID", "# $s1");
  await expect(submit({ type: "bash_task", array, files })).rejects.toMatchObject(doubt);
  const toml = (command: string) => `steps.a = { command = '${command}', each.file = "s.csv" }`;
  const send = async (command: string) =>
    submit({ type: "./f.toml", files: [...files, await upload(submittedFilePath, toml(command))] });
  await expect(send("python a.py")).rejects.toMatchObject(doubt);
  await send("python a.py # $s1");
});

it.each([
  ["that a step writes", 'steps.list.command = "list"', '{ step = "list", file = "s.csv" }'],
  ["of a nested run", "", '{ file = "s.csv" }'],
])("fails a step whose table %s may have no header", async (_case, above, each) => {
  const { script, apply, workflow, upload, ended, at, runs, members } = await start();
  const text = "s1,left\ns2,right\n";
  script.list = { files: { "s.csv": text } };
  const inner = (command: string) =>
    `${above}\nsteps.a = { command = '${command}', each = ${each} }`;
  await apply("inner", inner("a $BLANKET_ITEM"));
  const run = await workflow('steps.b.type = "inner"', { files: [await upload("s.csv", text)] });
  expect(await ended(run)).toMatchObject({ state: "ERROR" });
  const [nested] = await members(run);
  const steps = await at((control) => control.steps(nested.id));
  expect(JSON.stringify(steps)).toContain("the first row of s.csv");
  expect(runs.filter(({ label }) => label !== "list")).toEqual([]);
  await apply("inner", inner("a $BLANKET_ITEM # $s1"));
  await at((control) => control.retry(run.id, "test"));
  expect(await ended(run)).toMatchObject({ state: "SUCCESS" });
});

it("keeps running a stored or scheduled workflow whose script reads the columns", async () => {
  const { at, apply, workflow, upload, ended } = await start();
  const files = [await upload("s.csv", "organ\nheart\n")];
  const toml = 'steps.a = { command = "python a.py", each.file = "s.csv" }';
  expect(await ended(await workflow(toml, { files }))).toMatchObject({ state: "SUCCESS" });
  await apply("bash_task", 'command = "a"');
  files.push(await upload(submittedFilePath, toml));
  const task = { type: "./f.toml", environment: {}, tags: [], files };
  const definition = { ...scheduleDefaults, when: "@yearly", task };
  await at((control) => control.setSchedule("job", { definition }, "test"));
  const [run] = await at((control) => control.runSchedule("job", "test"));
  expect(await ended(run)).toMatchObject({ state: "SUCCESS" });
});

it("refuses a new type with a mistake, and keeps one that is stored", async () => {
  const { at, apply, submit, upload } = await start();
  const toml = 'steps.a = { command = "gzip {}", each = ["x"] }';
  const invalid = refusal("TYPE_INVALID", "$BLANKET_ITEM");
  await expect(apply("old", toml)).rejects.toMatchObject(invalid);
  await apply("bash_task", 'command = "a"');
  const files = [await upload(submittedFilePath, toml)];
  await expect(submit({ type: "./old.toml", files })).rejects.toMatchObject(invalid);
  await at((control) => control.applyType({ name: "old", toml, withSchedules: false }, "import"));
  await apply("old", toml);
  await submit({ type: "old" });
});

it("refuses a step that reads a variable which its uses hides", async () => {
  const { workflow } = await start();
  const toml = (uses: string) => `steps.a = { command = "train $LR", uses = [${uses}] }`;
  const environment = { LR: "1" };
  await expect(workflow(toml(""), { environment })).rejects.toMatchObject({
    code: "VARIABLE_MISSING",
    details: { name: "LR", step: "a" },
  });
  await workflow(toml('"$LR"'), { environment });
});

it.each(["only_if.MODE = 1", 'environment.default = [{ name = "V", value = "{{.MODE}}" }]'])(
  "refuses a step with %s if nothing sets or declares that variable",
  async (key) => {
    const { workflow } = await start();
    const toml = `steps.a = { command = "a", ${key} }`;
    await expect(workflow(toml)).rejects.toMatchObject(refusal("VARIABLE_MISSING", "MODE"));
    await workflow(toml, { environment: { MODE: "1" } });
    await workflow(`environment.optional = [{ name = "MODE" }]\n${toml}`);
  },
);

it("finds in an applied type what the CLI finds, and names the schedules that it breaks", async () => {
  const { apply, at } = await start();
  const check = (name: string, toml: string) =>
    at((control) => control.applyType({ name, toml, isDryRun: true }, "test"));
  await apply("greet", 'command = "echo hello"');
  const task = { type: "greet", environment: {}, tags: [], files: [] };
  const definition = { ...scheduleDefaults, when: "@daily", task };
  await at((control) => control.setSchedule("daily", { definition, paused: false }, "test"));

  const typo = await check("flow", 'steps.a.type = "gret"');
  expect(typo.fileWarnings).toEqual([expect.stringContaining("change it to greet")]);
  expect((await check("flow", 'steps.a.type = "greet"')).fileWarnings).toEqual([]);
  const stricter = await check("greet", 'command = "a"\nenvironment.required = [{ name = "WHO" }]');
  expect(stricter.warnings).toEqual([expect.stringMatching(/schedule daily .* WHO/)]);
  expect((await check("greet", 'command = "a"')).warnings).toEqual([]);
  const skips = `steps.a = { command = "make", creates = "/srv/a", outputs = ["out"] }
steps.b = { command = "cat inputs/a/out", needs = ["a"] }`;
  await expect(check("flow", skips)).rejects.toMatchObject({ code: "TYPE_INVALID" });
});
