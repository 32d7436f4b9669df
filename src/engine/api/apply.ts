import { personOf } from "../../core/access/person.ts";
import { sameData } from "../../core/compare.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { createNestingCheck } from "../../core/group/nesting.ts";
import { typeMistakes } from "../../core/group/type-mistakes.ts";
import { describeUnavailable } from "../../core/hook/hook.ts";
import type { NodeId } from "../../core/ids.ts";
import {
  type AppliedType,
  assertTypeRevision,
  type Definitions,
  isWatched,
  type RemovedType,
  scheduleSourceOf,
} from "../../core/named/applied-type.ts";
import { namedSpec } from "../../core/named/named.ts";
import { describeMissingSecrets } from "../../core/named/secret.ts";
import type { StoredType } from "../../core/named/values.ts";
import { describeNoChannel } from "../../core/notify/view.ts";
import { hasPinnedPlan } from "../../core/older-data/unpinned-run.ts";
import { inputRulesOf } from "../../core/rights/restriction.ts";
import { toDefinitionView } from "../../core/schedule/view.ts";
import { namesData, referenceText } from "../../core/spec/data-use.ts";
import { isSubmittedType, authorOf } from "../../core/spec/submitted-file.ts";
import { dataListsIn } from "../../core/task-type/data-lists.ts";
import { environmentError, undeclaredVariables } from "../../core/task-type/environment.ts";
import { featuresOfKeys } from "../../core/task-type/key-features.ts";
import { placedProblem, type TaskType } from "../../core/task-type/task-type.ts";
import { typeSizeError } from "../../core/task-type/text-size.ts";
import { diffTypes } from "../../core/task-type/type-diff.ts";
import { type LoadedType, type TypeEntry, clashingFile } from "../../core/task-type/type-entry.ts";
import type { ApplyControl, TypeUpdate } from "../../ports/control/task-types.ts";
import type { EngineOptions } from "../base/ports.ts";
import { assertLoaded, assertReady, type Session } from "../base/session.ts";
import { openBlob } from "../files/open-upload.ts";
import type { AppliedHooks } from "../hooks/applied-hooks.ts";
import { callNode } from "../membership/call-node.ts";
import { channelNodes } from "../membership/channel-nodes.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";
import type { DataIndex } from "../replica/data-index.ts";
import type { Replica } from "../replica/replica.ts";
import { assertSpecSize } from "../submission/submission-spec.ts";
import {
  adoptionWarnings,
  setFileGone,
  stopServersOf,
  syncSchedules,
  type TypeSchedulesDeps,
} from "./type-schedules.ts";
import { brokenSchedules, fileWarnings } from "./type-uses.ts";

interface ApplyApiDeps extends TypeSchedulesDeps {
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly appliedHooks: AppliedHooks;
  readonly dataIndex: DataIndex;
}

export function createApplyApi(deps: ApplyApiDeps): ApplyControl {
  return {
    applyType: (...request) => applyType(deps, ...request),
    removeType: (name, isDryRun = false, source) => removeType(deps, name, isDryRun, source),
    setFileGone: (file, isGone, by) => setFileGone(deps, file, isGone, by),
    stopServersOf: (file, by) => stopServersOf(deps, file, by),
    appliedTypes: () => deps.named.all("type").map(({ name }) => name),
    definitions: () => definitions(deps),
    async definitionUpload(sha256) {
      for (const record of deps.named.records()) {
        const upload = record.decided.spec.files.find((file) => file.sha256 === sha256);
        if (upload !== undefined) return openBlob(deps, record, upload);
      }
      const message = "no cluster type or schedule has a file with that SHA-256; export again.";
      throw new BlanketError("FILE_UNKNOWN", message);
    },
  };
}

async function applyType(
  deps: ApplyApiDeps,
  update: TypeUpdate,
  by: string,
  owner?: string,
): Promise<AppliedType> {
  const { ports, named, namedRecords } = deps;
  const { name, toml, includes = [], isDryRun = false, withSchedules = true } = update;
  const { moving, adopts, source } = update;
  assertReady(deps);
  const loaded = ports.types.parse(name, toml);
  const type = checkedType(deps, update, loaded);
  assertNoMistakes(deps, update, loaded);
  assertHookNamesFree(deps, type);
  assertClusterSupports(deps, { requires: featuresOfKeys(type) });
  const silent = await assertNoClash(deps, loaded);
  const value = { toml, includes, updatedAt: ports.clock.now(), updatedBy: by };
  assertSpecSize(namedSpec("type", name, value));
  const wanted = { type: name, schedules: type.schedules ?? [], by, owner, moving, adopts };
  const planned = withSchedules ? await syncSchedules(deps, wanted, true) : [];
  const losses = adoptionWarnings(deps, type, planned);

  const isSame = (stored?: StoredType) =>
    stored?.toml === toml && sameData(stored.includes, includes);
  function nextOf(stored?: StoredType): StoredType {
    if (!isSame(stored)) assertMayReplace(update, stored);
    return withSource(stored && isSame(stored) ? stored : value, source ?? stored?.source);
  }
  const check = (revision?: number) => assertTypeRevision(name, revision, update);
  if (isDryRun) check(named.all("type").find((each) => each.name === name)?.revision);
  if (isDryRun) nextOf(named.get("type", name));
  const { before } = isDryRun
    ? { before: named.get("type", name) }
    : await namedRecords.update("type", name, nextOf, check);
  const schedules = isDryRun || !withSchedules ? planned : await syncSchedules(deps, wanted, false);
  const contentOf = (stored?: StoredType) => ({
    document: (stored && ports.types.parse(name, stored.toml).document) ?? {},
    includes: stored?.includes ?? [],
  });
  return {
    name,
    result: before === undefined ? "created" : isSame(before) ? "unchanged" : "changed",
    versionHash: loaded.digest,
    diff: diffTypes(contentOf(before), contentOf(value)),
    schedules,
    warnings: [
      ...losses,
      ...sourceWarnings(update, before),
      ...silent.map((node) => `${node} did not respond, so it may get the type ${name} later`),
      ...warningsFor(deps, type),
      ...nestingWarnings(deps, name, loaded),
      ...brokenSchedules(deps, type, planned),
      ...(isSame(before) ? [] : runsOf(deps, name)),
    ],
    fileWarnings: fileWarnings(deps, loaded),
  };
}

/** Not an error, because a setup may apply its types before it puts its data. */
function unknownData({ dataIndex }: ApplyApiDeps, type: TaskType): readonly string[] {
  const uses = dataListsIn(type).flat().filter(namesData);
  const unknown = uses.filter((use) => dataIndex.find(use) === undefined).map(referenceText);
  return [...new Set(unknown)].map(
    (name) =>
      `there is no data set ${name}, so the tasks of ${type.name} that read it cannot be submitted; see \`blanket data ls\``,
  );
}

function withSource(type: StoredType, source: string | undefined): StoredType {
  return source === undefined ? type : { ...type, source };
}

/** Two repositories that use one name must not overwrite each other. @throws TYPE_CLASH */
function assertMayReplace({ name, source, adopts }: TypeUpdate, stored?: StoredType): void {
  const other = stored?.source;
  if (source === undefined || other === undefined || other === source || adopts) return;
  // A node may watch the checkout that someone also applies by hand.
  if (isWatched(source) || isWatched(other)) return;
  const message = `the type ${name} belongs to the source ${other}, and differs from yours; rename your file, or pass --adopt to replace that type.`;
  throw new BlanketError("TYPE_CLASH", message, { type: name, source: other });
}

function sourceWarnings({ name, source }: TypeUpdate, before?: StoredType): readonly string[] {
  if (source === undefined || before?.source === undefined || before.source === source) return [];
  return [`the type ${name} passes from the source ${before.source} to ${source}`];
}

function checkedType(
  { options }: ApplyApiDeps,
  { name, toml, includes }: TypeUpdate,
  { type, document, problems }: LoadedType,
): TaskType {
  const bytes = new TextEncoder().encode(toml).length;
  const tooLarge = typeSizeError(`the task type ${name}`, bytes);
  if (tooLarge) throw tooLarge;
  if (type === undefined) throw invalidType(name, problems);
  if (type.filesToInclude.length > 0 && includes === undefined) {
    const message =
      "files_to_include needs the files themselves: use `blanket apply`, or list them in the JSON field uploads.";
    throw invalidType(name, [{ message, key: "files_to_include" }]);
  }
  if (options.strictEnvironment === true) {
    const given = (type.schedules ?? []).flatMap((each) =>
      Object.keys(each.definition.task.environment),
    );
    const undeclared = undeclaredVariables(inputRulesOf(name, document ?? {}), given);
    if (undeclared.length > 0) throw environmentError(undeclared);
  }
  return type;
}

/** A type that is already stored stays valid. An import brings such types, without schedules. */
function assertNoMistakes({ named }: ApplyApiDeps, update: TypeUpdate, loaded: LoadedType): void {
  const { name, toml, withSchedules } = update;
  if (withSchedules === false || named.get("type", name)?.toml === toml) return;
  const mistakes = typeMistakes(loaded);
  if (mistakes.length > 0) throw invalidType(name, mistakes);
}

function assertHookNamesFree({ appliedHooks }: ApplyApiDeps, { name, hooks = [] }: TaskType): void {
  for (const [index, hook] of hooks.entries()) {
    const twin = appliedHooks.all().find((one) => one.name === hook.name && one.type !== name);
    if (twin === undefined) continue;
    const message = `the type ${twin.type} already has a hook named ${hook.name}: use another name, or remove that hook first.`;
    throw invalidType(name, [{ message, key: `hook[${index}].name` }]);
  }
}

function invalidType(name: string, problems: LoadedType["problems"]): BlanketError {
  const [first = ""] = problems.map((problem) => placedProblem(`${name}.toml`, problem));
  const message = `the task type ${name} is invalid; fix ${first}`;
  return new BlanketError("TYPE_INVALID", message, { type: name, problems });
}

/**
 * Returns the names of the nodes that did not respond. They check when they get the type.
 * @throws TYPE_CLASH if a live node has its own file with the type's name and other content
 */
async function assertNoClash(
  deps: ApplyApiDeps,
  { name, document }: LoadedType,
): Promise<readonly string[]> {
  const { ports, options, members } = deps;
  const clashes = new Map<string, string>();
  const silent: string[] = [];
  function check(node: string, entry: TypeEntry | undefined): void {
    const isOwn = entry?.source === undefined && !entry?.isShipped && entry?.digest !== "";
    const path = clashingFile(isOwn ? entry : entry?.ownFile, document);
    if (path !== undefined) clashes.set(node, path);
  }
  async function ask(node: NodeId): Promise<void> {
    const request = { kind: "type", name } as const;
    const answer = await callNode(deps, node, request, "type").catch(undefinedIf("NODE_AWAY"));
    // A node of the baseline release tells this only by gossip.
    const accepts = answer?.acceptsClusterTypes ?? !members.find(node)?.member.refusesFiles;
    if (answer === undefined) silent.push(members.nameOf(node));
    else if (accepts) check(members.nameOf(node), answer.entry);
  }
  if (options.acceptClusterTypes !== false) check(options.name, ports.types.lookup(name));
  await Promise.all(members.others().map(ask));
  if (clashes.size === 0) return silent.toSorted();
  const places = [...clashes].map(([node, path]) => `${path} on ${node}`).toSorted();
  const message = `the type ${name} was not applied, because a node has its own, different file of that name: ${listed(places)}; delete or rename that file, or give your type another name.`;
  throw new BlanketError("TYPE_CLASH", message, { type: name, files: Object.fromEntries(clashes) });
}

function warningsFor(deps: ApplyApiDeps, type: TaskType): readonly string[] {
  const { options, named } = deps;
  const { name } = type;
  const missing = type.secrets.filter((secret) => named.get("secret", secret) === undefined);
  return [
    ...(options.acceptClusterTypes === false
      ? [`${options.name} does not run cluster types, because accept_cluster_types is false`]
      : []),
    ...(missing.length > 0 ? [describeMissingSecrets(name, missing)] : []),
    ...unknownData(deps, type),
    ...unknownChannels(deps, type).map(describeNoChannel),
    ...(type.hooks ?? []).flatMap((hook) => {
      const problem = deps.appliedHooks.problemOf({ ...hook, type: name });
      return problem === undefined ? [] : describeUnavailable(hook.name, problem);
    }),
  ];
}

/** Not an error, because the next request may change another type. The CLI knows all its files. */
function nestingWarnings(
  { ports }: ApplyApiDeps,
  name: string,
  { document }: LoadedType,
): readonly string[] {
  if (document?.["steps"] === undefined) return [];
  const types = [{ name, document }, ...ports.types.all()];
  const check = createNestingCheck(types.map((type) => ({ ...type.document, name: type.name })));
  return [check(name) ?? []].flat();
}

function unknownChannels(deps: ApplyApiDeps, type: TaskType): readonly string[] {
  const tasks = (type.schedules ?? []).map(({ definition }) => definition.task);
  const names = new Set([type, ...tasks].flatMap(({ notify }) => notify?.to ?? []));
  return [...names].filter((name) => channelNodes(deps, name).length === 0);
}

async function removeType(
  deps: ApplyApiDeps,
  name: string,
  isDryRun: boolean,
  source?: string,
): Promise<RemovedType> {
  assertReady(deps);
  const checked = (stored?: StoredType) => {
    if (source === undefined || stored === undefined || stored.source === source) return stored;
    const message = `the type ${name} does not belong to the source ${source}, so it was not removed; apply again.`;
    throw new BlanketError("TASK_CHANGED", message, { type: name });
  };
  // This reads from a quorum, because the replica may have missed a change of the source.
  if (source !== undefined) await deps.namedRecords.update("type", name, checked);
  // The schedules go first, so that none of their ticks finds the type missing.
  const schedules = await syncSchedules(deps, { type: name, schedules: [], by: "" }, isDryRun);
  const { before } = isDryRun
    ? { before: deps.named.get("type", name) }
    : await deps.namedRecords.update("type", name, (stored) => void checked(stored));
  if (before !== undefined || schedules.length > 0) {
    return { name, result: "removed", schedules, warnings: remainingUses(deps, name) };
  }
  const own = deps.ports.types.lookup(name);
  const advice =
    own === undefined
      ? "`blanket ls types` shows the source of each type."
      : `${deps.options.name} has it from ${own.configFile}, so delete that file.`;
  const message = `there is no cluster type ${JSON.stringify(name.slice(0, 80))}; ${advice}`;
  throw new BlanketError("TYPE_NOT_FOUND", message, { type: name });
}

/** The unfinished runs of a workflow, which an `apply` leaves as they are or changes in part. */
function runsOf({ replica }: ApplyApiDeps, name: string): readonly string[] {
  const runs = [...replica.liveTasks()].filter(
    ({ working: { decided } }) =>
      decided.spec.type === name && decided.spec.workflow && decided.value.phase === "OPEN",
  );
  const byRules = Map.groupBy(runs, ({ working }) => hasPinnedPlan(working.decided.spec));
  return [...byRules].map(([isPinned, some]) => {
    const effect = isPinned
      ? "keep the version that they were submitted with"
      : "did not store their commands, so they run the new commands in the old order of steps";
    return `unfinished runs of ${name} ${effect}: ${listed(some.map(({ id }) => id.slice(0, 8)))}`;
  });
}

function listed(names: readonly string[]): string {
  return names.slice(0, namedUsesMax).join(", ") + (names.length > namedUsesMax ? ", …" : "");
}

function remainingUses({ replica, named }: ApplyApiDeps, name: string): readonly string[] {
  const tasks = [...replica.liveTasks()]
    .filter(
      ({ working: { decided } }) => decided.spec.type === name && decided.value.phase === "OPEN",
    )
    .map(({ id }) => id.slice(0, 8));
  const schedules = named
    .all("schedule")
    .filter(({ value }) => value.definition.task.type === name)
    .filter(({ value }) => value.definition.source !== scheduleSourceOf(name))
    .map((schedule) => schedule.name);
  const use = (kind: string, names: readonly string[]) => {
    if (names.length === 0) return [];
    const subject =
      names.length === 1 ? `1 ${kind} still uses` : `${names.length} ${kind}s still use`;
    return [`${subject} the type ${name}: ${listed(names)}`];
  };
  return [...use("waiting task", tasks), ...use("schedule", schedules)];
}

const namedUsesMax = 10;

function definitions(deps: ApplyApiDeps): Definitions {
  assertLoaded(deps);
  const types = deps.named.all("type");
  const pools = deps.named
    .all("pool")
    .flatMap(({ name, value: { limit } }) => (limit === undefined ? [] : { name, limit }));
  const pausedTypes = deps.named.all("pause").map(({ name }) => name);
  const pausedSchedules = deps.named
    .all("schedule")
    .flatMap(({ name, value }) => (value.paused ? name : []));
  const sources = types.flatMap(({ name, value: { source } }) =>
    source ? [[name, source] as const] : [],
  );
  return {
    ...(pausedSchedules.length > 0 && { pausedSchedules }),
    ...(pools.length > 0 && { pools }),
    ...(pausedTypes.length > 0 && { pausedTypes }),
    types: types.map(({ name, value: { toml, includes } }) => ({
      name,
      toml,
      uploads: includes.map(({ sizeBytes: _size, ...upload }) => upload),
    })),
    ...(sources.length > 0 && { typeSources: Object.fromEntries(sources) }),
    typeRevisions: Object.fromEntries(types.map(({ name, revision }) => [name, revision])),
    schedules: deps.named.all("schedule").map(({ name, value }) => ({
      name,
      ...toDefinitionView(value.definition),
      ...personOf(value),
      ...(isSubmittedType(value.definition.task.type) && {
        fileAuthor: authorOf(value.definition.task),
      }),
    })),
  };
}
