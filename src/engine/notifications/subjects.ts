// What a message may say about a task or a schedule: its program, and masked text.

import { BlanketError } from "../../core/errors.ts";
import type { Failure } from "../../core/group/failures.ts";
import { createMessageMask, type MessageMask } from "../../core/notify/message-mask.ts";
import { type FailedMember, failedMember } from "../../core/notify/message.ts";
import { typeFacts } from "../../core/notify/type-facts.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { nameInMessage } from "../../core/schedule/imported-name.ts";
import { importedJob } from "../../core/schedule/imported.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { type Call, expandedCalls, mainProgram } from "../../core/task-type/command-words.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { runVariables } from "../../core/task-type/run-variables.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import { statedReason } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { errorMessage } from "../base/session.ts";
import { type UnsealDeps, unsealAll } from "../execution/caller-environment.ts";
import { type FetchTypeDeps, fetchTypeVersion } from "../execution/fetch-type.ts";
import { entryOfTask, tryReadingFile } from "../files/submitted-files.ts";
import { partsOf, placeAt } from "../items/read-pack.ts";
import { callNode } from "../membership/call-node.ts";
import { type CausesDeps, inTime, recordOf } from "./causes.ts";

export type SubjectDeps = CausesDeps & UnsealDeps & FetchTypeDeps;

export interface Subject {
  readonly program: string | undefined;
  readonly mask: MessageMask;
  /** The name of a task, a schedule or a type as a message may have it. */
  name(name: string): string;
  /** Replaces a reason that cannot be masked. It quotes only the type's name. */
  readonly refusal?: string;
}

type Work = Pick<TaskSpec, "type" | "files" | "environment"> &
  Partial<Pick<TaskSpec, "typeVersion" | "inherited" | "member" | "step" | "cleanupOf">>;

interface Found {
  readonly entry: TypeEntry | undefined;
  readonly sealed?: Environment | undefined;
  /** The submitter's own. */
  readonly secrets?: readonly string[];
  readonly item?: Environment | undefined;
  readonly schedule: string | undefined;
  /** Why the mask may miss something. */
  readonly gap?: string | undefined;
}

/** `item` is the index of one item of a pack. */
export async function taskSubject(
  deps: SubjectDeps,
  record: TaskRecord,
  item?: number,
): Promise<Subject> {
  const { tried, gap, isTypeMissing } = createLookups(deps);
  const { spec, value } = record.decided;
  const uploads = spec.files.filter(({ isEnvironment }) => isEnvironment);
  const [entry, opened = [], variables] = await Promise.all([
    tried(findType(deps, spec, record)),
    tried(unsealAll(deps, record, uploads)),
    tried(itemVariables(deps, record, item)),
  ]);
  const sealed = opened.find(({ upload }) => upload.secret === undefined)?.variables;
  const secrets = opened
    .filter(({ upload }) => upload.secret !== undefined)
    .flatMap((secret) => Object.values(secret.variables));
  const schedule = spec.schedule?.name;
  const found = { entry, sealed, secrets, item: variables, schedule, gap: gap() };
  const subject = subjectOf(deps, spec, found);
  const isRefusedTick = schedule !== undefined && value.n === 0 && isStartFailure(deps, record);
  if (!isRefusedTick || !isTypeMissing()) return subject;
  return { ...subject, refusal: `could not start: ${noLiveNodeHas(subject.name(spec.type))}` };
}

function isStartFailure({ presenter }: SubjectDeps, record: TaskRecord): boolean {
  return presenter.show(record).cause === "start-failed";
}

function noLiveNodeHas(type: string): string {
  return `no live node has the type ${type}`;
}

/** For a message about ticks that did not run. `task` is undefined if the schedule was removed. */
export async function scheduleSubject(
  deps: SubjectDeps,
  schedule: string,
  task: Work | undefined,
): Promise<Subject> {
  if (task === undefined) {
    const removed = { entry: undefined, schedule, gap: "the schedule was removed" };
    return subjectOf(deps, { type: "", files: [], environment: {} }, removed);
  }
  const { tried, gap } = createLookups(deps);
  const entry = await tried(findType(deps, task));
  return subjectOf(deps, task, { entry, schedule, gap: gap() });
}

/** A lookup that fails must not hold up the message, so it only leaves a gap in the mask. */
function createLookups(deps: SubjectDeps) {
  let gap: string | undefined;
  let isTypeMissing = false;
  function note(error: unknown): undefined {
    gap = errorMessage(error);
    isTypeMissing ||= error instanceof BlanketError && error.code === "TYPE_NOT_FOUND";
  }
  return {
    tried: <T>(work: Promise<T>) => inTime(deps, work).catch(note),
    gap: () => gap,
    isTypeMissing: () => isTypeMissing,
  };
}

/** A reason that only repeats the state is recognised by its text, and quotes nothing. */
export function maskReason(subject: Subject, task: Pick<TaskView, "reason">): string | null {
  const stated = statedReason(task);
  return stated ? (subject.refusal ?? subject.mask.text(stated)) : task.reason;
}

/** Each failure of a group has its own command and variables. */
export async function maskFailures(
  deps: SubjectDeps,
  failures: readonly Failure[],
  own: Subject,
): Promise<{ failed: readonly FailedMember[]; subjects: readonly Subject[] }> {
  const masked = failures.map(async (failure) => {
    const { task, isItem, item } = failure;
    const index = isItem ? (task?.index ?? undefined) : undefined;
    const subject = task ? await taskSubject(deps, await recordOf(deps, task.id), index) : own;
    const reason = maskReason(subject, failure);
    const member = failedMember({ ...failure, reason, item: item && subject.mask.text(item) });
    return { subject, member };
  });
  const all = await Promise.all(masked);
  return { failed: all.map(({ member }) => member), subjects: all.map(({ subject }) => subject) };
}

/** The sender need not have the type. @throws TYPE_NOT_FOUND, NODE_AWAY */
async function findType(deps: SubjectDeps, task: Work, record?: TaskRecord): Promise<TypeEntry> {
  const { ports, members } = deps;
  const { type: name } = task;
  await tryReadingFile(deps, task);
  if (record && task.typeVersion && !entryOfTask(ports, task)) await fetchTypeVersion(deps, record);
  const own = entryOfTask(ports, task) ?? ports.types.lookup(name);
  if (own?.type !== undefined) return own;
  const peer = members.others().find((id) => members.find(id)?.member.types[name] !== undefined);
  const answer = peer && (await callNode(deps, peer, { kind: "type", name }, "type"));
  if (answer?.entry?.document) return answer.entry;
  throw new BlanketError("TYPE_NOT_FOUND", noLiveNodeHas(name), { type: name });
}

async function itemVariables(deps: SubjectDeps, pack: TaskRecord, index: number | undefined) {
  if (index === undefined) return undefined;
  const parts = await partsOf(deps, pack);
  const places = parts.flatMap((part) => part.offsets.map((offset) => placeAt(part, offset)));
  const item = places.find((place) => place.index === index)?.item;
  return item && { BLANKET_ITEM: item.text, ...item.variables };
}

function subjectOf(deps: SubjectDeps, task: Work, found: Found): Subject {
  const { entry, sealed = {}, item, gap } = found;
  const type = typeFacts(entry, task);
  const given = { ...type.defaults, ...runVariables(undefined, task).given, ...item };
  const job = importedJob(given["DEFAULT_COMMAND"]);
  const variables = { ...given, ...(job && { DEFAULT_COMMAND: job.command }) };
  const calls = type.commands.flatMap((command) => expandedCalls(command, variables, type.isShell));
  const input: Call = { program: undefined, launchers: [], words: [job?.input ?? ""] };
  const shared = type.secrets.flatMap((name) => deps.secrets.valueOf(name) ?? []);
  const secrets = [...shared, ...(found.secrets ?? [])];
  const mask = createMessageMask({ calls: [...calls, input], variables, sealed, secrets });
  const name = (stored: string) => nameInMessage(stored, calls, deps.ports.hash);
  // A job has its schedule's name in a variable, and an adopted job's type has that name too.
  const renamed = (text: string) =>
    [found.schedule ?? task.type, task.type].reduce(
      (rest, stored) => rest.replaceAll(stored, name(stored)),
      text,
    );
  const leftOut =
    gap === undefined ? undefined : renamed(`[left out, because it cannot be masked: ${gap}]`);
  return {
    program: type.commands.length === 1 ? mainProgram(calls) : undefined,
    mask: {
      text: (text) => leftOut ?? mask.text(renamed(text)),
      log: (log) => leftOut ?? mask.log(renamed(log)),
    },
    name,
  };
}
