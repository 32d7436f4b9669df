import { limits } from "../limits.ts";
import type { TaskRecord } from "../record/record.ts";
import { isSensor } from "../spec/spec.ts";
import type { Environment } from "../task-type/environment.ts";
import { runVariables } from "../task-type/run-variables.ts";
import { readActions } from "../task-type/template-actions.ts";
import { finishedAt } from "../task/leaves-at.ts";
import { ownState } from "../task/state.ts";

export type CreatedPath =
  | { readonly kind: "path"; readonly path: string }
  | { readonly kind: "problem"; readonly reason: string };

/** Replaces each `{{.NAME}}` in a step's `creates`. No shell reads the path, so none is quoted. */
export function createdPath(creates: string, environment: Environment): CreatedPath {
  let path = "";
  for (const { part } of readActions(creates).parts) {
    if (part.kind === "variable" && !Object.hasOwn(environment, part.name)) {
      const reason = `creates uses {{.${part.name}}}, which is not defined: set ${part.name} in the environment.`;
      return { kind: "problem", reason };
    }
    path += part.kind === "text" ? part.text : (environment[part.name] ?? "");
  }
  if (path.startsWith("/")) return { kind: "path", path };
  const reason = `creates is ${JSON.stringify(path.slice(0, 200))}, which is not an absolute path: start it with /.`;
  return { kind: "problem", reason };
}

/** The path of `creates`, if an attempt of the task may have written to it. A sensor only reads. */
export function writtenPath(record: TaskRecord): string | undefined {
  const { spec } = record.decided;
  if (spec.creates === undefined || isSensor(spec.retry)) return undefined;
  const start = Object.values(record.started).at(-1);
  // A node can be lost before it has reported the start.
  const wasLost = ownState(record) === "LOST" || record.decided.value.ended !== undefined;
  if (start === undefined && !wasLost) return undefined;
  const variables = { ...runVariables(undefined, spec).given, ...start?.typeEnvironment };
  const created = createdPath(spec.creates, variables);
  return created.kind === "path" ? created.path : undefined;
}

/** A task that may have written to the path of its `creates`. */
export interface Writer {
  readonly account?: string | undefined;
  /** Unix milliseconds, or 0 if it has not ended. */
  readonly finishedAt: number;
  readonly isSuccess: boolean;
}

export interface FormerWriter extends Writer {
  readonly path: string;
}

/** For a task that was removed or is being deleted, and so counts as ended. */
export function formerWriter(record: TaskRecord): FormerWriter | undefined {
  const path = writtenPath(record);
  if (path === undefined) return undefined;
  const startedAt = Object.values(record.started).at(-1)?.at ?? record.createdAt;
  return {
    path,
    account: record.decided.spec.account,
    finishedAt: finishedAt(record) || startedAt,
    isSuccess: ownState(record) === "SUCCESS",
  };
}

/** The path of a `creates` whose last writer did not succeed, and has been deleted. */
export type UnfinishedPath = {
  readonly pathHash: string;
  readonly account?: string;
  /** Unix milliseconds. */
  readonly finishedAt: number;
};

/** The unfinished paths once the last writer of one path is deleted. Undefined if none is left. */
export function afterDeleting(
  paths: readonly UnfinishedPath[] | undefined,
  pathHash: string,
  { account, finishedAt: endedAt, isSuccess }: Writer,
): readonly UnfinishedPath[] | undefined {
  const known = paths?.find((one) => one.pathHash === pathHash && one.account === account);
  if (known !== undefined && known.finishedAt >= endedAt) return paths;
  const next = (paths ?? []).filter((one) => one !== known);
  if (!isSuccess)
    next.push({ pathHash, ...(account && { account }), finishedAt: Math.ceil(endedAt) });
  return next.length === 0 ? undefined : next.slice(-limits.unfinishedPathsMax);
}

/** Whether a path that exists is not what a task left that failed or has not ended. */
export function isComplete(all: readonly Writer[], account: string | undefined): boolean {
  // A colleague can name a path that they cannot write, so one's own attempts come first.
  const own = all.filter((writer) => writer.account === account);
  const writers = own.length > 0 ? own : all;
  if (writers.some((writer) => writer.finishedAt === 0)) return false;
  return writers.toSorted((a, b) => a.finishedAt - b.finishedAt).at(-1)?.isSuccess ?? true;
}
