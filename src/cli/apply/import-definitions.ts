import { createReadStream, existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

import type { Upload } from "../../client/blobs.ts";
import type { Client } from "../../client/client.ts";
import { isSha256, uploadPathOf } from "../../contract/rest/exported-task.ts";
import { BlanketError } from "../../core/errors.ts";
import type { Definitions } from "../../core/task-type/applied.ts";
import { harmless } from "../../present/harmless.ts";
import { say } from "../terminal/terminal.ts";
import { type DefinitionCounts, definitionsFile } from "./export-definitions.ts";
import { explainOldNode, sendMissing } from "./requests.ts";

export interface ImportedDefinitions extends DefinitionCounts {
  /** The first failure. Every failure is printed. */
  readonly refusal?: BlanketError;
}

/**
 * Restores an export's cluster types and schedules, and leaves existing ones unchanged. Schedules
 * arrive paused, so that no tick runs in two clusters. Returns nothing if the export has none.
 */
export async function importDefinitions(
  client: Client,
  directory: string,
): Promise<ImportedDefinitions | undefined> {
  const path = join(directory, definitionsFile);
  if (!existsSync(path)) return undefined;
  const { types, schedules } = readDefinitions(path);
  const counts = { types: 0, schedules: 0 };
  const refusals: BlanketError[] = [];
  const refuse = (subject: string) => (error: unknown) => {
    if (!(error instanceof BlanketError) || error.code === "NODE_UNREACHABLE") throw error;
    say(harmless(`${subject} refused: ${error.message}`));
    refusals.push(error);
  };

  async function restore(
    kind: keyof DefinitionCounts,
    name: string,
    uploads: readonly Upload[] | undefined,
    save: () => Promise<unknown>,
  ): Promise<void> {
    const subject = `the ${kind === "types" ? "type" : "schedule"} ${name}`;
    if (present?.[kind].some((each) => each.name === name) !== false) {
      if (present) say(harmless(`${subject} already exists, and is left unchanged`));
      return;
    }
    try {
      await sendMissing(client, uploads?.map((upload) => blobOf(directory, upload)) ?? []);
      await save();
      counts[kind] += 1;
    } catch (error) {
      if (isOver(error)) say(harmless(`${subject} was skipped, because it has no tick left`));
      else refuse(`${subject} was`)(error);
    }
  }

  const present = await client
    .exportDefinitions()
    .catch(explainOldNode(client))
    .catch(refuse("the cluster types and schedules were"));
  for (const { name, ...type } of types) {
    const save = () => client.applyTaskType(name, type, { schedules: false });
    await restore("types", name, type.uploads, save);
  }
  for (const { name, ...schedule } of schedules) {
    const save = () => client.setSchedule(name, { ...schedule, paused: true });
    await restore("schedules", name, schedule.task.uploads, save);
  }
  return { ...counts, ...(refusals[0] && { refusal: refusals[0] }) };
}

/** The expression was valid when it was stored, so only its time can have passed. */
function isOver(error: unknown): boolean {
  if (!(error instanceof BlanketError) || error.code !== "FIELD_INVALID") return false;
  return error.details["field"] === "when" || error.details["field"] === "endAt";
}

function readDefinitions(path: string): Definitions {
  try {
    const { types, schedules } = JSON.parse(readFileSync(path, "utf8")) as Definitions;
    const names = [...types.map(({ name }) => name), ...schedules.map(({ task }) => task.type)];
    if (names.every((name) => typeof name === "string")) return { types, schedules };
  } catch {
    // Reported below.
  }
  const message = `${path} is damaged; export again, or remove it to import only the tasks.`;
  throw new BlanketError("COMMAND_INVALID", message, { file: path });
}

function blobOf(directory: string, { path, sha256 }: Upload) {
  const place = isSha256(sha256) ? join(directory, uploadPathOf(sha256)) : "";
  if (!existsSync(place)) {
    throw new BlanketError("FILE_UNKNOWN", `the export lacks its file ${path}; export again.`);
  }
  return { sha256, sizeBytes: statSync(place).size, read: () => createReadStream(place) };
}
