// Which results of a task can become a version of a data set.

import type { Actor } from "../access/owner.ts";
import { BlanketError } from "../errors.ts";
import { hasNul, shownName } from "../file-name.ts";
import { shortIdDigits, type TaskId } from "../ids.ts";
import { resultFileName } from "../output/result.ts";
import { isReservedPath } from "../output/upload-path.ts";
import { tablesDirectory } from "../spec/group-files.ts";
import { isGroup } from "../spec/kinds.ts";
import type { TaskSpec } from "../spec/spec.ts";
import { isFinal, type TaskState } from "../task/state.ts";
import type { PutState } from "./view.ts";

/** What the node with the task's directory has to put. The calling node has checked the task. */
export interface ImportOrder {
  readonly actor: Pick<Actor, "owner" | "scope" | "own" | "account" | "task">;
  readonly name: string;
  readonly shared: boolean;
  readonly id: TaskId;
  readonly attempt: number;
  /** From `resultPath`. */
  readonly path: string;
  /** The paths of the task's links to data sets. */
  readonly dataPaths: readonly string[];
}

/** The node has the files, so it asks for none. */
export type ImportState = Exclude<PutState, { readonly state: "sending" }>;

/** Normalizes a path in a task's directory, which is itself "". @throws FIELD_INVALID */
export function resultPath(given: string): string {
  const names = given.split("/").filter((name) => name !== "" && name !== ".");
  if (!given.startsWith("/") && !names.includes("..") && !hasNul(given)) return names.join("/");
  const message = `${JSON.stringify(shownName(given).slice(0, 200))} is not inside the task's directory; write a relative path without "..".`;
  throw new BlanketError("FIELD_INVALID", message, { field: "path" });
}

/** Whether Blanket wrote it into the task's directory, or reads it from there. */
export function isBlanketFile(path: string): boolean {
  const [name = ""] = path.split("/");
  return name === resultFileName || name === tablesDirectory || isReservedPath(name);
}

/** @throws FIELD_INVALID, TRANSITION_ILLEGAL */
export function assertImportable(
  { id, spec, state }: { readonly id: TaskId; readonly spec: TaskSpec; readonly state: TaskState },
  isForced: boolean,
): void {
  const short = id.slice(0, shortIdDigits);
  if (isGroup(spec)) {
    const message = `${short} is a group, and only its members have files; pass a member's id from \`blanket ps --group ${short}\`.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "task", id });
  }
  if (spec.member?.pack) {
    const message = `${short} is a pack, which stores only the changes of its items; run \`blanket get ${short} DIR\`, and then \`blanket data put NAME DIR\`.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "task", id });
  }
  if (!isFinal(state)) {
    const message = `${short} is ${state}, so its files can still change; run \`blanket wait ${short}\` first.`;
    throw new BlanketError("TRANSITION_ILLEGAL", message, { id, state });
  }
  if (state === "SUCCESS" || isForced) return;
  const message = `${short} ended as ${state}, so its files may be incomplete; pass --force to use them anyway.`;
  throw new BlanketError("TRANSITION_ILLEGAL", message, { id, state });
}
