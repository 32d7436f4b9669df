import type { Client } from "../../client/client.ts";
import type { ListOutcome } from "../../client/submit-list.ts";
import type { NewTask } from "../../client/submit.ts";
import { isTable } from "../../contract/schema/relax.ts";
import type { JsonPiece } from "../../contract/text/split-json.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { submittedSentence } from "../present/sentence.ts";
import { reportFailure } from "../terminal/report-failure.ts";
import { outliveReaders, print, say } from "../terminal/terminal.ts";
import { placeIn, readTaskList, tooLarge } from "./read-task-list.ts";
import { asJson } from "./submit.ts";

export interface LinesOptions {
  /** A file, or `-` for stdin. */
  readonly from: string;
  /** Values for the fields that a line omits. */
  readonly defaults: Partial<NewTask>;
  readonly quiet: boolean;
  readonly json: boolean;
}

interface Line {
  /** Such as `tasks.jsonl:4`. */
  readonly place: string;
  readonly task: NewTask;
  readonly bytes: number;
}

/**
 * Submits one task per JSON object, in batches as the input arrives. A rejected task is reported
 * and does not stop the others. The first failure sets the exit code.
 */
export async function submitLines(client: Client, options: LinesOptions): Promise<void> {
  outliveReaders();
  let isFirst = true;
  let count = 0;
  for await (const pieces of readTaskList(options.from)) {
    count += pieces.length;
    for (const list of listsOf(pieces.flatMap((piece) => readLine(piece, options) ?? []))) {
      await submitList(client, list, options, isFirst);
      isFirst = false;
    }
  }
  if (count === 0) say("blanket: warning: the --from input contains no tasks");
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
  const bytes = Buffer.byteLength(JSON.stringify(task)) + 1;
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

/** Splits lines into batches that fit the node's count and body size limits. */
function listsOf(lines: readonly Line[]): readonly (readonly Line[])[] {
  const lists: Line[][] = [];
  let left = 0;
  for (const line of lines) {
    const last = lists.at(-1);
    left -= line.bytes;
    if (last !== undefined && last.length < limits.submissionsMax && left >= 0) last.push(line);
    else {
      lists.push([line]);
      left = limits.bodyBytesMax - 2 - line.bytes;
    }
  }
  return lists;
}

async function submitList(
  client: Client,
  lines: readonly Line[],
  { quiet, json }: LinesOptions,
  isFirst: boolean,
): Promise<void> {
  const outcomes = await sendList(client, lines, isFirst);
  let text = "";
  for (const [index, outcome] of outcomes.entries()) {
    if (outcome.kind === "refused") {
      fail(lines[index]?.place ?? "", outcome.error);
      continue;
    }
    const { task, created, warnings } = outcome;
    if (json) text += asJson({ ...task, warnings });
    else text += `${quiet ? task.id : submittedSentence(task, created, Date.now())}\n`;
  }
  await print(text);
}

async function sendList(
  client: Client,
  lines: readonly Line[],
  isFirst: boolean,
): Promise<readonly ListOutcome[]> {
  try {
    return await client.submitAll(lines.map(({ task }) => task));
  } catch (error) {
    if (!isFirst) say(`blanket: no response for the task at ${lines[0]?.place} or any later task`);
    throw error;
  }
}

function fail(place: string, { code, message, details }: BlanketError): void {
  const sentence = `${place}: ${message}`;
  const exit = reportFailure(new BlanketError(code, sentence, details));
  process.exitCode ??= exit;
}
