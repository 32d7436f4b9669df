// The paths of `retry --from`: `build`, `align/7`, `align/failed`, `sub/step` and `site/2/deploy`.
// In a plain array, a path starts with the index. Indexes are those from before the retry.

import { didYouMean } from "../../../core/did-you-mean.ts";
import { BlanketError } from "../../../core/errors.ts";
import { preciseRetriesFeature } from "../../../core/features.ts";
import type { Plan, PlanStep } from "../../../core/group/plan.ts";
import type { Redo, StepChange } from "../../../core/group/rounds.ts";
import { shortIdDigits } from "../../../core/ids.ts";
import { limits } from "../../../core/limits.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import { isGroup, isGang } from "../../../core/spec/kinds.ts";
import { type InnerPath, type Progress, stepCodes, wholeRun } from "../../../core/spec/progress.ts";
import { requiring, type TaskSpec } from "../../../core/spec/spec.ts";
import type { Replica } from "../../replica/replica.ts";
import type { Row } from "../../replica/rows/row.ts";
import { lagging } from "../availability.ts";
import type { InputsDeps } from "../inputs.ts";
import { currentRows, indexOf, type StepOf } from "../member-rows.ts";

/** In place of an index: the members that failed under `allow_failure`. */
const failedMembers = "failed";

/** The number of valid paths that an error lists. */
const advisedMax = 12;

/** What the paths ask of a step, short of repeating all of it. */
export interface Request {
  readonly indexes: readonly number[];
  readonly inner: readonly InnerPath[];
}

/** The part of a path below the step. Undefined if the path is not below it. */
function below({ name }: PlanStep, path: string): string | undefined {
  if (name === "") return path;
  return path.startsWith(`${name}/`) ? path.slice(name.length + 1) : undefined;
}

function rowsByIndex(replica: Replica, of: StepOf): ReadonlyMap<number, Row> {
  return new Map(currentRows(replica, of).map((row) => [indexOf(of, row), row]));
}

/** The member that the rest of a path names, and the path inside that member, if any. */
function memberAt({ items }: PlanStep, rows: ReadonlyMap<number, Row>, rest: string) {
  if (items === undefined) return { row: rows.get(0), inside: rest };
  const [index = "", ...parts] = rest.split("/");
  const row = /^\d+$/.test(index) ? rows.get(Number(index)) : undefined;
  return { row, inside: parts.length > 0 ? parts.join("/") : undefined };
}

/** Undefined if the paths ask for no member of the step. */
export function requestOf(
  replica: Replica,
  of: StepOf,
  from: readonly string[],
): Request | undefined {
  const rests = from.flatMap((path) => below(of.step, path) ?? []);
  if (rests.length === 0) return undefined;
  const rows = rowsByIndex(replica, of);
  const indexes = new Set<number>();
  const inner: InnerPath[] = [];
  for (const rest of rests) {
    const { row, inside } = memberAt(of.step, rows, rest);
    if (row === undefined && rest === failedMembers) continue;
    if (row === undefined) throw lagging(`all members of ${of.group.id}`);
    indexes.add(indexOf(of, row));
    if (of.step.spec.workflow !== undefined) inner.push([row.id, inside ?? wholeRun]);
  }
  // Other failed members run again without being asked for.
  const isExcused = of.group.decided.spec.progress?.steps[of.number] === stepCodes.excused;
  return indexes.size > 0 || isExcused ? { indexes: [...indexes], inner } : undefined;
}

export function withRequest(
  change: Omit<Redo, "kept"> | undefined,
  request: Request | undefined,
  total: number,
): Omit<Redo, "kept"> | undefined {
  if (request === undefined) return change;
  const requested = request.indexes.map((index) => [index, index] as const);
  return { total, ...change, ranges: [...(change?.ranges ?? []), ...requested] };
}

/** Completes the change of a step whose `redo` has the requested indexes, if there are any. */
export function asRequested(
  { tallies }: Progress,
  change: StepChange,
  request: Request | undefined,
  followed: StepChange | undefined,
): StepChange {
  const { was = -1, cause, redo } = change;
  if (request === undefined)
    return followed?.why && redo && !redo.isLost ? { ...change, why: "stale" } : change;
  const tally = tallies[was];
  // An array that runs again repeats its failed members, so they need no ranges.
  const own = redo ?? (tally && { ranges: [], total: tally.total, kept: tally.succeeded });
  if (cause !== undefined || own === undefined) return { was, cause: cause ?? "requested" };
  return { ...change, redo: own, why: "requested", inner: request.inner };
}

/**
 * Checks the paths against `last` and against `spec`, with which it continues. Returns that spec
 * with the features that the paths need. @throws FIELD_INVALID, NODE_SYNCING
 */
export async function withPathsChecked(
  deps: InputsDeps,
  last: TaskRecord,
  spec: TaskSpec,
  from: readonly string[],
): Promise<TaskSpec> {
  const parts = from.filter((path) => spec.array !== undefined || path.includes("/"));
  if (parts.length > limits.retryPathsMax)
    throw invalid(
      `from has more than ${limits.retryPathsMax} members; name fewer, or their whole step`,
    );
  let isNested = false;
  for (const path of from) isNested = (await checkPath(deps, last, spec, path, "")) || isNested;
  if (!isNested) return spec;
  return requiring(spec, preciseRetriesFeature);
}

/** Returns whether the path leads into a nested run. `prefix` is the path of `last`. */
async function checkPath(
  deps: InputsDeps,
  last: TaskRecord,
  spec: TaskSpec,
  path: string,
  prefix: string,
): Promise<boolean> {
  if (!isGroup(spec) || isGang(spec)) {
    throw invalid(
      prefix === ""
        ? "only a workflow run or an array has parts to repeat; leave out from"
        : `${prefix.slice(0, -1)} has no parts to repeat; use --from ${prefix.slice(0, -1)}`,
    );
  }
  const plan = await deps.plans.of(spec);
  if (path !== "" && plan.some(({ name }) => name === path)) return false;
  const step = plan.find((each) => below(each, path) !== undefined);
  if (step === undefined) throw unknownStep(plan, path, prefix);
  const rest = below(step, path) ?? "";
  if (step.items !== undefined && rest === failedMembers) return false;
  const own = prefix + path.slice(0, path.length - rest.length);
  if (step.pack !== undefined)
    throw invalid(`packed items cannot be repeated one by one; use --from ${own}${failedMembers}`);
  const rows = await rowsOfStep(deps, last, step.name);
  const { row, inside } = memberAt(step, rows, rest);
  if (row === undefined) throw unknownMember(step, rows, own, rest);
  if (inside === undefined) return step.spec.workflow !== undefined;
  const member = await deps.replica.fetch(row.id);
  if (member === undefined) throw lagging(`the member ${row.id}`);
  const memberPrefix = prefix + path.slice(0, path.length - inside.length);
  // A step's spec has no files. Its plan is among those of the outermost run.
  await checkPath(deps, member, { ...step.spec, files: spec.files }, inside, memberPrefix);
  return true;
}

async function rowsOfStep({ plans, replica }: InputsDeps, group: TaskRecord, name: string) {
  const plan = group.decided.spec.progress ? await plans.of(group.decided.spec) : [];
  const number = plan.findIndex((step) => step.name === name);
  const step = plan[number];
  return step ? rowsByIndex(replica, { group, number, step }) : new Map<number, Row>();
}

function unknownStep(plan: Plan, path: string, prefix: string): BlanketError {
  const names = plan.map(({ name }) => name);
  const [given = ""] = path.split("/");
  const close = didYouMean(given, names);
  const advice =
    close === undefined ? `use ${listed(prefix, names)}` : `did you mean ${prefix}${close}?`;
  return invalid(`the workflow has no step ${quoted(prefix + given)}; ${advice}`);
}

function unknownMember(step: PlanStep, rows: ReadonlyMap<number, Row>, own: string, rest: string) {
  if (rows.size === 0)
    return invalid(`${quoted(own + rest)} has not run, so it cannot be repeated; leave it out`);
  const indexes = [...rows.keys()].toSorted((a, b) => a - b);
  const inside = step.spec.workflow ? ", and add /STEP to an index for one of its steps" : "";
  const advice = `use ${listed(own, [failedMembers, ...indexes.map(String)])}${inside}`;
  return invalid(`no member ${quoted(own + rest)} has run; ${advice}`);
}

function listed(prefix: string, parts: readonly string[]): string {
  const paths = parts.map((part) => prefix + part);
  if (paths.length > advisedMax) paths.splice(advisedMax - 1, paths.length - advisedMax, "…");
  return `one of ${paths.join(", ")}`;
}

function quoted(path: string): string {
  return JSON.stringify(path.slice(0, 200));
}

function invalid(problem: string): BlanketError {
  const message = problem.endsWith("?") ? problem : `${problem}.`;
  return new BlanketError("FIELD_INVALID", message, { field: "from" });
}

/** How to repeat a group that has succeeded. */
export function repeatAdvice(plan: Plan, { id, decided }: TaskRecord): string {
  const { array, progress } = decided.spec;
  const whole = `\`blanket retry ${id.slice(0, shortIdDigits)} --copy\` repeats all of it as a new group`;
  if (array?.isGang || array?.pack) return whole;
  const flags = plan
    .filter((_, number) => progress?.steps[number] === stepCodes.excused)
    .map(({ name, items }) => `--from ${name}${items ? `/${failedMembers}` : ""}`);
  if (flags.length > 0) return `to repeat what failed under allow_failure, use ${flags.join(" ")}`;
  return `${whole}, and --from ${array ? "INDEX" : "STEP"} repeats a part`;
}
