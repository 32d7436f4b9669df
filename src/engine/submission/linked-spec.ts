import { submitterNames, type Person } from "../../core/access/owner.ts";
import { checkedAs, runsAs } from "../../core/access/person.ts";
import { BlanketError } from "../../core/errors.ts";
import { assertBatchesHideNothing } from "../../core/group/batch/refusals.ts";
import { describeComments } from "../../core/group/command/command-list.ts";
import { fillCommand } from "../../core/group/command/fill-command.ts";
import { invalidArray } from "../../core/group/item-text.ts";
import { variablePrefix, arrayPlan } from "../../core/group/plan.ts";
import { awaitedRound } from "../../core/group/reopen.ts";
import { limits } from "../../core/limits.ts";
import { assertPackable } from "../../core/pack/refusals.ts";
import { whyWaiting } from "../../core/placement/why.ts";
import { withPerson } from "../../core/rights/rights.ts";
import { type ArrayRequest, featuresOfItems } from "../../core/spec/array.ts";
import { type Dependency, type DependencyRequest, inputNames } from "../../core/spec/dependency.ts";
import { secretNamesOf } from "../../core/spec/file-reference.ts";
import { assertNoGroupFile } from "../../core/spec/group-files.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import { needsOf } from "../../core/spec/needs.ts";
import { specSizeBytes, type TaskSpec, withRequirements } from "../../core/spec/spec.ts";
import type { CheckContext, PlainSubmission, Submission } from "../../core/spec/submission.ts";
import { isSubmittedType, stemOf } from "../../core/spec/submitted-file.ts";
import { scriptVariable } from "../../core/task-type/command-variables.ts";
import { checkSubmission, environmentError } from "../../core/task-type/environment.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { nodesWithAccount } from "../execution/absent-accounts.ts";
import { clusterTypeFault, workerGroups } from "../execution/worker-groups.ts";
import type { Workers } from "../execution/workers.ts";
import { entryOfTask } from "../files/submitted-files.ts";
import { lacksOnlyRoom } from "../membership/could-run.ts";
import type { Members } from "../membership/members.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { Replica } from "../replica/replica.ts";
import type { Lookup } from "../replication/lookup.ts";
import { assertArrayIsClear, assertTakesBatches } from "./ambiguity.ts";
import { finalSource, readSource, sizeOf, type Source } from "./array-source.ts";
import { checkedSpec, type CheckedSpecDeps } from "./checked-spec.ts";
import { itemVariables } from "./plan-step.ts";
import { assertSpecSize, givenHash } from "./submission-spec.ts";

export interface LinkedSpecDeps extends CheckedSpecDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly session: Session;
  readonly workers: Workers;
  readonly lookup: Lookup;
}

interface Caller {
  readonly owner: string | undefined;
  readonly person: Person;
  readonly isSealed: boolean;
  readonly stays: boolean;
}

interface LinkedSpec {
  readonly spec: TaskSpec;
  readonly warnings: readonly string[];
}

/**
 * Like `checkedSpec`, for a submission that may be an array or have dependencies.
 * @throws TASK_UNKNOWN, ID_AMBIGUOUS, FIELD_INVALID, and the errors of `checkedSpec`
 */
export async function linkedSpec(
  deps: LinkedSpecDeps,
  given: Submission,
  submittedBy: string,
  caller: Caller,
): Promise<LinkedSpec> {
  const { owner, person } = caller;
  const { after: wanted = [], array, key } = given;
  const context = contextOf(caller);
  if (wanted.length === 0 && array === undefined) {
    const plain = await checkedSpec(deps, given, submittedBy, context);
    return { spec: checkedGroup(given, plain), warnings: [] };
  }
  const after = await findDependencies(deps, wanted, submitterNames(owner, submittedBy));
  const source = array && (await readSource(deps, array, given.files));
  const submission = withCommandFilled(given, source);
  const deferred = [...after.map(({ name }) => variablePrefix(name)), ...deferredIn(source)];
  const checked = await checkedSpec(deps, firstMember(submission, source), submittedBy, {
    deferred,
    ...context,
  });
  checkItems(deps, submission, checked, source);
  if (source) assertArrayIsClear(deps, given, checked, source);
  const kept = source && (await finalSource(deps, source, checked));
  const spec: TaskSpec = {
    ...checked,
    environment: submission.environment,
    ...(key !== undefined && { givenHash: givenHash(deps.ports.hash, given) }),
    ...(after.length > 0 && { after }),
    ...(array && kept && (await arrayFields(deps, array, kept, withPerson(checked, person)))),
  };
  if (array?.pack && spec.array) assertPackable(arrayPlan(spec, spec.array));
  assertSpecSize(spec);
  return {
    spec: checkedGroup(submission, withRequirements(spec, featuresOf(spec))),
    warnings: commentWarnings(source, kept),
  };
}

function withCommandFilled({ command, ...task }: Submission, source?: Source): Submission {
  if (command === undefined || source === undefined) return task;
  const { stored, table } = source;
  const { [scriptVariable]: _unfilled, ...environment } = task.environment;
  const { variables } = fillCommand(command, {
    ...task,
    environment,
    header: table ?? {
      columns: stored.kind === "matrix" ? stored.axes.map(({ name }) => name) : [],
    },
    isNumeric: stored.kind === "range",
    isBatch: task.array?.batch !== undefined,
    wording: "fields",
    otherVariables: secretNamesOf(task),
  });
  return { ...task, environment: { ...environment, ...variables } };
}

function contextOf({ person, isSealed, stays }: Caller): CheckContext {
  return { ...checkedAs(person), ...(isSealed && { isSealed }), stays };
}

function commentWarnings(given: Source | undefined, kept: Source | undefined): readonly string[] {
  const count = given && kept ? given.total - kept.total : 0;
  return count > 0 ? [describeComments(count)] : [];
}

function featuresOf({ requires = [], after, array }: TaskSpec): readonly string[] {
  return [
    ...requires,
    ...(after ? ["after"] : []),
    ...(array ? ["groups"] : []),
    ...(array ? featuresOfItems(array) : []),
  ];
}

/** An empty array starts nothing, so it misses no variable. */
function deferredIn(source: Source | undefined): readonly string[] {
  if (source === undefined) return [];
  return source.total === 0 ? [""] : itemVariables;
}

function firstMember(
  { after: _after, inherits: _inherits, array, ...plain }: Submission,
  source: Source | undefined,
): PlainSubmission {
  const variables =
    source?.total && array?.batch === undefined ? source.items?.at(0).variables : undefined;
  return {
    ...plain,
    environment: { ...plain.environment, ...variables },
    files: plain.files.filter(({ path }) => path !== itemsUploadOf(array)),
  };
}

function itemsUploadOf(array: ArrayRequest | undefined): string | undefined {
  return array && "path" in array.items ? array.items.path : undefined;
}

function checkedGroup({ files, array, inherits }: Submission, checked: TaskSpec): TaskSpec {
  const spec =
    inherits && (checked.after ?? checked.workflow?.given) ? { ...checked, inherits } : checked;
  if (!isGroup(spec)) return spec;
  if (spec.interactive) {
    const message = "a group cannot be interactive; use tty, and attach to one of its members.";
    throw new BlanketError("FIELD_INVALID", message, { field: "interactive" });
  }
  assertNoGroupFile(files.map(({ path }) => path).filter((path) => path !== itemsUploadOf(array)));
  const [bytes, bytesMax] = [specSizeBytes(spec), limits.groupSpecBytesMax];
  if (bytes <= bytesMax) return spec;
  throw new BlanketError(
    "SPEC_TOO_LARGE",
    `the group is ${Math.ceil(bytes / 1_024)} KiB, but the limit is ${bytesMax / 1_024} KiB; upload large values as a file, and many items with --each.`,
    { bytes, bytesMax },
  );
}

async function findDependencies(
  { lookup, pendingSubmissions }: LinkedSpecDeps,
  wanted: readonly DependencyRequest[],
  owners: readonly string[],
): Promise<readonly Dependency[]> {
  const found: Dependency[] = [];
  for (const { task, on } of wanted) {
    const record = await lookup.dependency(task, { owners }).catch((error: unknown) => {
      if (!(error instanceof BlanketError)) throw error;
      throw new BlanketError(
        error.code,
        `cannot wait for ${task}: ${error.message}`,
        error.details,
      );
    });
    const { id, origin, boot, seq, decided } = record;
    if (pendingSubmissions.has(id)) {
      const message = `cannot wait for ${task}, because its key has not been decided; try again when it is no longer HELD.`;
      throw new BlanketError("TASK_UNDECIDED", message, { id });
    }
    if (found.some((other) => other.id === id)) {
      const message = `the dependency ${id} is listed twice; list it once.`;
      throw new BlanketError("FIELD_INVALID", message, { field: "after" });
    }
    const { name, member, type } = decided.spec;
    found.push({
      id,
      origin,
      boot,
      seq,
      on,
      name: name ?? member?.step ?? (isSubmittedType(type) ? stemOf(type) : type),
      ...awaitedRound(record),
    });
  }
  const names = inputNames(found.map(({ name }) => name));
  return found.map((dependency, place) => ({
    ...dependency,
    name: names[place] ?? dependency.name,
  }));
}

/** The first item was checked in full. The others can differ from it only in their values. */
function checkItems(
  deps: LinkedSpecDeps,
  submission: Submission,
  spec: TaskSpec,
  { items, typed }: Pick<Source, "items" | "typed"> = {},
): void {
  if (submission.array?.batch !== undefined) {
    assertTakesBatches(deps, submission, spec, items);
    return assertBatchesHideNothing(typed);
  }
  const type = entryOfTask(deps.ports, submission)?.type;
  if (!items || !type || type.variables.every(({ kind }) => kind === "string")) return;
  for (let position = 1; position < Math.min(items.count, limits.itemsCheckedMax); position += 1) {
    const environment = { ...submission.environment, ...items.at(position).variables };
    const problem = checkSubmission(type, environment).find(
      ({ code }) => code !== "VARIABLE_MISSING",
    );
    if (problem === undefined) continue;
    throw environmentError([{ ...problem, message: `item ${position + 1}: ${problem.message}` }]);
  }
}

async function arrayFields(
  deps: LinkedSpecDeps,
  { items: _request, ...bounds }: ArrayRequest,
  { stored, total, file }: Source,
  spec: TaskSpec,
): Promise<Pick<TaskSpec, "array" | "files">> {
  const files = file ? [...spec.files, file] : spec.files;
  if (stored.kind !== "nodes")
    return { files, array: { ...bounds, items: stored, ...sizeOf(total, bounds.batch) } };
  const { members } = deps;
  const needs = needsOf(spec);
  // A member waits for room. Without one, the array would succeed although it has left a node out.
  const short = members.all().filter((seen) => lacksOnlyRoom(seen, needs));
  const eligible = [...members.eligible(needs), ...short.map(({ member }) => member.id)];
  const account = runsAs(spec);
  const nodes = account === undefined ? eligible : await nodesWithAccount(deps, eligible, account);
  const names = [...new Set(nodes.map(members.nameOf))].toSorted();
  if (names.length === 0) {
    const why =
      eligible.length > 0
        ? `none has a listed account ${account}`
        : whyWaiting(needs, clusterTypeFault(deps, needs), workerGroups(deps, needs));
    throw invalidArray(
      `no node can run ${spec.type}${why && `: ${why}`}; see \`blanket ls nodes\`.`,
    );
  }
  return { files, array: { ...bounds, items: { kind: "nodes", names }, total: names.length } };
}
