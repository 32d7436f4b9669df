import { createReadStream } from "node:fs";

import type { Client } from "../../client/client.ts";
import type { ListOutcome } from "../../client/submit-list.ts";
import type { NewTask } from "../../client/submit.ts";
import { createLineSplitter } from "../../contract/keeper/line-splitter.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { submittedSentence } from "../present/sentence.ts";
import { reportFailure } from "../terminal/report-failure.ts";
import { outliveReaders, print, say } from "../terminal/terminal.ts";
import { asJson } from "./submit.ts";

export interface LinesOptions {
  /** A file, or `-` for stdin. */
  readonly from: string;
  /** Values for the fields that a line omits. */
  readonly defaults: Partial<NewTask>;
  readonly quiet: boolean;
  readonly json: boolean;
}

/** `place` is the 1-based position among the non-blank lines. */
interface Line {
  readonly place: number;
  readonly task: NewTask;
  readonly bytes: number;
}

/**
 * Submits one task per JSON line, in batches as the input arrives. A rejected task is reported and
 * does not stop the others. The first failure sets the exit code.
 */
export async function submitLines(client: Client, options: LinesOptions): Promise<void> {
  outliveReaders();
  let place = 0;
  let waiting: Line[] = [];
  const split = createLineSplitter(
    (text) => {
      if (text.trim() === "") return;
      place += 1;
      const task = readLine(text, place, options.defaults);
      if (task !== undefined) waiting.push(task);
    },
    () => {
      throw new BlanketError(
        "COMMAND_INVALID",
        `task ${place + 1} of the list is larger than ${limits.bodyBytesMax / 1_024} KiB; upload large content as a file.`,
      );
    },
    limits.bodyBytesMax,
  );
  const submitWaiting = async (): Promise<void> => {
    const lists = listsOf(waiting);
    waiting = [];
    for (const list of lists) await submitList(client, list, options);
  };
  for await (const chunk of openText(options.from)) {
    split(chunk);
    await submitWaiting();
  }
  // The last line may lack a newline.
  split("\n");
  await submitWaiting();
}

/** @throws COMMAND_INVALID if the file cannot be read */
async function* openText(from: string): AsyncGenerator<string> {
  const source =
    from === "-" ? process.stdin : createReadStream(from, { highWaterMark: 256 * 1_024 });
  source.setEncoding("utf8");
  try {
    for await (const chunk of source) yield chunk as string;
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : "unknown error";
    const sentence = `cannot read the --from file (${why}); pass a readable file, or - for stdin.`;
    throw new BlanketError("COMMAND_INVALID", sentence, {}, cause);
  }
}

/** Reports the error and returns undefined if the line is not a JSON object. */
function readLine(text: string, place: number, defaults: Partial<NewTask>): Line | undefined {
  const given = parseJson(text);
  if (!isObject(given)) {
    const sentence =
      'the line is not a JSON object; expected one object per line, such as {"type": "bash_task"}.';
    fail(place, new BlanketError("COMMAND_INVALID", sentence));
    return undefined;
  }
  const own = given["environment"] ?? {};
  // A non-object is passed on for the node to reject.
  const environment = isObject(own) ? { ...defaults.environment, ...own } : own;
  const task = { ...defaults, ...given, environment } as NewTask;
  return { place, task, bytes: Buffer.byteLength(JSON.stringify(task)) + 1 };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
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
): Promise<void> {
  const outcomes = await sendList(client, lines);
  let text = "";
  for (const [index, outcome] of outcomes.entries()) {
    if (outcome.kind === "refused") {
      fail(lines[index]?.place ?? 0, outcome.error);
      continue;
    }
    const { task, created, warnings } = outcome;
    if (json) text += asJson({ ...task, warnings });
    else text += `${quiet ? task.id : submittedSentence(task, created, Date.now())}\n`;
  }
  await print(text);
}

async function sendList(client: Client, lines: readonly Line[]): Promise<readonly ListOutcome[]> {
  try {
    return await client.submitAll(lines.map(({ task }) => task));
  } catch (error) {
    const place = lines[0]?.place ?? 0;
    if (place > 1) say(`blanket: no response for task ${place} of the list or any later task`);
    throw error;
  }
}

function fail(place: number, { code, message, details }: BlanketError): void {
  const sentence = `task ${place} of the list: ${message}`;
  const exit = reportFailure(new BlanketError(code, sentence, details));
  process.exitCode ??= exit;
}
