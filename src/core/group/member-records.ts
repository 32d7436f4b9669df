import { sameData } from "../compare.ts";
import { keeperDriverName } from "../driver/names.ts";
import { assert } from "../errors.ts";
import { itemBatchesFeature, packsFeature, preciseRetriesFeature } from "../features.ts";
import { type Hash, type TaskId, taskIdOf } from "../ids.ts";
import { hasPinnedPlan } from "../older-data/unpinned-run.ts";
import { firstRecord, type TaskRecord } from "../record/record.ts";
import { withRightsOf } from "../rights/rights.ts";
import { nodeTag, scheduleVariables } from "../schedule/runs.ts";
import type { FileReference } from "../spec/file-reference.ts";
import { isGroupFile, isPlanFile, isRunFile } from "../spec/group-files.ts";
import { mayHaveUses } from "../spec/kinds.ts";
import type { Launch, Membership } from "../spec/progress.ts";
import {
  featuresOfFiles,
  type TaskSpec,
  withRequirements,
  noRetry,
  requiring,
} from "../spec/spec.ts";
import { isSubmittedType, isFilePart, submittedFilePath } from "../spec/submitted-file.ts";
import type { Environment } from "../task-type/environment.ts";
import { filled } from "../task-type/step-controls.ts";
import type { Item, Items } from "./items.ts";
import type { Plan, PlanStep } from "./plan.ts";

/**
 * The first records of the members in a group's outbox. Every node computes the same ones, because
 * they depend only on parts of the group that cannot be edited. `items` is by step number.
 */
export function memberRecords(
  hash: Hash,
  group: TaskRecord,
  plan: Plan,
  items: ReadonlyMap<number, Items>,
): readonly TaskRecord[] {
  const outbox = group.decided.spec.progress?.outbox;
  if (outbox === undefined) return [];
  const { origin, boot, voters } = outbox;
  const records: TaskRecord[] = [];
  for (const launch of outbox.launches) {
    const step = plan[launch.step];
    assert(step !== undefined, `${group.id} has no step ${launch.step}`);
    for (const [offset, position] of launch.positions.entries()) {
      const place = placeIn(items.get(launch.step), position);
      const spec = launch.packs
        ? packSpec(group, step, launch, offset, place)
        : withRepeats(group, launch, offset, memberSpec(group, step, launch, place));
      const seq = launch.seq + offset;
      const id = taskIdOf(hash, { kind: "origin", origin, boot, seq });
      const createdAt = outbox.createdAt + records.length;
      const fast = offset === 0 ? launch.fast : undefined;
      const retryOf = (launch.replaces?.[offset] || undefined) as TaskId | undefined;
      const task = { id, origin, boot, seq, createdAt, spec, voters, fast, retryOf };
      // A run that continues another counts its rounds on from there.
      const round = launch.resumes && spec.member?.round;
      records.push(firstRecord(hash, { ...task, ...(round && { round }) }));
    }
  }
  return records;
}

/** Hands a nested run the paths that a retry has named inside the run that it replaces. */
function withRepeats(group: TaskRecord, launch: Launch, offset: number, spec: TaskSpec): TaskSpec {
  const inner = group.decided.spec.progress?.inner?.[launch.step] ?? [];
  const repeats = inner.flatMap(([run, path]) => (run === launch.replaces?.[offset] ? path : []));
  return repeats.length > 0 ? requiring({ ...spec, repeats }, preciseRetriesFeature) : spec;
}

export interface Place {
  readonly index: number;
  readonly item: Item;
}

export function placeIn(items: Items | undefined, position: number): Place | undefined {
  return items && { index: items.indexAt(position), item: items.at(position) };
}

function memberSpec(
  group: TaskRecord,
  step: PlanStep,
  launch: Launch,
  place: Place | undefined,
): TaskSpec {
  const { spec } = group.decided;
  const { inputs = [], variables } = launch;
  const { file, node = launch.node } = place?.item ?? {};
  const notBefore = spec.progress?.gang?.notBefore;
  const shared = spec.files.filter((each) => isShared(spec, step, each));
  const files = [...shared, ...inputs, ...(file ? [file] : [])];
  const inherited = {
    ...spec.inherited,
    ...contextOf(spec),
    ...variables,
    ...columnsFor(step, place),
  };
  const tags = [...step.spec.tags, ...spec.tags, ...(node === undefined ? [] : [nodeTag(node)])];
  const member = {
    ...step.spec,
    ...(hasPinnedPlan(step.spec) && nestedRun(spec, launch)),
    environment: memberEnvironment(spec, step, variables, place),
    tags: [...new Set(tags)],
    files,
    ...(Object.keys(inherited).length > 0 && { inherited }),
    ...(notBefore !== undefined && { notBefore }),
    member: membership(group, step, place),
  };
  const requires = step.spec.requires ?? [];
  const features = [
    ...requires,
    "groups",
    ...featuresOfFiles(files),
    ...(place?.item.batch ? [itemBatchesFeature] : []),
  ];
  return withRightsOf(spec, withRequirements(member, features));
}

/** With `uses`, the launch has the uploads and the included files. */
function isShared(group: TaskSpec, step: PlanStep, file: FileReference): boolean {
  if (isGroupFile(file)) return step.spec.workflow !== undefined && isPlanFile(file);
  if (isSubmittedType(group.type) && isFilePart(file))
    return step.spec.type === group.type && (!step.uses || file.path === submittedFilePath);
  return !(step.uses && isRunFile(group, file));
}

/** A row is no variable of the run, so it also reaches the nested steps that have `uses`. */
function columnsFor({ spec }: PlanStep, place: Place | undefined): Environment | undefined {
  return spec.workflow !== undefined && mayHaveUses(spec) ? place?.item.variables : undefined;
}

/** Whether two nested runs have different rows, which their steps get without naming them. */
export function hasOtherColumns(a: TaskSpec, b: TaskSpec): boolean {
  return !sameData(inheritedColumns(a), inheritedColumns(b));
}

function inheritedColumns({ inherited = {}, environment }: TaskSpec): Environment {
  return accepted({ declared: Object.keys(environment) }, inherited);
}

export function memberEnvironment(
  group: TaskSpec,
  step: PlanStep,
  results: Environment | undefined,
  place: Place | undefined,
): Environment {
  const wired = step.templates && wiredVariables(step, stepVariables(group, step, results, place));
  const given = accepted(step, group.environment);
  return { ...step.spec.environment, ...wired, ...given, ...place?.item.variables };
}

/** Its runner retries single items. The driver is named, or an external worker could take it. */
function packSpec(
  group: TaskRecord,
  step: PlanStep,
  launch: Launch,
  offset: number,
  first: Place | undefined,
): TaskSpec {
  const { positions, packs, failuresMax } = launch;
  const [position, items] = [positions[offset], packs?.[offset]];
  assert(
    position !== undefined && items !== undefined && first !== undefined,
    `${group.id} has a pack without items`,
  );
  const { retries: _retries, ...spec } = memberSpec(group, step, launch, undefined);
  const pack = { position, items, ...(failuresMax !== undefined && { failuresMax }) };
  const member = { ...membership(group, step), index: first.index, pack };
  return requiring({ ...spec, member, retry: noRetry, driver: keeperDriverName }, packsFeature);
}

function nestedRun(
  { inherits, freshIn, progress }: TaskSpec,
  { resumes, notify }: Launch,
): Partial<TaskSpec> {
  // In a later round, the run that it continues may have counted its own rounds from 0.
  const fresh = freshIn && freshIn === progress?.round && { freshIn };
  return {
    ...(resumes && { resumes, ...fresh }),
    ...(notify && { notify }),
    ...(inherits && { inherits }),
  };
}

/** The variables that a step's keys can read. `results` are those of the steps above it. */
export function stepVariables(
  group: TaskSpec,
  step: PlanStep,
  results: Environment = {},
  place?: Place,
): Environment {
  return {
    ...step.defaults,
    ...group.inherited,
    ...contextOf(group),
    ...results,
    ...group.environment,
    ...(place && { BLANKET_ITEM: place.item.text, BLANKET_INDEX: String(place.index) }),
    ...place?.item.variables,
  };
}

/** Fills in the step's own variables, each of which can name those before it. */
export function wiredVariables(step: PlanStep, variables: Environment): Environment {
  const wired: Record<string, string> = {};
  for (const [name, text] of Object.entries(step.templates ?? {})) {
    wired[name] = filled(text, { ...wired, ...variables });
  }
  return accepted(step, wired);
}

/** The variables that the group would get itself if it had a command. */
export function contextOf(spec: TaskSpec): Environment {
  const { member } = spec;
  return {
    ...scheduleVariables(spec),
    ...(member?.item !== undefined && {
      BLANKET_ITEM: member.item,
      BLANKET_INDEX: String(member.index),
    }),
  };
}

export function accepted(
  { declared }: Pick<PlanStep, "declared">,
  environment: Environment,
): Environment {
  if (declared === undefined) return environment;
  return Object.fromEntries(
    Object.entries(environment).filter(([name]) => declared.includes(name)),
  );
}

function membership({ id, decided }: TaskRecord, step: PlanStep, place?: Place): Membership {
  const gang = decided.spec.progress?.gang;
  return {
    group: id,
    round: decided.spec.progress?.round ?? 0,
    ...(step.name !== "" && { step: step.name }),
    ...(place && { index: place.index, item: place.item.text }),
    ...(place?.item.batch && { batch: place.item.batch.length }),
    ...(step.maxParallel !== undefined && { isLimited: true }),
    ...(gang && { gang: { size: gang.members.length, number: gang.number } }),
  };
}
