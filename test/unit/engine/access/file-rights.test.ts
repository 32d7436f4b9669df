import { beforeAll, expect, test } from "vitest";

import { taskTypeSchema } from "../../../../src/contract/task-type/schema.ts";
import { stepSchema } from "../../../../src/contract/task-type/step-schema.ts";
import { fileKeys } from "../../../../src/core/rights/file-rights.ts";
import { startFileCluster } from "../../../support/file-cluster.ts";

const refused = { code: "SCOPE_EXCEEDED" };
const secret = 'command = "vault"\nsecrets = ["KEY"]';
let lab: Awaited<ReturnType<typeof startFileCluster>>;

beforeAll(async () => {
  lab = await startFileCluster();
  await lab.at((control) => control.setSecret("KEY", "correct horse", "test"));
  await lab.apply("vault", secret);
  await lab.apply("outer", 'steps.a.type = "vault"');
  await lab.apply("urgent", 'command = "urgent"\npriority = 9');
});

function unclassified({ properties }, prefix = ""): string[] {
  return Object.entries(properties).flatMap(([name, schema]) => {
    const key = prefix + name;
    if (Object.values(fileKeys).flat().includes(key)) return [];
    return schema.properties ? unclassified(schema, `${key}.`) : key;
  });
}

test("every key of a type and of a step has a rule", () => {
  expect([...unclassified(taskTypeSchema), ...unclassified(stepSchema)]).toEqual([]);
});

test.for([
  ['secrets = ["KEY"]', "secrets"],
  ['steps.a.secrets = ["KEY"]', "secrets"],
  ['steps.b.type = "outer"', "secrets"],
  ["priority = 1", "priority"],
  ['steps.b = { type = "plain", priority = 1 }', "priority"],
  ['steps.a.kill_grace = "11m"', "kill_grace"],
  ["retention.copies = 5", "retention"],
])("%s needs an admin, also in a retry or a schedule", async ([line, field]) => {
  const plain = 'steps.a.command = "job"\n';
  const error = { ...refused, details: { field } };
  await expect(lab.run("ada", plain + line)).rejects.toMatchObject(error);
  await expect(lab.schedule("ada", plain + line)).rejects.toMatchObject(error);
  const run = await lab.ended(await lab.run("ada", plain));
  await expect(lab.again("ada", run, plain + line)).rejects.toMatchObject(error);
  expect(await lab.ended(await lab.run("boss", plain + line))).toMatchObject({ state: "SUCCESS" });
});

test.for([
  ['driver = "docker"\ncontainer.image = "alpine"', "FIELD_INVALID"],
  ['driver = "slurm"\nstrict_environment = true', "FIELD_INVALID"],
  ['[[schedule]]\nwhen = "@daily"', "TYPE_INVALID"],
  ['[[hook]]\nname = "h"\nverify = "token"\nsecret = "KEY"', "TYPE_INVALID"],
  ['files_to_include = [["*.txt"]]', "UPLOAD_INVALID"],
])("a file without an account cannot have %j", async ([lines, code]) => {
  await expect(lab.submit(await lab.taskOf(`command = "job"\n${lines}`))).rejects.toMatchObject({
    code,
  });
});

test("a schedule without a name is refused as a table, not for its name", async () => {
  await expect(
    lab.run("ada", 'command = "x"\n[[schedule]]\nwhen = "@daily"'),
  ).rejects.toMatchObject({
    details: { problems: [{ key: "schedule" }] },
  });
});

test("an invalid file gets all of its problems", async () => {
  await expect(lab.run("ada", 'command = "x"\ntimeot = 1\nprio = 1')).rejects.toMatchObject({
    code: "TYPE_INVALID",
    details: { problems: [{ line: 2 }, { line: 3 }] },
  });
});

test("a stored type does not lend its priority to a file", async () => {
  const run = await lab.ended(await lab.run("ada", 'steps.a.command = "job"'));
  await lab.again("ada", run, 'steps.a.type = "urgent"');
  expect(await lab.find(await lab.started("urgent"))).toMatchObject({ priority: 0 });
});

test("an admin's retry or edit adds no trust after a type has gained secrets", async () => {
  const toml = 'steps.a.type = "later"';
  await lab.apply("later", 'command = "later"');
  const run = await lab.ended(await lab.run("ada", toml));
  await lab.schedule("ada", toml);
  await lab.schedule("boss", toml, { name: "renamed" });
  await lab.apply("later", secret);
  for (const file of [undefined, toml, `${toml}\n`])
    await expect(lab.again("boss", run, file)).rejects.toMatchObject(refused);
  await expect(lab.as("boss", (api) => api.runSchedule("often", "local"))).rejects.toMatchObject(
    refused,
  );
  await lab.pass(20_000);
  expect(await lab.list({ schedule: "often" })).toMatchObject([
    { state: "ERROR", reason: expect.stringContaining("secrets") },
  ]);
});

test("a token that replaces a part of an admin's file loses the admin's trust", async () => {
  const submission = await lab.taskOf(secret, { tags: ["nowhere"] });
  const { task } = await lab.at((api) =>
    api.actingAs({ owner: "root" }, api).submit(submission, "local"),
  );
  const files = await lab.parts(secret, { "lib.sh": "changed" });
  await expect(
    lab.at((api) => api.actingAs({ owner: "ci", scope: "submit" }, api).edit(task.id, { files })),
  ).rejects.toMatchObject(refused);
});

test("a file is refused wherever run is", async () => {
  const own = await startFileCluster();
  const task = await own.taskOf('command = "job"');
  await expect(
    own.at((api) => api.restrictedTo(["bash_task"]).submit(task, "ci")),
  ).rejects.toMatchObject(refused);
  await own.at((api) => api.removeType("bash_task"));
  await expect(own.submit(task)).rejects.toMatchObject({ code: "TYPE_UNKNOWN" });
});
