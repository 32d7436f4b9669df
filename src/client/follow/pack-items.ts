import { setTimeout as sleep } from "node:timers/promises";

import { BlanketError } from "../../core/errors.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { holeText } from "../../core/log/hole.ts";
import { itemView, type PackItem } from "../../core/pack/item-view.ts";
import type { Briefly } from "../../core/task/brief.ts";
import type { LogStream } from "../../core/task/results.ts";
import { hasFailed } from "../../core/task/state.ts";
import { hasCode } from "../failures.ts";
import type { LogOptions, OutputItem } from "../log.ts";
import { policies, withRetries } from "../retry.ts";
import {
  isAboutMember,
  type Leaf,
  type MemberSource,
  type OutputSource,
  type Piece,
  untilEnded,
} from "./members.ts";
import { patiently } from "./requests.ts";

/** The items of a pack in order, each as if it were a task, with the id of the pack that ran it. */
async function listItems(client: MemberSource, leaf: Leaf, logs: boolean): Promise<Leaf[]> {
  const { task, path } = leaf;
  const items = await client.items(task.id, { logs });
  const isStale = task.startedAt === null && items.some(({ attempt }) => attempt > 0);
  const packs = new Map(isStale ? [] : [[task.id, task]]);
  const leaves: Leaf[] = [];
  for (const item of items.filter(isLaunched)) {
    const { index, log } = item;
    const pack = packs.get(item.task) ?? (await client.task(item.task));
    packs.set(pack.id, pack);
    const own = { task: itemView(pack, item), path: [...path.slice(0, -1), String(index)], item };
    leaves.push({ ...leaf, ...own, ...(log && { output: async () => log }) });
  }
  return leaves;
}

/** Without packs, an array launches no member for an item that it skips. */
function isLaunched({ state }: PackItem): boolean {
  return state !== "SKIPPED";
}

/** Undefined if the node is syncing, or cannot read the array's file of items. */
export function listedItems(
  client: MemberSource,
  leaf: Leaf,
  logs = false,
): Promise<readonly Leaf[] | undefined> {
  return listItems(client, leaf, logs).catch((error: unknown) => {
    if (!hasCode(error, "NODE_SYNCING") && !isAboutMember(error)) throw error;
    return undefined;
  });
}

/**
 * Waits for a node that is syncing. If it cannot read the array's file of items, the pack stands
 * for its items, and its `output` rejects. With `isForOutputs`, the logs are not needed.
 * @throws NODE_SYNCING
 */
export async function itemsOf(
  client: MemberSource,
  leaf: Leaf,
  isForOutputs = false,
): Promise<readonly Leaf[]> {
  try {
    return await withRetries(policies.syncing, () => listItems(client, leaf, !isForOutputs));
  } catch (error) {
    if (!isAboutMember(error)) throw error;
    return [{ ...leaf, output: () => Promise.reject(unlisted(leaf.task.id, error)) }];
  }
}

function unlisted(id: string, cause: BlanketError): BlanketError {
  const pack = id.slice(0, shortIdDigits);
  const message = `cannot list the items of the pack ${pack}: ${cause.message} To read the pack as a whole, run \`blanket logs ${pack}\` or \`blanket get ${pack}\`.`;
  return new BlanketError(cause.code, message, cause.details, cause);
}

const itemsPollMs = 1_000;
/** A list repeats the logs of earlier items, so a few new logs are cheaper to read singly. */
const singleLogsMax = 8;

/** Yields the items of a pack in order, as they end. */
export async function* followItems(
  client: OutputSource,
  leaf: Leaf,
  signal: AbortSignal,
): AsyncGenerator<Leaf> {
  const seen = new Set<number | null>();
  const isNew = ({ task }: Leaf) => task.pack !== undefined || !seen.has(task.index);
  async function newlyEnded(logs: boolean): Promise<readonly Leaf[]> {
    const all = (await patiently(() => listedItems(client, leaf, logs), signal)) ?? [];
    const open = all.findIndex(({ task }) => task.state !== "SUCCESS" && !hasFailed(task.state));
    const ended = (open === -1 ? all : all.slice(0, open)).filter(isNew);
    return logs || ended.length <= singleLogsMax ? ended : newlyEnded(true);
  }
  const left = new AbortController();
  const waiting = AbortSignal.any([signal, left.signal]);
  const end = untilEnded(client, leaf.task.id, waiting);
  try {
    for (;;) {
      const task = await Promise.race([end, sleep(itemsPollMs, undefined, { signal: waiting })]);
      if (task) return yield* (await itemsOf(client, { ...leaf, task })).filter(isNew);
      for (const item of await newlyEnded(false)) {
        seen.add(item.task.index);
        yield item;
      }
    }
  } finally {
    left.abort();
  }
}

/** The output of a member or an item. */
export async function* outputOf(
  client: OutputSource,
  { task, item, output }: Leaf<Briefly>,
  options: LogOptions & { readonly follow: boolean },
): AsyncGenerator<OutputItem> {
  if (output) yield* selectOutput(await output(), options);
  else yield* client.readOutput(task.id, { ...options, item: item?.index });
}

/** Applies the options with which a node would read a task's log. */
export function selectOutput(
  pieces: readonly Piece[],
  { stream, tail }: Pick<LogOptions, "stream" | "tail">,
): readonly Piece[] {
  const chosen = pieces.filter((piece) => stream === "both" || piece.stream === stream);
  if (tail === undefined) return chosen;
  return tail === 0 ? [] : inLines(chosen).slice(-tail);
}

/** One piece for each line, with its terminator. */
export function inLines(pieces: readonly Piece[]): readonly Piece[] {
  const lines: Piece[] = [];
  const open: Record<LogStream, Uint8Array[]> = { stdout: [], stderr: [] };
  function close(stream: LogStream): void {
    const bytes = Buffer.concat(open[stream].splice(0));
    if (bytes.length > 0) lines.push({ kind: "bytes", stream, bytes });
  }
  for (const piece of pieces) {
    if (piece.kind === "cut") {
      close(piece.stream);
      lines.push(piece);
      continue;
    }
    for (let from = 0, to = 0; from < piece.bytes.length; from = to || Infinity) {
      to = piece.bytes.indexOf(0x0a, from) + 1;
      open[piece.stream].push(piece.bytes.subarray(from, to || undefined));
      if (to > 0) close(piece.stream);
    }
  }
  for (const stream of ["stdout", "stderr"] as const) close(stream);
  return lines;
}

/** The bytes of a piece, or the line that stands for those that were cut. */
export function bytesOf(piece: Piece): Uint8Array {
  if (piece.kind === "bytes") return piece.bytes;
  return Buffer.from(`${holeText({ ...piece, from: 0, to: piece.sizeBytes })}\n`);
}
