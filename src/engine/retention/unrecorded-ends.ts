import type { TaskId } from "../../core/ids.ts";
import type { EnginePorts } from "../base/ports.ts";
import { isWithKeeper, type Runs } from "../execution/runs.ts";

interface UnrecordedEndsDeps {
  readonly ports: EnginePorts;
  readonly runs: Runs;
}

/**
 * The tasks whose local commands have all exited. While the store is unavailable, their records
 * still show them as running, and only the keeper knows better. A task with a result file is left
 * out, because its outcome would silently lack the result if its files were deleted.
 */
export async function unrecordedEnds({
  ports,
  runs,
}: UnrecordedEndsDeps): Promise<ReadonlySet<TaskId>> {
  const all = runs.all();
  const ended = new Set(all.map(({ id }) => id));
  for (const run of all) {
    const facts = isWithKeeper(run) ? await ports.runner.inquire(run.id, run.attempt) : undefined;
    if (facts === undefined || facts.kind === "running") ended.delete(run.id);
    else if (ports.files.hasResultFile(run.id)) ended.delete(run.id);
  }
  return ended;
}
