import type { Client } from "../../client/client.ts";
import type { ListOutcome } from "../../client/submit-list.ts";
import type { NewTask } from "../../client/submit.ts";
import type { JsonPiece } from "../../contract/text/split-json.ts";
import { BlanketError } from "../../core/errors.ts";
import { isTaskId } from "../../core/ids.ts";
import { isTable } from "../../core/input/is-table.ts";
import { listItemOf, referencesOf } from "../../core/input/task-list.ts";
import { limits } from "../../core/limits.ts";
import { isVoterWarning } from "../../core/placement/voter-warning.ts";
import { asJson } from "../actions/submit.ts";
import { taskCount } from "../actions/task-ids.ts";
import { submittedSentence } from "../present/sentence.ts";
import { reportFailure } from "../terminal/report-failure.ts";
import { print, say } from "../terminal/terminal.ts";
import {
  batchesOf,
  bytesOf,
  linkLines,
  type Line,
  type LinkedLines,
  type SentLine,
} from "./linked-lines.ts";
import { fileHas, placeIn, readTaskList, tooLarge } from "./read-task-list.ts";

export interface LinesOptions {
  /** A file, or `-` for stdin. */
  readonly from: string;
  /** Values for the fields that a line omits. */
  readonly defaults: Partial<NewTask>;
  readonly quiet: boolean;
  readonly json: boolean;
}

interface Reading {
  readonly client: Client;
  readonly options: LinesOptions;
  /** The lines with a name or key that have been sent, up to just over `linkedLinesMax`. */
  readonly sent: SentLine[];
  /** Set once lines may refer to each other. They then wait here for the end of the input. */
  held: Line[] | undefined;
  hasUnreadable: boolean;
  isFirst: boolean;
}

/**
 * Submits one task per JSON object, in batches as the input arrives. A rejected task is reported
 * and does not stop the others. The first failure sets the exit code. Lines that refer to each
 * other are checked as a whole first.
 */
export async function submitLines(client: Client, options: LinesOptions): Promise<void> {
  const held = (await fileHas(options.from, hasLinks)) ? [] : undefined;
  const reading: Reading = { client, options, sent: [], held, hasUnreadable: false, isFirst: true };
  const linked = await readAndLink(reading).catch((error: unknown) => {
    const first = reading.held?.[0]?.place;
    if (first !== undefined) {
      say(`blanket: nothing ${reading.isFirst ? "" : `from ${first} on `}was submitted`);
    }
    throw error;
  });
  if (linked !== undefined) await submitLinked(reading, linked);
}

async function readAndLink(reading: Reading): Promise<LinkedLines | undefined> {
  const { client, options, sent } = reading;
  let count = 0;
  for await (const pieces of readTaskList(options.from)) {
    count += pieces.length;
    const lines = pieces.flatMap((piece) => readLine(piece, options) ?? []);
    reading.hasUnreadable ||= lines.length < pieces.length;
    reading.held ??= pieces.some(hasLinks) ? [] : undefined;
    if (reading.held === undefined) {
      for (const batch of batchesOf(lines)) await submitBatch(reading, batch);
    } else {
      for (const line of lines) reading.held.push(line);
      assertFewEnough(reading.held.length + sent.length);
    }
  }
  if (count === 0) say("blanket: warning: the --from input contains no tasks");
  if (reading.held === undefined) return undefined;
  if (!reading.hasUnreadable) return linkLines(client, sent, reading.held);
  // A reference to an unreadable line would find an older task with the same name instead.
  const sentence = "the tasks depend on each other, so every line must be readable; fix them all.";
  throw new BlanketError("COMMAND_INVALID", sentence);
}

/** Whether a line has a dependency that could be another line. A full id cannot. */
function hasLinks(piece: JsonPiece): boolean {
  const given = piece.text.includes('"after') ? parseObject(piece) : "";
  return typeof given !== "string" && referencesOf(given).some((one) => !isTaskId(one));
}

function assertFewEnough(count: number): void {
  if (count <= limits.linkedLinesMax) return;
  throw new BlanketError(
    "COMMAND_INVALID",
    `at most ${limits.linkedLinesMax} tasks can be submitted together if they refer to each other; split the input, or use an array.`,
  );
}

/** Reports the error and returns undefined if the text is not a JSON object. */
function readLine(piece: JsonPiece, { from, defaults }: LinesOptions): Line | undefined {
  const place = placeIn(from, piece.line, piece.item);
  const given = parseObject(piece);
  if (typeof given === "string") return reject(place, given);
  const own = given["environment"] ?? {};
  // A non-object is passed on for the node to reject.
  const environment = isTable(own) ? { ...defaults.environment, ...own } : own;
  const task = { ...defaults, ...given, environment } as NewTask;
  const bytes = bytesOf(task);
  if (bytes < limits.bodyBytesMax) return { place, task, bytes };
  return reject(place, tooLarge);
}

function reject(place: string, sentence: string): undefined {
  fail(place, new BlanketError("COMMAND_INVALID", sentence));
  return undefined;
}

/** Returns the error message if the text is not a JSON object. */
function parseObject({ text, line }: JsonPiece): Readonly<Record<string, unknown>> | string {
  let why = "";
  try {
    const value: unknown = JSON.parse(text, rejectInfinity);
    if (isTable(value)) return value;
  } catch (error) {
    // The parser counts from the start of the piece.
    const message = (error instanceof Error ? error.message : "parse error").replace(
      /(?: in JSON)? at position \d+ \(line (\d+) column \d+\)/,
      (_all, within: string) => ` on line ${line + Number(within) - 1}`,
    );
    if (text.startsWith("{")) why = ` (${message.replaceAll(/\s+/g, " ")})`;
  }
  return `not a JSON object${why}; write each task as one, such as {"type": "bash_task"}.`;
}

/** `1e999` would be sent to the node as null. */
function rejectInfinity(_key: string, value: unknown): unknown {
  if (value === Infinity || value === -Infinity) throw new RangeError("a number is too large");
  return value;
}

async function submitBatch(reading: Reading, lines: readonly Line[]): Promise<void> {
  const { client, options, sent, isFirst } = reading;
  const outcomes = await client.submitAll(lines.map(({ task }) => task)).catch((error: unknown) => {
    if (!isFirst) say(`blanket: no response for the task at ${lines[0]?.place} or any later task`);
    throw error;
  });
  reading.isFirst = false;
  for (const [index, { place, task }] of lines.entries()) {
    if ((task.name ?? task.key) === undefined || sent.length > limits.linkedLinesMax) continue;
    const outcome = outcomes[index];
    const id = outcome?.kind === "submitted" ? outcome.task.id : undefined;
    sent.push({ ...listItemOf(place, task), references: [], id });
  }
  await report(lines, outcomes, options);
}

/** Sends the lines in dependency order, and reports them in the order of the input. */
async function submitLinked({ held = [], options }: Reading, linked: LinkedLines): Promise<void> {
  const outcomes = new Map<Line, ListOutcome | undefined>();
  try {
    for (const batch of linked.batches) {
      const answers = await linked.send(batch);
      for (const [index, line] of batch.entries()) outcomes.set(line, answers[index]);
    }
  } finally {
    await report(
      held,
      held.map((line) => outcomes.get(line)),
      options,
    );
    const left = held.filter((line) => !outcomes.has(line));
    if (outcomes.size > 0 && left.length > 0) {
      say(`blanket: no response for ${taskCount(left.length)}, starting at ${left[0]?.place}`);
    }
  }
}

async function report(
  lines: readonly Line[],
  outcomes: readonly (ListOutcome | undefined)[],
  { quiet, json }: LinesOptions,
): Promise<void> {
  let text = "";
  for (const [index, outcome] of outcomes.entries()) {
    if (outcome?.kind === "refused") fail(lines[index]?.place ?? "", outcome.error);
    if (outcome?.kind !== "submitted") continue;
    const { task, created, warnings } = outcome;
    if (json) text += asJson({ ...task, warnings });
    else text += `${quiet ? task.id : submittedSentence(task, created, Date.now())}\n`;
  }
  await print(text);
  sayFewVoters(outcomes);
}

/** One line for a whole batch, because its tasks usually share the cause. */
function sayFewVoters(outcomes: readonly (ListOutcome | undefined)[]): void {
  const [first, ...more] = outcomes.flatMap((outcome) =>
    outcome?.kind === "submitted" ? outcome.warnings.filter(isVoterWarning) : [],
  );
  if (first === undefined) return;
  const others = more.length > 0 ? `; the same applies to ${more.length} more` : "";
  say(`blanket: warning: ${first}${others}`);
}

function fail(place: string, { code, message, details }: BlanketError): void {
  const sentence = `${place}: ${message}`;
  const exit = reportFailure(new BlanketError(code, sentence, details));
  process.exitCode ??= exit;
}
