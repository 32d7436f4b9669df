// What a message may say about a task or a schedule: its program, and masked text.

import { BlanketError } from "../../core/errors.ts";
import type { Failure } from "../../core/group/failures.ts";
import { createMessageMask, type MessageMask } from "../../core/notify/message-mask.ts";
import { type FailedMember, failedMember } from "../../core/notify/message.ts";
import { typeFacts } from "../../core/notify/type-facts.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { nameWithoutArguments } from "../../core/schedule/imported-name.ts";
import { importedJob } from "../../core/schedule/imported.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { type Call, expandedCalls, mainProgram } from "../../core/task-type/command-words.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { runVariables } from "../../core/task-type/run-variables.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import { statedReason } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { errorMessage } from "../base/session.ts";
import { type UnsealDeps, unseal } from "../execution/caller-environment.ts";
import { type FetchTypeDeps, fetchTypeVersion } from "../execution/fetch-type.ts";
import { entryOfTask, tryReadingFile } from "../files/submitted-files.ts";
import { partsOf, placeAt } from "../items/read-pack.ts";
import { callNode } from "../membership/call-node.ts";
import { type CausesDeps, inTime, recordOf } from "./causes.ts";

export type SubjectDeps = CausesDeps & UnsealDeps & FetchTypeDeps;

export interface Subject {
  readonly program: string | undefined;
  readonly mask: MessageMask;
  /** A task's or a schedule's name as a message may have it. */
  name(name: string): string;
  /** Why the mask may miss something. The log must then stay out of the message. */
  readonly gap: string | undefined;
}

type Work = Pick<TaskSpec, "type" | "files" | "environment"> &
  Partial<Pick<TaskSpec, "typeVersion" | "inherited" | "member" | "step" | "cleanupOf">>;

interface Found {
  readonly entry: TypeEntry | undefined;
  readonly sealed?: Environment | undefined;
  /** The submitter's own. */
  readonly secrets?: readonly string[];
  readonly item?: Environment | undefined;
  readonly gap?: string | undefined;
}

/** `item` is the index of one item of a pack. */
export async function taskSubject(
  deps: SubjectDeps,
  record: TaskRecord,
  item?: number,
): Promise<Subject> {
  let gap: string | undefined;
  const tried = <T>(work: Promise<T>) =>
    inTime(deps, work).catch((error: unknown) => void (gap = errorMessage(error)));
  const { spec } = record.decided;
  const [entry, sealed, variables] = await Promise.all([
    tried(findType(deps, spec, record)),
    tried(sealedValues(deps, record)),
    tried(itemVariables(deps, record, item)),
  ]);
  return subjectOf(deps, spec, { entry, ...sealed, item: variables, gap });
}

/** For a message about ticks that did not run, which has no log. */
export async function scheduleSubject(deps: SubjectDeps, task: Work | undefined): Promise<Subject> {
  const entry = task && (await inTime(deps, findType(deps, task)).catch(() => undefined));
  return subjectOf(deps, task ?? { type: "", files: [], environment: {} }, { entry });
}

/** A reason that only repeats the state is recognised by its text, and quotes nothing. */
export function maskReason({ mask }: Subject, task: Pick<TaskView, "reason">): string | null {
  const stated = statedReason(task);
  return stated ? mask.text(stated) : task.reason;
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
    const member = failedMember({ ...failure, reason, item: item && subject.mask.log(item) });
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
  throw new BlanketError("TYPE_NOT_FOUND", `no live node has the type ${name}`, { type: name });
}

async function sealedValues(deps: SubjectDeps, record: TaskRecord) {
  const secrets: string[] = [];
  let sealed: Environment = {};
  for (const upload of record.decided.spec.files.filter(({ isEnvironment }) => isEnvironment)) {
    const variables = await unseal(deps, record, upload);
    if (upload.secret === undefined) sealed = variables;
    else secrets.push(...Object.values(variables));
  }
  return { sealed, secrets };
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
  return {
    program: type.commands.length === 1 ? mainProgram(calls) : undefined,
    mask: createMessageMask({ calls: [...calls, input], variables, sealed, secrets }),
    name: (name) => nameWithoutArguments(name, calls, deps.ports.hash),
    gap,
  };
}
