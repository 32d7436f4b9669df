import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect } from "vitest";

import type { TaskView } from "../../../src/core/task/task-view.ts";
import type { TestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { runCliJson, type Build } from "./builds.ts";
import { call, getText, script } from "./requests.ts";

const reportType = `command = 'bash report.sh'
secrets = ["PASSWORD"]
files_to_include = [["report.sh"]]
concurrency = { pool = "db", limit = 1 }

[[schedule]]
when = "@at 2100-01-01T02:30"
timezone = "Europe/Berlin"
overlap = "queue"
environment = { TARGET = "/srv" }
`;

/** Adds a type, a schedule, a pool and ended groups. The node must have the secret PASSWORD. */
export async function fill(build: Build, node: TestNode) {
  const directory = await tempDirectory();
  writeFileSync(join(directory, "report.toml"), reportType);
  // Logs mask a secret, so this prints it in upper case.
  writeFileSync(join(directory, "report.sh"), 'echo "$TARGET ${PASSWORD^^}"\n');
  await runCliJson(build, ["apply", directory, "--url", node.url]);
  await call(node, "PUT", "/pool/db/limit", { limit: 3 });
  await call(node, "PUT", "/task_type/sleep_task/pause");

  await runSchedule(node);
  const workflow = await node.submit({ type: "workflow_example", labels: { team: "data" } });
  // The second member fails until the file exists.
  const repaired = join(directory, "repaired");
  const command = `[ $BLANKET_ITEM != 2 ] || [ -e '${repaired}' ]`;
  const array = await node.submit(script(command, { array: { range: "1-3" } }));
  await node.reaches(workflow.id, "SUCCESS");
  await node.reaches(array.id, "ERROR");
  return { workflow, array, repair: () => writeFileSync(repaired, "") };
}

/** The run needs the type, its included file, the secret and a permit. */
export async function runSchedule(node: TestNode): Promise<void> {
  const [{ id }] = await call<[TaskView]>(node, "POST", "/schedule/report/run");
  await node.reaches(id, "SUCCESS", "ERROR");
  expect(await getText(node, `/task/${id}/log/raw`)).toBe("/srv HUNTER2\n");
}

export function listAll(node: TestNode): Promise<readonly TaskView[]> {
  return call(node, "GET", "/task/?members=true&limit=10000");
}

export async function totalOf(node: TestNode, workflow: TaskView): Promise<string> {
  const [{ id }] = await call<[TaskView]>(node, "GET", `/task/?parent=${workflow.id}&step=total`);
  return getText(node, `/task/${id}/log/raw`);
}
