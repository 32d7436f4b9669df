import { canonicalBytes } from "../../core/canonical.ts";
import { failStep, withCode } from "../../core/group/advance.ts";
import { withColumns } from "../../core/group/item-label.ts";
import {
  type Fate,
  type Opening,
  openings,
  takeItems,
  activeMax,
  firstTally,
} from "../../core/group/launch.ts";
import { placeIn, stepVariables } from "../../core/group/member-records.ts";
import type { StateOf } from "../../core/group/member-state.ts";
import { failuresAgainstLimit, takePacks } from "../../core/group/pack-tally.ts";
import type { Plan } from "../../core/group/plan.ts";
import { hasPinnedPlan } from "../../core/older-data/unpinned-run.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { reportsApprovals } from "../../core/spec/notify-rule.ts";
import { type Launch, type Progress, stepCodes } from "../../core/spec/progress.ts";
import {
  assertDefined,
  looksLikeGoField,
  placeholdersIn,
} from "../../core/task-type/step-controls.ts";
import type { Session } from "../base/session.ts";
import type { Picker } from "../dispatch/picker.ts";
import { slotsFor } from "../execution/worker-groups.ts";
import type { Workers } from "../execution/workers.ts";
import { causeOf, isTemporary, problemOf } from "./availability.ts";
import { batchFiles } from "./batch-files.ts";
import {
  assertInheritable,
  below,
  type Inputs,
  type InputsDeps,
  inputsFromMember,
  joinInputs,
  named,
  placeInputs,
} from "./inputs.ts";
import { roundOf, type StepOf } from "./member-rows.ts";
import { assertNotSkipped, needsFor, type Prepared, prepareStep } from "./prepare-step.ts";
import { runnerFor } from "./step-runner.ts";

export interface LauncherDeps extends InputsDeps {
  readonly session: Session;
  readonly workers: Workers;
  readonly picker: Picker;
}

/** The prepared arrays of a group's current round, by step number. */
export type PreparedSteps = Map<number, Prepared>;

/** Bounds on one outbox, which shares a frame with the rest of its group's spec. */
const outboxMembersMax = 200;
const outboxBytesMax = 8 * 1024;

export interface Planned {
  readonly progress: Progress;
  readonly launches: readonly Launch[];
  /** Why a step that could start lacks its data. */
  readonly stall?: string | undefined;
}

/** An outbox that is being filled. `members` and `bytes` are the room that is left. */
interface Draft {
  progress: Progress;
  readonly launches: Launch[];
  members: number;
  bytes: number;
}

/** Chooses the next members of a group, whose `progress` has counted all ends. */
export async function planLaunches(
  deps: LauncherDeps,
  base: TaskRecord,
  start: Progress,
  context: { readonly plan: Plan; readonly stateOf: StateOf; readonly prepared: PreparedSteps },
): Promise<Planned> {
  const { plan, stateOf, prepared } = context;
  const group = {
    ...base,
    decided: { ...base.decided, spec: { ...base.decided.spec, progress: start } },
  };
  const members = Math.min(outboxMembersMax, activeMax(plan) - start.active.length);
  const draft: Draft = { progress: start, launches: [], members, bytes: outboxBytesMax };
  let stall: string | undefined;
  for (const opening of openings(start, plan, stateOf, (step) =>
    slotsFor(deps, needsFor({ group, step })),
  )) {
    const step = plan[opening.step];
    if (step === undefined || draft.members <= 0 || draft.bytes <= 0) break;
    const of = { group, number: opening.step, step };
    try {
      const ready =
        prepared.get(opening.step) ?? (await prepareStep(deps, of, plan, draft.progress));
      if ("steps" in ready) draft.progress = ready;
      else {
        if (ready.items !== undefined) prepared.set(opening.step, ready);
        await (step.pack ? fillPacks : fill)(deps, draft, { of, ready, plan, start }, opening);
        if (start.steps[opening.step] === stepCodes.pending)
          draft.progress = withColumns(draft.progress, opening.step, ready.items);
      }
    } catch (error) {
      // Other steps go on while this one waits for its data.
      if (isTemporary(error)) stall ??= [step.name, causeOf(error)].filter(Boolean).join(": ");
      else draft.progress = failStep(draft.progress, opening.step, problemOf(error));
    }
  }
  return { progress: draft.progress, launches: draft.launches, stall };
}

/** A step that may create members, and the progress before this change. */
interface Due {
  readonly of: StepOf;
  readonly ready: Prepared;
  readonly plan: Plan;
  readonly start: Progress;
}

/** Followers, batches and members that name files each get a launch, as their inputs differ. */
async function fill(deps: LauncherDeps, draft: Draft, due: Due, opening: Opening): Promise<void> {
  const { items, earlier, followed, used } = due.ready;
  const isSingly = followed.length > 0 || used.at !== undefined || due.of.step.batch !== undefined;
  for (let left = opening.room; left > 0 && draft.members > 0 && draft.bytes > 0;) {
    const room = isSingly ? 1 : Math.min(left, draft.members);
    const { progress, positions } = takeItems(
      draft.progress,
      { ...opening, room },
      items,
      earlier,
      (position) => fateOf(due, position),
    );
    const launch = positions.length > 0 ? await launchOf(deps, due, positions) : undefined;
    draft.progress = progress;
    if (launch === undefined) return;
    draft.launches.push(launch);
    draft.members -= positions.length;
    draft.bytes -= canonicalBytes(launch).length;
    left = isSingly ? left - 1 : 0;
  }
}

async function fillPacks(
  deps: LauncherDeps,
  draft: Draft,
  due: Due,
  { room }: Opening,
): Promise<void> {
  const { of, ready } = due;
  const { pack: size = 1, maxParallel = Infinity, maxFailures } = of.step;
  const { steps, tallies } = draft.progress;
  const { tally, packs } = takePacks(tallies[of.number] ?? firstTally(ready.items?.count ?? 0), {
    size,
    slots: Math.min(slotsFor(deps, needsFor(of)) || 1, maxParallel),
    room: Math.min(room, draft.members),
    bytes: draft.bytes,
    earlier: ready.packs,
    hasFiles: of.group.decided.spec.files.some(({ unpack }) => unpack),
  });
  if (packs.length > 0) {
    const positions = packs.map(({ position }) => position);
    const launch = {
      ...(await launchOf(deps, due, positions)),
      packs: packs.map(({ items }) => items),
      ...(maxFailures !== undefined && { failuresMax: maxFailures - failuresAgainstLimit(tally) }),
    };
    draft.launches.push(launch);
    draft.members -= packs.length;
    draft.bytes -= canonicalBytes(launch).length;
  }
  draft.progress = {
    ...draft.progress,
    steps: withCode(steps, of.number, stepCodes.running),
    tallies: { ...tallies, [of.number]: tally },
  };
}

/**
 * From the first array of the chain, because a later one has no member if an earlier one failed.
 */
function fateOf({ ready: { items, followed }, start }: Due, position: number): Fate {
  for (let place = followed.length - 1; place >= 0; place -= 1) {
    const fate = followed[place]?.fateOf(start, position, items?.indexAt(position) ?? 0);
    if (fate !== "launch") return fate ?? "wait";
  }
  return "launch";
}

async function launchOf(
  deps: LauncherDeps,
  due: Due,
  positions: readonly number[],
): Promise<Launch> {
  const { of, ready } = due;
  const indexes = positions.map((position) => ready.items?.indexAt(position) ?? 0);
  const [index = 0] = indexes;
  const inputs = await withFollowed(deps, due, index);
  assertWired(due, inputs, positions[0] ?? 0);
  const files = [
    ...(await usedAt(ready, positions)),
    ...inputs.files,
    ...(await batchAt(deps, due, positions)),
  ];
  const seq = deps.session.seq + 1;
  deps.session.seq += positions.length;
  const replaces = indexes.map((each) => ready.earlier.get(each)?.id ?? "");
  const host = ready.followed.find((other) => other.of.number === of.step.sameNodeAs);
  const owner = host?.rowAt(index)?.node;
  const node = owner === undefined ? ready.node : deps.members.nameOf(owner);
  const isPinned = node !== undefined || of.step.items?.kind === "nodes";
  const fast = isPinned ? undefined : await runnerFor(deps, of, seq, files);
  return {
    step: of.number,
    seq,
    positions,
    ...(replaces.some((id) => id !== "") && { replaces }),
    ...(files.length > 0 && { inputs: files }),
    ...(Object.keys(inputs.variables).length > 0 && { variables: inputs.variables }),
    ...(fast !== undefined && { fast }),
    ...(node !== undefined && { node }),
    ...nestedFields(due, indexes),
  };
}

async function batchAt(deps: LauncherDeps, { of, ready }: Due, [position = 0]: readonly number[]) {
  const batch = ready.items?.at(position).batch;
  return batch ? batchFiles(deps, batch, votersOf(of.group)) : [];
}

async function usedAt({ used }: Prepared, [position = 0]: readonly number[]) {
  return [...used.shared, ...((await used.at?.(position)) ?? [])];
}

/**
 * Adds the files and results of the members with this index in the arrays that the step follows.
 */
async function withFollowed(
  deps: LauncherDeps,
  { of, ready }: Due,
  index: number,
): Promise<Inputs> {
  if (ready.followed.length === 0) return ready.inputs;
  const all: Inputs[] = [];
  for (const other of ready.followed) {
    const isNeeded = of.step.needs.includes(other.of.number);
    const row = other.rowAt(index);
    if (row === undefined || !(isNeeded || of.step.reads?.includes(other.of.number))) continue;
    const own = await inputsFromMember(deps, row.id);
    assertNotSkipped(of, other.of, own);
    const files = isNeeded ? below(String(index), own.files) : [];
    all.push(named(other.of.step.name, { files, variables: own.variables }));
  }
  const inputs = joinInputs([
    ready.inputs,
    await placeInputs(deps, joinInputs(all), votersOf(of.group)),
  ]);
  assertInheritable(inputs.variables);
  return inputs;
}

/** @throws VARIABLE_MISSING if one of the step's variables names another that is not set */
function assertWired({ of, ready }: Due, inputs: Inputs, position: number): void {
  const { group, step } = of;
  if (step.templates === undefined) return;
  const { spec } = group.decided;
  const variables = stepVariables(spec, step, inputs.variables, placeIn(ready.items, position));
  for (const [name, text] of Object.entries(step.templates)) {
    const names = placeholdersIn(text).filter((one) => !looksLikeGoField(one));
    if (!Object.hasOwn(spec.environment, name))
      assertDefined(name, names, { ...step.templates, ...variables });
  }
}

/** A nested run continues the one that it replaces, unless something above it has run since. */
function nestedFields({ of, ready, start }: Due, indexes: readonly number[]): Partial<Launch> {
  if (!hasPinnedPlan(of.step.spec)) return {};
  const since = start.since?.[of.number] ?? 0;
  const resumes = indexes.every((index) => {
    const rows = ready.followed.flatMap((other) => other.rowAt(index) ?? []);
    return (ready.earlier.get(index)?.round ?? Infinity) >= Math.max(since, ...rows.map(roundOf));
  });
  const { spec } = of.group.decided;
  const { notify } = spec;
  const asks = notify && reportsApprovals(notify);
  return {
    ...(resumes && start.round > 0 && hasPinnedPlan(spec) && { resumes }),
    ...(asks && { notify: { on: ["approval"], to: notify.to } }),
  };
}
