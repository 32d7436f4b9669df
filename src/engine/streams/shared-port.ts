// Holds a guest, a caller who may not enter a task, to one of its shared ports. The called node and
// the task's node both do this.

import { BlanketError } from "../../core/errors.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { sharedPortNames } from "../../core/resources/ports.ts";
import type { Frame, OpenFrame } from "../../core/stream/frames.ts";
import type { EnginePorts } from "../base/ports.ts";
import { portsInEffect, type SharedPortsDeps } from "../query/shared-ports.ts";
import type { Replica } from "../replica/replica.ts";

export interface SharedPortDeps extends SharedPortsDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
}

export function sharedNamesOf(deps: SharedPortDeps, record: TaskRecord): readonly string[] {
  return sharedPortNames(portsInEffect(deps, record));
}

/** The port that a stream asks for. A probe takes precedence, so nothing else is connected. */
export function portAskedFor({ probe, port }: OpenFrame): string {
  return probe ?? port ?? "";
}

/**
 * The frames of `connect`, which is aborted as soon as the port is no longer shared. A timer does
 * that, because a client that has stopped reading could otherwise go on sending.
 */
export async function* whileShared(
  deps: SharedPortDeps,
  { record, open }: { readonly record: TaskRecord; readonly open: OpenFrame },
  signal: AbortSignal,
  connect: (signal: AbortSignal) => AsyncIterable<Frame>,
): AsyncGenerator<Frame> {
  const port = portAskedFor(open);
  const stop = new AbortController();
  const abort = (): void => stop.abort();
  let latest = record;
  let refusal: BlanketError | undefined;
  let cancel: (() => void) | undefined;
  function check(): void {
    if (stop.signal.aborted) return;
    latest = deps.replica.live(record.id)?.working ?? latest;
    const names = sharedNamesOf(deps, latest);
    if (names.includes(port)) {
      cancel = deps.ports.clock.after(limits.sharedPortCheckMs, check);
      return;
    }
    const wasShared = cancel !== undefined;
    refusal = wasShared ? noLongerShared(record, port) : notShared(record, names);
    abort();
  }
  if (signal.aborted) return;
  signal.addEventListener("abort", abort);
  try {
    check();
    for await (const frame of refusal ? [] : connect(stop.signal)) {
      if (refusal) break;
      yield frame;
    }
  } catch (error) {
    if (refusal === undefined) throw error;
  } finally {
    cancel?.();
  }
  if (refusal) yield { kind: "error", code: refusal.code, message: refusal.message };
}

/** Passes a guest's frames to the task's node, once the first has named a shared port. */
export async function* relayGuest(
  deps: SharedPortDeps,
  record: TaskRecord,
  input: AsyncIterable<Frame>,
  signal: AbortSignal,
  remote: (input: AsyncIterable<Frame>, signal: AbortSignal) => AsyncIterable<Frame>,
): AsyncGenerator<Frame> {
  const frames = input[Symbol.asyncIterator]();
  const { value: first } = (await frames.next()) as IteratorResult<Frame, undefined>;
  // Any other frame names no port, and is refused for that.
  const open: OpenFrame = first?.kind === "open" ? first : { kind: "open" };
  async function* all(): AsyncGenerator<Frame> {
    yield open;
    yield* { [Symbol.asyncIterator]: () => frames };
  }
  yield* whileShared(deps, { record, open }, signal, (stop) => remote(all(), stop));
}

function noLongerShared({ id }: TaskRecord, port: string): BlanketError {
  const message = `${id.slice(0, shortIdDigits)} no longer shares its port ${port}, because the task or its schedule was changed; ask its owner.`;
  return new BlanketError("SCOPE_EXCEEDED", message);
}

/** It is the same for a port that is closed and one that does not exist. */
export function notShared({ id }: TaskRecord, names: readonly string[]): BlanketError {
  const advice =
    names.length > 0 ? `name one that it shares: ${names.join(", ")}` : "ask its owner";
  const message = `${id.slice(0, shortIdDigits)} does not share this port; ${advice}.`;
  return new BlanketError("SCOPE_EXCEEDED", message);
}
