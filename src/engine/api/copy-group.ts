// `retry --copy`, which runs all of an ended group again.

import { BlanketError } from "../../core/errors.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { fetchUploads } from "../files/open-upload.ts";
import { type ManualRunDeps, retryInTurn } from "../schedules/manual-run.ts";
import type { Submitter } from "../submission/submit.ts";

type CopyGroupDeps = ManualRunDeps &
  Parameters<typeof fetchUploads>[0] & { readonly submitter: Submitter };

/** @throws FIELD_INVALID */
export function assertCopyStandsAlone(from: readonly string[], isForced = false): void {
  if (from.length === 0 && !isForced) return;
  const message = `copy repeats all of a task that has ended; leave out copy or ${isForced ? "force" : "from"}.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "copy" });
}

/**
 * The new group has no `retryOf`. That would mean that it counts on the members of the original,
 * which could then not be removed. @throws FILES_GONE, NODE_AWAY, and the errors of a submission
 */
export async function copyGroup(
  deps: CopyGroupDeps,
  original: TaskRecord,
  copy: TaskSpec,
): Promise<TaskRecord> {
  await fetchUploads(deps, original, copy.files);
  // The original remains the run of its tick.
  const spec: TaskSpec = copy.schedule ? { ...copy, isManualRun: true } : copy;
  const { record } = await retryInTurn(deps, original, () => deps.submitter.submitSpec(spec));
  return record;
}
