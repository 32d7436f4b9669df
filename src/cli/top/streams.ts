import { setTimeout as sleep } from "node:timers/promises";

import type { Client } from "../../client/client.ts";
import { bytesText } from "../../core/bytes.ts";
import { BlanketError } from "../../core/errors.ts";
import { createLogBuffer, logLinesMax, type LogBuffer } from "./log-buffer.ts";

/** Delay before a failed stream is opened again. */
const reopenMs = 2_000;

/** Calls `onEvent` for each event, and for each failure, which a refresh then reports. */
export function followEvents(client: Client, onEvent: () => void, signal: AbortSignal) {
  return untilDone(signal, onEvent, async () => {
    const events = client.events(undefined, signal);
    while ((await events.next()).done !== true) onEvent();
  });
}

export interface LogListener {
  onOutput(buffer: LogBuffer): void;
  onError(message: string): void;
}

/** Follows the end of a task's log until the task ends. */
export function followOutput(
  client: Client,
  id: string,
  { onOutput, onError }: LogListener,
  signal: AbortSignal,
) {
  return untilDone(signal, onError, async () => {
    const buffer = createLogBuffer();
    const options = { stream: "both", follow: true, tail: logLinesMax, signal } as const;
    for await (const item of client.readOutput(id, options)) {
      if (signal.aborted) return;
      if (item.kind === "bytes") buffer.write(item.stream, item.bytes);
      if (item.kind === "cut") buffer.note(`[${bytesText(item.sizeBytes)} of output are missing]`);
      onOutput(buffer);
    }
  });
}

async function untilDone(
  signal: AbortSignal,
  onError: (message: string) => void,
  follow: () => Promise<void>,
): Promise<void> {
  while (!signal.aborted) {
    try {
      return await follow();
    } catch (error) {
      if (signal.aborted) return;
      onError(messageOf(error));
    }
    await sleep(reopenMs, undefined, { signal }).catch(() => undefined);
  }
}

export function messageOf(error: unknown): string {
  if (error instanceof BlanketError) return error.message;
  return `internal error (${error instanceof Error ? error.message : String(error)})`;
}
