import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import { type Runs, writesDirectory } from "./runs.ts";

const closeEveryMs = 1_000;

/** A command such as `cp -a source/. .` opens its directory to other users by accident. */
export function keepDirectoriesPrivate({ clock, files }: EnginePorts, runs: Runs): Loop {
  runs.onFinish((id, attempt) => files.makePrivate?.(id, attempt));
  return createPeriodic(clock, closeEveryMs, () => {
    for (const { id, attempt } of runs.all().filter(writesDirectory))
      files.makePrivate?.(id, attempt);
  });
}
