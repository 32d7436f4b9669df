// Notes the files that a member names in its `cwd` when it starts, for a later retry of its group.

import { runsAs } from "../../core/access/person.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { itemsOfMember } from "../../core/group/batch/layout.ts";
import { memberEnvironment, placeIn, stepVariables } from "../../core/group/member-records.ts";
import { pathsIn, unknownStamp } from "../../core/group/named-files.ts";
import type { PlanStep } from "../../core/group/plan.ts";
import { filesAt, fixedStart } from "../../core/group/uses.ts";
import { limits } from "../../core/limits.ts";
import type { Stamps } from "../../core/record/record.ts";
import { inputsDirectory } from "../../core/spec/group-files.ts";
import { isPack } from "../../core/spec/kinds.ts";
import { dueOffsets } from "../../core/spec/pack.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { filled, placeholdersIn } from "../../core/task-type/step-controls.ts";
import { existsFor } from "../execution/person.ts";
import type { Prepared, StartHook, StartingAttempt } from "../execution/start-hooks.ts";
import { readIndex } from "../files/run-files.ts";
import { isTemporary, lagging } from "./availability.ts";
import type { InputsDeps } from "./inputs.ts";
import type { ReadSource } from "./packs/source.ts";
import { filesOfRun } from "./used-files.ts";

/** An entry of `uses`, and the step and the run that have it. */
interface Used {
  readonly path: string;
  readonly step: PlanStep;
  readonly run: TaskSpec;
}

/** A member that starts without a note is repeated by every retry. */
export function createNoteFilesHook(deps: InputsDeps, sourceOf: ReadSource): StartHook {
  return (starting) => {
    const { cwd, typeVersion, member } = starting.task.working.decided.spec;
    // The retry of a gang that is no step keeps none of its members.
    const mayBeKept = typeVersion !== undefined || (member && member.gang === undefined);
    if (cwd === undefined || !mayBeKept) return undefined;
    return noteFiles(deps, sourceOf, starting, cwd).catch((error: unknown) => {
      if (!(error instanceof BlanketError)) throw error;
      // The store is reloaded after a failed write, and recovery then releases the attempt.
      if (error.code === "STORE_UNAVAILABLE") return { kind: "abandoned" };
      return isTemporary(error)
        ? { kind: "incomplete" }
        : { kind: "failed", reason: error.message };
    });
  };
}

async function noteFiles(
  deps: InputsDeps,
  sourceOf: ReadSource,
  starting: StartingAttempt,
  cwd: string,
): Promise<Prepared> {
  const { task, attempt, plan, request } = starting;
  const { spec } = task.working.decided;
  const isStep = spec.typeVersion !== undefined;
  const isBatch = spec.member?.batch !== undefined;
  const items = await itemVariables(sourceOf, spec);
  const entries: Used[] = [];
  for (const own of isBatch ? items : [{}])
    if (isStep) entries.push(...(await usedBy(deps, spec, { ...request.environment, ...own })));
  const used = [...new Set(entries.map(({ path }) => path))];
  // The command of a batch gets its items as arguments, or from a file.
  const command = plan.type.command.source + (isBatch ? '\n"$BLANKET_ITEM"' : "");
  const named = items.flatMap((own) => pathsIn(command, { ...request.environment, ...own }, cwd));
  const paths = [...new Set([...used, ...named])];
  const isUnknown = used.some((path) => placeholdersIn(path).length > 0);
  if (isUnknown || paths.length > limits.namedPathsMax) return { kind: "ready" };
  const found = await deps.ports.files.stampFiles(cwd, paths, used);
  if (found === undefined || !fitsRecord(spec, found)) return { kind: "ready" };
  const stamps = await seenByPerson(deps, spec, cwd, found);
  for (const entry of entries)
    if (!Object.hasOwn(stamps, entry.path)) await assertUploaded(deps, spec, entry, cwd);
  if (starting.signal().aborted) return { kind: "unstarted" };
  await deps.replica.commit(task, { ...task.working, namedFiles: { attempt, stamps, used } });
  return { kind: "ready" };
}

/** The variables of each item of a pack or a batch. Any other task has all of its own already. */
async function itemVariables(
  sourceOf: ReadSource,
  spec: TaskSpec,
): Promise<readonly Environment[]> {
  const { member, inherited } = spec;
  if (member?.batch !== undefined) {
    const { items } = await sourceOf(member);
    const batch = itemsOfMember(items.at((member.index ?? 1) - 1));
    return batch.map(({ text, variables }) => ({ ...variables, BLANKET_ITEM: text }));
  }
  const pack = member?.pack;
  if (member === undefined || pack === undefined) return [{}];
  const { group, step, items } = await sourceOf(member);
  return dueOffsets(pack).map((offset) => {
    const place = placeIn(items, pack.position + offset);
    const run = group.decided.spec;
    return Object.assign(
      {},
      stepVariables(run, step, inherited, place),
      memberEnvironment(run, step, inherited, place),
    );
  });
}

/** Each item of a pack or a batch may name a file, unless another user must look them all up. */
function fitsRecord(spec: TaskSpec, found: Stamps): boolean {
  if (Object.keys(found).length <= limits.namedFilesMax) return true;
  const hasSeveral = isPack(spec) || spec.member?.batch !== undefined;
  if (!hasSeveral || runsAs(spec) !== undefined) return false;
  return JSON.stringify(found).length <= limits.packStampsCharactersMax;
}

/** The `uses` of the task's step, and of the steps that run its gang or its workflow. */
async function usedBy(
  deps: InputsDeps,
  { member }: TaskSpec,
  own: TaskSpec["environment"],
): Promise<readonly Used[]> {
  if (member === undefined) return [];
  const run = (await deps.replica.fetch(member.group))?.decided.spec;
  if (run === undefined) throw lagging(`the group ${member.group}`);
  const above = await usedBy(deps, run, own);
  const step = (await deps.plans.of(run)).find(({ name }) => name === member.step);
  if (step?.uses === undefined || step.spec.cwd === undefined) return above;
  const variables = { ...stepVariables(run, step), ...own };
  const paths = step.uses.files
    .map((path) => filled(path, variables))
    .filter((path) => path !== "");
  return [...above, ...paths.map((path) => ({ path, step, run }))];
}

/** An item may be a part of another step's outputs. @throws FILE_UNKNOWN */
async function assertUploaded(
  deps: InputsDeps,
  spec: TaskSpec,
  { path, step, run }: Used,
  cwd: string,
) {
  const isPart = spec.member?.batch !== undefined && path.startsWith(`${inputsDirectory}/`);
  if (path === "." || path === spec.member?.item || isPart) return;
  if (filesAt(await readIndex(deps, filesOfRun(run, step), [path]), path).length > 0) return;
  const message = `uses names ${path}, which is no upload, no included file and not in ${cwd}; correct or remove it.`;
  throw new BlanketError("FILE_UNKNOWN", message, { path });
}

/** The node may run as root, and a retry's plan must tell nothing of a colleague's files. */
async function seenByPerson(
  { ports }: InputsDeps,
  spec: TaskSpec,
  cwd: string,
  found: Stamps,
): Promise<Stamps> {
  if (runsAs(spec) === undefined) return found;
  const seen: (readonly [string, string])[] = [];
  for (const [path, stamp] of Object.entries(found)) {
    const start = fixedStart(path);
    const fixed = start === path ? path : start.slice(0, start.lastIndexOf("/") + 1);
    const isSeen = await existsFor(ports, spec, `${cwd}/${fixed}`).catch(
      undefinedIf("STORE_UNAVAILABLE"),
    );
    if (isSeen !== false) seen.push([path, isSeen ? stamp : unknownStamp]);
  }
  return Object.fromEntries(seen);
}
