import type { Client } from "../../client/client.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { failureHint } from "../present/failure-hint.ts";
import { findOwnProgram } from "../present/own-program.ts";

type HintSource = Pick<Client, "nodes" | "previewSubmission">;

/** Like `failureHint`, but asks the cluster if the hint depends on where this directory is. */
export async function fetchHint(client: HintSource, task: TaskView): Promise<string | undefined> {
  const mayNameHere = !task.private && findOwnProgram(task) !== undefined;
  return failureHint(task, mayNameHere && (await succeeds(canRunHere(client))));
}

/** Makes a dry run of `--here --detach` for each live node, because a silent one would pass. */
async function canRunHere(client: HintSource): Promise<boolean> {
  const { directoryIdVariable } = await import("../../core/placement/local-directory.ts");
  const { directoryId } = await import("../../config/directory-id.ts");
  const sealedEnvironment = { [directoryIdVariable]: await directoryId(".") };
  const trial = { type: "bash_task", cwd: process.cwd(), sealedEnvironment };
  for (const { name, state, slots } of await client.nodes()) {
    if (state !== "alive" || slots.total === 0) continue;
    const preview = client.previewSubmission({ ...trial, tags: [`node:${name}`] });
    if (await succeeds(preview.then(() => true))) return true;
  }
  return false;
}

/** A hint must not turn into an error, so a refusal counts as no. */
function succeeds(answer: Promise<boolean>): Promise<boolean> {
  return answer.catch((error: unknown) => {
    if (error instanceof BlanketError) return false;
    throw error;
  });
}
