// Finds the files, variables and keys of each step that have changed since a run's last round.

import { sameData } from "../../../core/compare.ts";
import { BlanketError } from "../../../core/errors.ts";
import { accepted, placeIn, stepVariables } from "../../../core/group/member-records.ts";
import type { Plan, PlanStep } from "../../../core/group/plan.ts";
import type { Redo } from "../../../core/group/rounds.ts";
import { expands, textOf } from "../../../core/group/step-text.ts";
import { changedNames, changedPaths, usedPaths } from "../../../core/group/uses.ts";
import type { InputChange, StepRetryView } from "../../../core/group/view.ts";
import { limits } from "../../../core/limits.ts";
import { outputMatcher } from "../../../core/output/select.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import { dataContents } from "../../../core/spec/data-use.ts";
import { type FileReference, undated } from "../../../core/spec/file-reference.ts";
import type { TaskSpec } from "../../../core/spec/spec.ts";
import { filled } from "../../../core/task-type/step-controls.ts";
import { joined, readIndex } from "../../files/run-files.ts";
import { entryOfTask } from "../../files/submitted-files.ts";
import { isTemporary } from "../availability.ts";
import type { InputsDeps } from "../inputs.ts";
import { readItems } from "../read-items.ts";
import { filesOfRun, pathsFor } from "../used-files.ts";
import { createDirectoryChanges, type FileChange, type FileChanges } from "./directory-changes.ts";

interface Rounds {
  readonly last: TaskRecord;
  readonly lastPlan: Plan;
  readonly spec: TaskSpec;
  readonly plan: Plan;
}

/** A step in the new plan, and the step with the number `was` in the last one. */
interface Pair extends Rounds {
  readonly step: PlanStep;
  readonly before: PlanStep;
  readonly was: number;
}

export interface InputChanges {
  /** Something that the whole step uses has changed, although its digest may be the same. */
  readonly isChanged: boolean;
  /** The last indexes of the members whose own files have changed. */
  readonly members: readonly number[];
  readonly reasons: Pick<StepRetryView, "changes" | "isPrecaution" | "sharesItems">;
}

const itemKeys = new Map([
  ["matrix", "matrix"],
  ["range", "array"],
]);

const unknown: InputChange = { kind: "unknown", name: "" };

/** By the new step numbers. With `isForced`, files on unreachable nodes count as changed. */
export async function inputChanges(
  deps: InputsDeps,
  rounds: Rounds,
  isForced: boolean,
): Promise<ReadonlyMap<number, InputChanges>> {
  const found = new Map<number, InputChanges>();
  // `stepChanges` compares the uploads and variables of an array as a whole.
  const isArray = rounds.spec.array !== undefined;
  const files = isArray ? [] : await changedFiles(deps, rounds);
  const directoryChanges = createDirectoryChanges(deps);
  const numbers = new Map(rounds.lastPlan.map(({ name }, number) => [name, number]));
  for (const [number, step] of rounds.plan.entries()) {
    const was = numbers.get(step.name) ?? -1;
    const before = rounds.lastPlan[was];
    if (before === undefined) continue;
    const pair = { ...rounds, step, before, was };
    const unreadable = (error: unknown) => {
      if (!(error instanceof BlanketError) || (isTemporary(error) && !isForced)) throw error;
      return { shared: [unknown], members: [] };
    };
    const inCwd = await directoryChanges({ group: rounds.last, number: was, step: before }).catch(
      unreadable,
    );
    if (isArray) found.set(number, summary(inCwd, [...inCwd.shared, ...ofMembers(inCwd)]));
    else {
      const used = await usedChanges(deps, pair).catch(unreadable);
      found.set(number, ofStep(deps, pair, { files, used, inCwd }));
    }
  }
  return found;
}

function ofStep(
  deps: InputsDeps,
  pair: Pair,
  { files, used, inCwd }: { files: readonly string[]; used: FileChanges; inCwd: FileChanges },
): InputChanges {
  const both = {
    shared: [...used.shared, ...inCwd.shared],
    members: [...used.members, ...inCwd.members],
  };
  const whole = [...both.shared, ...declaredChanges(pair, files)];
  const all =
    whole.length > 0
      ? whole
      : [...ofMembers(both), ...itemChanges(pair, files), ...nestedChanges(pair, files)];
  const isGuess = all.length > 0 && all.every((one: FileChange) => one.isGuess);
  const isAside = inCwd.shared.length === 0 && isPrecaution(deps, pair, whole);
  const found = summary(both, all, isGuess || isAside);
  const { items, uses } = pair.step;
  const sharesItems = items?.kind === "glob" && !uses && whole.some(({ kind }) => kind === "file");
  return sharesItems ? { ...found, reasons: { ...found.reasons, sharesItems } } : found;
}

function ofMembers({ members }: FileChanges): readonly InputChange[] {
  return members.flatMap(([, changes]) => changes);
}

function summary(
  { shared, members }: FileChanges,
  reasons: readonly InputChange[],
  isGuess = false,
): InputChanges {
  const changes = [
    ...new Map(reasons.map(({ kind, name }) => [`${kind} ${name}`, { kind, name }])).values(),
  ];
  return {
    isChanged: shared.length > 0,
    members: [...new Set(members.map(([index]) => index))].toSorted((a, b) => a - b),
    reasons: { changes: changes.slice(0, limits.namedChangesMax), isPrecaution: isGuess },
  };
}

/** Adds the members whose own files have changed to those that run again. */
export function withChangedFiles(
  change: Omit<Redo, "kept"> | undefined,
  changes: InputChanges | undefined,
  total: number,
): Omit<Redo, "kept"> | undefined {
  if (!changes?.members.length) return change;
  const ranges = joined(changes.members.map((index) => [index, index + 1]));
  const own = ranges.map(([first, end]) => [first, end - 1] as const);
  return { total, ...change, ranges: [...(change?.ranges ?? []), ...own] };
}

function named(kind: InputChange["kind"], names: readonly string[]): readonly InputChange[] {
  return names.map((name) => ({ kind, name }));
}

/** A nested run below a step with `uses` was planned without its files, so any of them counts. */
async function usedChanges(deps: InputsDeps, pair: Pair): Promise<FileChanges> {
  const { last, lastPlan, spec, step, before, was } = pair;
  const lastSpec = last.decided.spec;
  const only = { declared: step.uses?.variables ?? [] };
  const variables = changedNames(
    accepted(only, stepVariables(lastSpec, before)),
    accepted(only, stepVariables(spec, step)),
  );
  const unchanged = { shared: named("variable", variables), members: [] };
  const patterns = step.uses?.files ?? (spec.usesOnly ? ["."] : []);
  if (patterns.length === 0 || !sameData(before.uses, step.uses)) return unchanged;
  const [lastFiles, files] = [filesOfRun(lastSpec, before), filesOfRun(spec, step)];
  if (sameData(undated(lastFiles), undated(files))) return unchanged;
  const lastIndex = await readIndex(deps, lastFiles, patterns);
  const index = await readIndex(deps, files, patterns);
  const shared = changedPaths(lastIndex, index, step.uses ? pathsFor(spec, step) : patterns);
  const hasOwn = usedPaths(step).perMember.length > 0 && lastSpec.progress?.tallies[was];
  const items = hasOwn
    ? await readItems(deps, { group: last, number: was, step: before }, lastPlan)
    : undefined;
  const members = Array.from({ length: items?.count ?? 0 }, (_, position) => {
    const place = placeIn(items, position);
    return [
      place?.index ?? 0,
      named("file", changedPaths(lastIndex, index, pathsFor(lastSpec, before, place))),
    ] as const;
  });
  return {
    shared: [...unchanged.shared, ...named("file", shared)],
    members: members.filter(([, paths]) => paths.length > 0),
  };
}

/** Only to name them, so it reads no tree that both rounds have, and never fails the retry. */
async function changedFiles(deps: InputsDeps, rounds: Rounds): Promise<readonly string[]> {
  const { last, lastPlan, spec, plan } = rounds;
  const hasIncludes = lastPlan[0]?.parts !== undefined;
  const filesOf = (own: TaskSpec, [first]: Plan) =>
    undated(filesOfRun(own, (hasIncludes && first) || {}));
  const [before, after] = [filesOf(last.decided.spec, lastPlan), filesOf(spec, plan)];
  const [removed, added] = [without(before, after), without(after, before)];
  try {
    const indexOf = (files: readonly FileReference[]) => readIndex(deps, files, ["."]);
    return changedPaths(await indexOf(removed), await indexOf(added), ["."]);
  } catch (error) {
    if (!(error instanceof BlanketError)) throw error;
    return [...removed, ...added].map(({ path }) => path);
  }
}

function without(files: readonly FileReference[], others: readonly FileReference[]) {
  return files.filter((file) => !others.some((other) => sameData(file, other)));
}

/** Explains what the digest and the run's variables decide. */
function declaredChanges(pair: Pair, files: readonly string[]): readonly InputChange[] {
  const { last, spec, step, before } = pair;
  // Both are filtered alike, so that a variable that the step newly gets is not called changed.
  const variables = named(
    "variable",
    changedNames(accepted(step, last.decided.spec.environment), accepted(step, spec.environment)),
  );
  if (before.digest === step.digest) return variables;
  if (!before.parts || !step.parts) return [...variables, ...named("file", files), unknown];
  const parts = changedNames(before.parts, step.parts);
  if (parts.includes("uses")) return named("key", ["uses"]);
  // Many included files become one archive, which changes the parts of the unchanged ones too.
  const isRepacked = "/." in before.parts !== "/." in step.parts && files.length > 0;
  const changes = parts.flatMap((part) => {
    if (part.startsWith("$")) return named("variable", [part.slice(1)]);
    if (!part.startsWith("/")) return named("key", [part]);
    const root = part.slice(1);
    const inside = files.filter((path) => root === "." || `${path}/`.startsWith(`${root}/`));
    return named("file", inside.length > 0 || isRepacked ? inside : [root]);
  });
  return [...variables, ...changes];
}

/** Explains why some members are repeated. */
function itemChanges(
  { spec, step, before }: Pair,
  files: readonly string[],
): readonly InputChange[] {
  const { items } = step;
  if (items?.kind === "sheet" || items?.kind === "glob") {
    const pattern = items.kind === "sheet" ? items.file : items.files;
    const found = files.filter(outputMatcher([filled(pattern, stepVariables(spec, step))]));
    if (found.length > 0) return named("file", found);
  }
  if (step.batch !== before.batch) return named("key", ["batch"]);
  if (items?.kind === "data" && !sameData(items, before.items)) return named("key", ["data"]);
  if (items && !("step" in items) && !sameData(items, before.items))
    return named("key", [itemKeys.get(items.kind) ?? "each"]);
  return [];
}

/** The nested run decides which of its steps they affect. */
function nestedChanges({ step, before }: Pair, files: readonly string[]): readonly InputChange[] {
  if (before.spec.workflow?.digest === step.spec.workflow?.digest) return [];
  const [was, now] = [before, step].map(({ spec }) => dataContents(spec.workflow?.data));
  if (!sameData(was, now)) return named("key", ["data"]);
  return files.length > 0 && !step.uses ? named("file", files) : named("key", ["type"]);
}

function isPrecaution({ ports }: InputsDeps, pair: Pair, changes: readonly InputChange[]): boolean {
  if (pair.step.uses !== undefined || changes.length === 0) return false;
  const typeOf = (name: string) => ports.types.lookup(name)?.type;
  const step = entryOfTask(ports, pair.spec)?.type?.steps?.find(
    ({ name }) => name === pair.step.name,
  );
  if (step === undefined) return false;
  const text = textOf(step, typeOf(pair.step.spec.type));
  return changes.every(({ kind, name }) =>
    kind === "file"
      ? !text.includes(name.slice(name.lastIndexOf("/") + 1))
      : kind === "variable" && !expands(text, name) && !Object.hasOwn(step.onlyIf ?? {}, name),
  );
}
