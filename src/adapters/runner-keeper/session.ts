import type { Socket } from "node:net";

import { createLineSplitter } from "../../contract/keeper/line-splitter.ts";
import {
  type DaemonLine,
  encodeLine,
  type KeeperHello,
  type KeeperLine,
  type KeeperNotice,
  parseKeeperLine,
} from "../../contract/keeper/protocol.ts";
import { limits } from "../../core/limits.ts";
import type { Log } from "../../ports/log.ts";

/** Any keeper message except the initial hello and the notices. */
export type SaidLine = Exclude<KeeperLine, { kind: "hello" } | KeeperNotice>;

/** A line-based connection to one keeper. */
export interface KeeperSession {
  /** The keeper's first message. Rejects if the connection closes before it arrives. */
  readonly hello: Promise<KeeperHello>;
  readonly closed: Promise<void>;
  /** Lines are batched and written in a microtask. An acknowledgement waits for another line. */
  say(line: DaemonLine): void;
  /** Calls `onLine` for each line after the hello, including those already received. */
  listen(onLine: (line: SaidLine | KeeperNotice) => void): void;
  /** Flushes, then closes. */
  end(): void;
  /** Closes without flushing. */
  destroy(reason?: Error): void;
}

/** Nothing waits for an acknowledgement, and sending it alone would wake the keeper once more. */
const acknowledgementDelayMs = 10;

export function openSession(socket: Socket, log: Log): KeeperSession {
  const hello = Promise.withResolvers<KeeperHello>();
  const closed = Promise.withResolvers<void>();
  // Avoids an unhandled rejection if nobody awaits the hello.
  hello.promise.catch(() => undefined);
  let early: (SaidLine | KeeperNotice)[] = [];
  let onLine = (line: SaidLine | KeeperNotice): void => void early.push(line);
  const { say, flush } = createWriter(socket);
  let ignored = 0;

  function take(text: string): void {
    const line = parseKeeperLine(text);
    switch (line.kind) {
      case "hello":
        return hello.resolve(line);
      case "unknown":
      case "malformed":
        ignored += 1;
        if (ignored === 1)
          log.warn("ignored a keeper message that this version does not understand", { line });
        return;
      case "started":
      case "ended":
      case "voided":
      case "facts":
      case "usage":
      case "enforcement":
      case "replaced":
        return onLine(line);
    }
  }

  const tooLong = (): void => void socket.destroy();
  const split = createLineSplitter(take, tooLong, limits.keeperLineCharactersMax);
  let cause: Error | undefined;
  socket.setEncoding("utf8");
  socket.on("data", split);
  socket.on("error", (error) => {
    cause = error;
  });
  socket.on("close", () => {
    hello.reject(cause ?? new Error("it closed the connection without responding"));
    closed.resolve();
  });
  return {
    hello: hello.promise,
    closed: closed.promise,
    say,
    listen(next) {
      onLine = next;
      const lines = early;
      early = [];
      for (const line of lines) next(line);
    },
    end() {
      flush();
      socket.end();
    },
    destroy: (reason) => void socket.destroy(reason),
  };
}

function createWriter(socket: Socket): Pick<KeeperSession, "say"> & { flush(): void } {
  let said = "";
  let isQueued = false;
  let timer: NodeJS.Timeout | undefined;

  function flush(): void {
    const text = said;
    said = "";
    isQueued = false;
    if (text !== "" && socket.writable) socket.write(text);
  }

  function flushLate(): void {
    timer = undefined;
    flush();
  }

  return {
    flush,
    say(line) {
      said += encodeLine(line);
      if (line.kind === "acknowledge") timer ??= setTimeout(flushLate, acknowledgementDelayMs);
      else if (!isQueued) {
        isQueued = true;
        queueMicrotask(flush);
      }
    },
  };
}
