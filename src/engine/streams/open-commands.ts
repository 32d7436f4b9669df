// The commands of `exec` that are open on this node. Each ends with its stream, and so with the
// daemon, which is why nothing about them is stored.

import type { TaskId } from "../../core/ids.ts";
import { endedWithTask, type OpenCommand, programOf } from "../../core/stream/commands.ts";
import type { ExitFrame, Frame, Link, ProcessName } from "../../core/stream/frames.ts";
import type { Driver } from "../../ports/driver.ts";
import type { RunStream } from "../../ports/runner.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Runs } from "../execution/runs.ts";
import type { Target } from "./exec.ts";

interface OpenCommandsDeps {
  readonly ports: Pick<EnginePorts, "clock" | "runner">;
  readonly runs: Runs;
}

export interface OpenCommands {
  /** Lists the command for as long as the returned link is open. */
  track(target: Target, stream: RunStream, link: Link, by: string): Link;
  /** In one task, or in all. Oldest first. */
  list(id?: TaskId): readonly OpenCommand[];
  /** The first process of each command in a task. An older keeper does not name them. */
  processesIn(id: TaskId): readonly ProcessName[];
}

interface Entry {
  readonly command: OpenCommand;
  readonly stream: RunStream;
  /** Resolves when the attempt that it ends with has finished, or the wait for that is over. */
  readonly taskEnd: PromiseWithResolvers<void>;
  hasTaskEnded: boolean;
  process?: ProcessName;
}

/**
 * How a runtime's client reports SIGHUP, SIGKILL and SIGTERM, and its own failures. Podman fails
 * with 255 if the container is removed before it has read the command's exit code.
 */
const containerEndCodes: ReadonlySet<unknown> = new Set([129, 137, 143, 125, 255]);
/** A container that was killed leaves no word of that, and its end is known a moment later. */
const containerEndMs = 2_000;

export function createOpenCommands({ ports, runs }: OpenCommandsDeps): OpenCommands {
  const entries = new Set<Entry>();

  // An older keeper reports the attempt's end without stopping its commands.
  runs.onFinish((id, attempt) => {
    for (const entry of entries) {
      const { endsWith, start } = entry.stream;
      if (endsWith?.id !== id || endsWith.attempt !== attempt || start === undefined) continue;
      entry.hasTaskEnded = true;
      entry.taskEnd.resolve();
      ports.runner.stop(start.id, start.attempt, 0);
    }
  });

  async function explained(entry: Entry, exit: ExitFrame, driver: Driver): Promise<Frame> {
    const { command, taskEnd } = entry;
    const { endsWith } = entry.stream;
    if (exit.reason !== undefined || endsWith === undefined) return exit;
    if (driver.isIsolated && containerEndCodes.has(exit.exitCode)) {
      if (await driver.hasExited?.(endsWith)) entry.hasTaskEnded = true;
      else await taskEnd.promise.finally(ports.clock.after(containerEndMs, taskEnd.resolve));
    }
    const wasStopped = entry.hasTaskEnded && exit.exitCode !== 0;
    return wasStopped ? { ...exit, reason: endedWithTask(command.task) } : exit;
  }

  return {
    track({ record, driver, open, signal }, stream, link, by) {
      const command = {
        task: record.id,
        program: programOf(open.command ?? ""),
        by,
        startedAt: ports.clock.now(),
        endsWithTask: stream.endsWith !== undefined,
      };
      const taskEnd = Promise.withResolvers<void>();
      const entry: Entry = { command, stream, taskEnd, hasTaskEnded: false };
      if (!signal.aborted) entries.add(entry);
      signal.addEventListener("abort", () => entries.delete(entry));
      async function* frames(): AsyncGenerator<Frame> {
        for await (const frame of link.frames) {
          if (frame.kind === "process") entry.process = frame;
          else if (frame.kind !== "exit") yield frame;
          else {
            const last = await explained(entry, frame, driver);
            entries.delete(entry);
            yield last;
          }
        }
      }
      return { send: link.send, frames: frames() };
    },
    processesIn: (id) =>
      [...entries].flatMap(({ command, process }) => (command.task === id && process) || []),
    list: (id) =>
      [...entries]
        .map(({ command }) => command)
        .filter(({ task }) => id === undefined || task === id),
  };
}
