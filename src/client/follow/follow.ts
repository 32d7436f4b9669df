import { setTimeout as sleep } from "node:timers/promises";

import type { BlanketError } from "../../core/errors.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { logIncomplete, type LogLoss, logLossText } from "../../core/log/loss.ts";
import type { LogStream } from "../../core/task/results.ts";
import { hasFailed, isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { invalidFlag, refuseFlags } from "../../present/invalid-flag.ts";
import type { Observer, Notice } from "../api/observer.ts";
import { hasCode } from "../failures.ts";
import { type LogOptions, lossesOf } from "../log.ts";
import {
  isAboutMember,
  leavesOf,
  placeOf,
  untilEnded,
  type Leaf,
  type MemberSource,
  type OutputSource,
  pollMs,
} from "./members.ts";
import { followItems, itemsOf, outputOf } from "./pack-items.ts";
import { patiently } from "./requests.ts";

export interface Selection {
  /** If set, follows until the group ends or the signal aborts. */
  readonly following?: AbortSignal | undefined;
  /** Only the members of this step of a workflow run. */
  readonly step?: string | undefined;
  /** Only the members that failed. */
  readonly failed?: boolean | undefined;
}

export interface FollowOptions
  extends
    Omit<Observer, "onProgress">,
    Omit<Selection, "following">,
    Partial<Pick<LogOptions, "stream" | "tail">> {}

/** `task` is the member of a group, at `path`, or else the task itself. */
export type Output = Pick<Leaf, "task" | "path"> & {
  readonly stream: LogStream;
  readonly bytes: Uint8Array;
};

export async function followOutput(
  client: OutputSource,
  id: string,
  onOutput: (output: Output) => unknown,
  options: FollowOptions & { readonly signal: AbortSignal },
): Promise<TaskView> {
  const { stream = "both", tail, step, failed, signal, onNotice } = options;
  const failures: BlanketError[] = [];
  async function visit(leaf: Leaf): Promise<void> {
    const { task, path } = leaf;
    const tell = (kind: Notice["kind"], text: string) =>
      onNotice?.({ kind, message: `${task.id}: ${text}` });
    if (task.startedAt === null && isFinal(task.state)) return tell("skipped", "it did not run.");
    const onAway = () => tell("outage", "waiting for its node, which is unreachable.");
    const onTailOnly = () => tell("skipped", "only the end of the log is available.");
    const log = { stream, tail, signal, onAway, onTailOnly, follow: true };
    const losses: LogLoss[] = [];
    async function read(): Promise<void> {
      for await (const item of outputOf(client, leaf, log)) {
        for (const loss of lossesOf(item)) {
          losses.push(loss);
          tell("skipped", `${logLossText(loss)}.`);
        }
        if (item.kind === "bytes")
          await onOutput({ task, path, stream: item.stream, bytes: item.bytes });
      }
    }
    const failure = await readMember(client, task, signal, read, onAway);
    if (losses.length > 0) failures.push(logIncomplete(task.id, losses));
    if (failure === undefined) return;
    failures.push(failure);
    tell("skipped", failure.message);
  }
  const task = await client.task(id);
  if (task.group) await visitMembers(client, task, { step, failed, following: signal }, visit);
  else {
    refuseFlags({ step, failed }, ["step", "failed"], "applies to a group, not to one task");
    await visit({ task, path: [] });
  }
  if (failures[0] !== undefined) throw failures[0];
  return untilEnded(client, task.id, signal);
}

/**
 * Visits each member in turn, in item order. The ranks of a gang wait for each other, so they are
 * followed all at once.
 */
export async function visitMembers(
  client: OutputSource,
  group: TaskView,
  selection: Selection,
  visit: (leaf: Leaf) => Promise<void>,
): Promise<void> {
  const { following } = selection;
  for await (const leaf of selectedLeaves(client, group, selection)) {
    if (following === undefined || !leaf.task.group) await visit(leaf);
    else {
      await followRanks(client, leaf.task, following, (task) =>
        visit({ task, path: [...leaf.path, ...placeOf(task)], isRank: true }),
      );
    }
  }
}

/** Calls `read`. Returns the error if only this member's log is unavailable. */
export async function readMember(
  client: MemberSource,
  task: TaskView,
  following: AbortSignal | undefined,
  read: () => Promise<void>,
  onAway: () => void,
): Promise<BlanketError | undefined> {
  try {
    await read().catch(async (error: unknown) => {
      if (!hasCode(error, "NODE_AWAY") || !following || isFinal(task.state)) throw error;
      // It ends when its node returns, or after a rerun elsewhere.
      onAway();
      await untilEnded(client, task.id, following);
      await read();
    });
    return undefined;
  } catch (error) {
    if (following?.aborted === true || !isAboutMember(error)) throw error;
    return error;
  }
}

export async function* selectedLeaves(
  client: OutputSource,
  group: TaskView,
  { following, step, failed }: Selection,
): AsyncGenerator<Leaf> {
  if (step !== undefined) await checkStep(client, group, step);
  const keepsGangs = following !== undefined && failed !== true;
  for await (const leaf of leavesOf(client, group, { following, filter: { step }, keepsGangs })) {
    if (failed === true && leaf.task.state === "SUCCESS") continue;
    for await (const one of partsOf(client, leaf, { following, failed }))
      if (failed !== true || hasFailed(one.task.state)) yield one;
  }
}

/** The member, or the items of a pack. With `failed`, a follower needs to know how it ends. */
async function* partsOf(client: OutputSource, leaf: Leaf, { following, failed }: Selection) {
  const { id, state, pack } = leaf.task;
  const isFollowed = following !== undefined && !isFinal(state);
  if (pack) yield* isFollowed ? followItems(client, leaf, following) : await itemsOf(client, leaf);
  else if (isFollowed && failed) yield { ...leaf, task: await untilEnded(client, id, following) };
  else yield leaf;
}

/** @throws COMMAND_INVALID */
export async function checkStep(
  client: MemberSource,
  { id, group }: TaskView,
  step: string,
): Promise<void> {
  const short = id.slice(0, shortIdDigits);
  if (group?.kind !== "workflow") {
    throw invalidFlag("--step", step, `${short} is an array; pass a workflow run`);
  }
  const names = (await client.steps(id)).map(({ name }) => name);
  if (names.includes(step)) return;
  throw invalidFlag("--step", step, `${short} has no such step; use one of ${names.join(", ")}`);
}

/** Calls `read` for all ranks at once, and for those of each later try, until the gang ends. */
async function followRanks(
  source: MemberSource,
  gang: TaskView,
  signal: AbortSignal,
  read: (member: TaskView) => Promise<void>,
): Promise<void> {
  const seen = new Set<string>();
  const reads: Promise<void>[] = [];
  const failures: unknown[] = [];
  const query = { parent: gang.id, retried: false, limit: limits.listPage };
  for (;;) {
    // Asked first, so that the listing has every member if it has ended.
    const { state } = await patiently(() => source.task(gang.id), signal);
    for (const member of await patiently(() => source.tasks(query), signal)) {
      if (seen.has(member.id)) continue;
      seen.add(member.id);
      reads.push(read(member).catch((error: unknown) => void failures.push(error)));
    }
    await (isFinal(state) ? Promise.all(reads) : sleep(pollMs, undefined, { signal }));
    if (failures.length > 0) throw failures[0];
    if (isFinal(state)) return;
  }
}
