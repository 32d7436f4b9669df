import { sameData } from "../../core/compare.ts";
import { describeQuestions } from "../../core/group/approval.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { valueIn } from "../../core/named/named.ts";
import {
  alarmMessage,
  attemptDurationMs,
  type Message,
  missedMessage,
  oneLine,
  summaryMessage,
  taskMessage,
  withLog,
  publicMessage,
} from "../../core/notify/message.ts";
import { type Notice, summaryId } from "../../core/notify/notices.ts";
import { accountIn, isOwnerRecipient } from "../../core/notify/recipients.ts";
import type { SeriesFacts } from "../../core/notify/series.ts";
import { scheduleOwner } from "../../core/older-data/schedule-creator.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { titleWithoutArguments } from "../../core/schedule/imported-name.ts";
import { importedCommand } from "../../core/schedule/imported.ts";
import { lostRunAdvice, whyHeldUp } from "../../core/schedule/overlap.ts";
import type { Schedule } from "../../core/schedule/schedule.ts";
import { errorMessage } from "../base/session.ts";
import type { Copies } from "../copies/copies.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { RunHistory } from "../schedules/run-history.ts";
import { causesOf, firstLogEnd, isFailedGroup } from "./causes.ts";
import {
  maskFailures,
  maskReason,
  scheduleSubject,
  type Subject,
  type SubjectDeps,
  taskSubject,
} from "./subjects.ts";

export interface ComposeDeps extends SubjectDeps {
  readonly copies: Copies;
  readonly named: NamedIndex;
  readonly runHistory: RunHistory;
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
    const subject = await subjectOf(deps, only);
    const message = messageOf(deps, only, subject);
    if (isRedacted(deps, only)) return message;
    if (isFailedGroup(only.record, only.notice))
      return withCauses(deps, message, only.record, subject);
    if (typeof message.node !== "string") return message;
    const log = subject.mask.log(await logEnd(deps, only.record));
    return withLog(message, log, logCharactersMax(only.record));
  }
  const listed = batch
    .slice(0, limits.summaryListedMax)
    .map(async (owed) => messageOf(deps, owed, await subjectOf(deps, owed)));
  const summary = summaryMessage(
    summaryId(
      hash,
      batch.map(({ id }) => id),
    ),
    clock.now(),
    batch.map(({ notice }) => notice.event),
    await Promise.all(listed),
  );
  const [first, ...others] = batch.map(({ record }) => ownerFields(deps, record));
  return others.every((other) => sameData(other, first)) ? { ...summary, ...first } : summary;
}

function ownerFields(
  { replica }: ComposeDeps,
  record: TaskRecord,
): Pick<Message, "owner" | "account"> {
  const { spec } = record.decided;
  const schedule = valueIn(record, "schedule");
  const owner = spec.named ? schedule && scheduleOwner(schedule) : replica.rows.ownerOf(record);
  const { account } = schedule ?? spec;
  return {
    ...(owner && { owner: oneLine(owner, limits.messageLineCharactersMax) }),
    ...(account && { account: oneLine(account, limits.messageLineCharactersMax) }),
  };
}

/** Whether the recipient may read only what is public. */
function isRedacted({ options }: ComposeDeps, { record, notice }: Owed): boolean {
  if (accountIn(record) !== undefined) return !isOwnerRecipient(notice.recipient);
  // A schedule that was just removed no longer says whose it was.
  const isRemoved = record.decided.spec.named !== undefined && !valueIn(record, "schedule");
  return isRemoved && options.hasAccounts === true;
}

function subjectOf(deps: ComposeDeps, { record }: Owed): Promise<Subject> {
  const { named } = record.decided.spec;
  if (named === undefined) return taskSubject(deps, record);
  return scheduleSubject(deps, named.name, valueIn(record, "schedule")?.definition.task);
}

function messageOf(deps: ComposeDeps, owed: Owed, subject: Subject): Message {
  return { ...readableMessage(deps, owed, subject), ...ownerFields(deps, owed.record) };
}

function readableMessage(deps: ComposeDeps, owed: Owed, subject: Subject): Message {
  const message = fullMessage(deps, owed, subject);
  if (!isRedacted(deps, owed)) return message;
  const { recipient, event } = owed.notice;
  // A name is free text, and the channel's task may put it into a command that `task_user` runs.
  const startsTask = deps.options.channels?.[recipient]?.kind === "task";
  return publicMessage(startsTask && message.name ? { ...message, name: null } : message, event);
}

function fullMessage(
  { ports, presenter, named, runHistory }: ComposeDeps,
  { id, record, notice, verdict }: Owed,
  subject: Subject,
): Message {
  const { missed, alarm } = notice;
  const { mask, program } = subject;
  const { spec } = record.decided;
  const name = (spec.named ?? spec.schedule)?.name ?? "";
  const schedule = named.get("schedule", name);
  // A person may have taken the name since this run, and their title is private.
  const isOwn = schedule !== undefined && schedule.account === accountIn(record);
  const scheduleTitle = isOwn ? titleOf(schedule.definition) : undefined;
  const shownName = subject.name(name);
  if (missed !== undefined) {
    const ticks = { ...missed, reason: mask.text(missed.reason) };
    return missedMessage(id, notice, shownName, ticks, scheduleTitle);
  }
  if (spec.named !== undefined) {
    const shown = alarm && { alarm: { ...alarm, reason: mask.text(alarm.reason) } };
    return alarmMessage(id, { ...notice, ...shown }, shownName, scheduleTitle);
  }
  const task = presenter.show(record);
  const answer = `Run \`blanket approve ${record.id.slice(0, shortIdDigits)}\`, or \`reject\`.`;
  const reason =
    notice.event === "approval"
      ? `${mask.text(describeQuestions(spec))} ${answer}`
      : maskReason(subject, task);
  const lost = runHistory.lost(name).find((run) => notice.event === "lost" && run.id === record.id);
  const advice = lost ? [`The schedule waits: ${whyHeldUp(lost)}.`, ...lostRunAdvice(lost)] : [];
  return taskMessage(
    id,
    notice,
    {
      ...task,
      name: task.name && subject.name(task.name),
      type: subject.name(task.type),
      schedule: task.schedule && shownName,
      reason,
    },
    attemptDurationMs(record, ports.clock.now()),
    { failures: verdict?.failures, scheduleTitle, program, advice },
  );
}

function titleOf({ title, task }: Schedule["definition"]): string | undefined {
  return title && importedCommand(task) !== undefined ? titleWithoutArguments(title) : title;
}

/** The message is sent even if its causes cannot be read, and then says so. */
async function withCauses(deps: ComposeDeps, message: Message, group: TaskRecord, own: Subject) {
  try {
    const { first, more } = await causesOf(deps, group);
    const { failed, subjects } = await maskFailures(deps, first, own);
    const max = logCharactersMax(group);
    const logged = subjects[first.findIndex(({ task }) => task?.node)] ?? own;
    const end = await readEnough((bytesMax) => firstLogEnd(deps, first, bytesMax), max);
    const log = logged.mask.log(end);
    return withLog({ ...message, failed, moreFailed: more }, log, max);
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
  return readEnough((bytesMax) => copies.logEnd(record, bytesMax), logCharactersMax(record));
}

async function readEnough(read: (bytesMax: number) => Promise<string>, charactersMax: number) {
  // No character has more bytes than this, so a log that was cut here is also marked as cut.
  const end = await read(4 * charactersMax).catch(missingLog);
  // The redraws of a progress bar shrink to one line, which leaves room for earlier ones.
  return /\r[^\r\n]/.test(end) ? read(limits.messageRedrawnBytesMax).catch(() => end) : end;
}
