import { describeQuestions } from "../../core/group/approval.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { valueIn } from "../../core/named/named.ts";
import {
  alarmMessage,
  attemptDurationMs,
  failedMember,
  type Message,
  missedMessage,
  summaryMessage,
  taskMessage,
  withLog,
  publicMessage,
} from "../../core/notify/message.ts";
import { type Notice, summaryId } from "../../core/notify/notices.ts";
import type { SeriesFacts } from "../../core/notify/series.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { errorMessage } from "../base/session.ts";
import type { Copies } from "../copies/copies.ts";
import { type CausesDeps, causesOf, firstLogEnd, isFailedGroup } from "./causes.ts";

export interface ComposeDeps extends CausesDeps {
  readonly copies: Copies;
}

/** A message that has not been delivered. */
export interface Owed {
  readonly id: string;
  readonly record: TaskRecord;
  readonly notice: Notice;
  /** Set once the sender has judged whether it is worth sending. */
  readonly verdict?: SeriesFacts | undefined;
}

/** One message in full, or a summary of several. */
export async function compose(deps: ComposeDeps, batch: readonly Owed[]): Promise<Message> {
  const { hash, clock } = deps.ports;
  const [only] = batch;
  if (only !== undefined && batch.length === 1) {
    const message = messageOf(deps, only);
    if (isPersonal(only.record)) return message;
    if (isFailedGroup(only.record, only.notice)) return withCauses(deps, message, only.record);
    return typeof message.node === "string"
      ? withLog(message, await logEnd(deps, only.record), logCharactersMax(only.record))
      : message;
  }
  return summaryMessage(
    summaryId(
      hash,
      batch.map(({ id }) => id),
    ),
    clock.now(),
    batch.map(({ notice }) => notice.event),
    batch.slice(0, limits.summaryListedMax).map((owed) => messageOf(deps, owed)),
  );
}

function isPersonal(record: TaskRecord): boolean {
  return (valueIn(record, "schedule") ?? record.decided.spec).account !== undefined;
}

function messageOf(deps: ComposeDeps, owed: Owed): Message {
  const message = fullMessage(deps, owed);
  if (!isPersonal(owed.record)) return message;
  const { channel, event } = owed.notice;
  // A name is free text, and the channel's task may put it into a command that `task_user` runs.
  const startsTask = deps.options.channels?.[channel]?.kind === "task";
  return publicMessage(startsTask && message.name ? { ...message, name: null } : message, event);
}

function fullMessage(
  { ports, presenter }: ComposeDeps,
  { id, record, notice, verdict }: Owed,
): Message {
  const { missed } = notice;
  const { spec } = record.decided;
  if (missed !== undefined) return missedMessage(id, notice, spec.named?.name ?? "", missed);
  if (spec.named !== undefined) return alarmMessage(id, notice, spec.named.name);
  const task = presenter.show(record);
  const answer = `Run \`blanket approve ${record.id.slice(0, shortIdDigits)}\`, or \`reject\`.`;
  const reason = notice.event === "approval" ? `${describeQuestions(spec)} ${answer}` : task.reason;
  return taskMessage(
    id,
    notice,
    { ...task, reason },
    attemptDurationMs(record, ports.clock.now()),
    verdict?.failures,
  );
}

/** The message is sent even if its causes cannot be read, and then says so. */
async function withCauses(deps: ComposeDeps, message: Message, group: TaskRecord) {
  try {
    const { first, more } = await causesOf(deps, group);
    const max = logCharactersMax(group);
    const log = await firstLogEnd(deps, first, 4 * max).catch(missingLog);
    return withLog({ ...message, failed: first.map(failedMember), moreFailed: more }, log, max);
  } catch (error) {
    return withLog(message, `[the failures are not available: ${errorMessage(error)}]`);
  }
}

function missingLog(error: unknown): string {
  return `[the log is not available: ${errorMessage(error)}]`;
}

function logCharactersMax({ decided }: TaskRecord): number {
  const isWhole = decided.spec.notify?.on.includes("output") === true;
  return isWhole ? limits.messageOutputCharactersMax : limits.messageLogCharactersMax;
}

/** A missing log must not delay the message. */
export function logEnd({ copies }: ComposeDeps, record: TaskRecord): Promise<string> {
  // No character has more bytes than this, so a log that was cut here is also marked as cut.
  return copies.logEnd(record, 4 * logCharactersMax(record)).catch(missingLog);
}
