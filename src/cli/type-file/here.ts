// `--here` for `submit` and `schedule add`.

import { dirname, resolve } from "node:path";

import type { Client } from "../../client/client.ts";
import type { NewTask } from "../../client/submit.ts";
import { undefinedIf } from "../../core/errors.ts";
import { isTable } from "../../core/input/is-table.ts";
import { sealedFields } from "../enter/own-environment.ts";
import { sayWarnings } from "../terminal/terminal.ts";
import type { TypeFile } from "./send.ts";

/** The task's own fields take precedence over these. */
export async function hereFields(
  client: Client,
  { type, cwd }: Pick<NewTask, "type" | "cwd">,
  file: TypeFile | undefined,
): Promise<Partial<NewTask>> {
  const fields = await sealedFields(cwd);
  const stored = file
    ? undefined
    : await client.taskType(type).catch(undefinedIf("TYPE_NOT_FOUND"));
  if (hasOutputs(file?.source.document ?? stored)) {
    sayWarnings([
      `with --here, the outputs and inputs/ of ${type} are not in this directory, but in $BLANKET_APP_TASK_RESULTS_DIRECTORY`,
    ]);
  }
  if (file?.includes.size && resolve(dirname(file.source.path)) !== resolve(cwd ?? ".")) {
    sayWarnings([
      `with --here, the included files of ${file.source.path} are not in the working directory; submit it from its own directory, or find them in $BLANKET_APP_TASK_RESULTS_DIRECTORY`,
    ]);
  }
  return fields;
}

function hasOutputs(table: unknown): boolean {
  if (!isTable(table)) return false;
  const { outputs, each, steps } = table;
  if (outputs !== undefined || (isTable(each) && "step" in each)) return true;
  return isTable(steps) && Object.values(steps).some(hasOutputs);
}
