// The output of an external worker arrives in chunks, which can split a value that must be masked.

import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { createMasker, formsToMask, type Masker } from "../../core/log/masker.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Run, Runs } from "./runs.ts";

interface ExternalLogs {
  append(id: TaskId, attempt: number, stream: LogStream, bytes: Uint8Array): Promise<void>;
  /** Writes the bytes that could have begun a value. */
  end(id: TaskId, attempt: number): Promise<void>;
}

export function createExternalLogs(deps: {
  readonly ports: EnginePorts;
  readonly runs: Runs;
}): ExternalLogs {
  const { files } = deps.ports;
  const maskers = new WeakMap<Run, Map<LogStream, Masker>>();
  const runOf = (id: TaskId, attempt: number): Run | undefined =>
    deps.runs.ofTask(id).find((run) => run.attempt === attempt);

  function maskerOf(run: Run | undefined, stream: LogStream): Masker | undefined {
    if (!run?.hidden?.length) return undefined;
    const ofRun = maskers.get(run) ?? new Map<LogStream, Masker>();
    const masker = ofRun.get(stream) ?? createMasker(run.hidden.flatMap(formsToMask));
    maskers.set(run, ofRun.set(stream, masker));
    return masker;
  }

  return {
    async append(id, attempt, stream, bytes) {
      const run = runOf(id, attempt);
      if (run?.launched && run.hidden === undefined) {
        const message = `the values to mask in the output of ${id} are not known yet; try again.`;
        throw new BlanketError("NODE_SYNCING", message, { id });
      }
      const masker = maskerOf(run, stream);
      return files.appendLog(id, stream, masker?.push(bytes) ?? bytes, attempt);
    },
    async end(id, attempt) {
      const run = runOf(id, attempt);
      if (run === undefined) return;
      const ofRun = maskers.get(run) ?? [];
      maskers.delete(run);
      for (const [stream, masker] of ofRun)
        await files.appendLog(id, stream, masker.end(), attempt);
    },
  };
}
