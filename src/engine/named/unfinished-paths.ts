// A half-written file outlasts the record of the step that left it. So before a node deletes the
// last writer of a path, it tells the cluster how that ended. @see docs/protocol.md#named-records

import { sameData } from "../../core/compare.ts";
import { undefinedIf } from "../../core/errors.ts";
import { afterDeleting, formerWriter } from "../../core/output/creates.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { placeOf, type WritersDeps, writersOf } from "../replica/path-writers.ts";
import type { NamedRecords } from "./named-records.ts";

/** Call it before the record is deleted. @throws TASK_UNDECIDED, and then it must stay */
export async function noteUnfinished(
  deps: WritersDeps & { readonly namedRecords: NamedRecords },
  record: TaskRecord,
): Promise<void> {
  const writer = formerWriter(record);
  if (writer === undefined) return;
  const isLast = !writersOf(deps, writer.path).some(
    ({ account, finishedAt }) => account === writer.account && finishedAt > writer.finishedAt,
  );
  const { name, pathHash } = placeOf(deps, writer.path);
  const known = deps.named.get("unfinished-paths", name);
  if (!isLast || sameData(known, afterDeleting(known, pathHash, writer))) return;
  await deps.namedRecords
    .update("unfinished-paths", name, (paths) => afterDeleting(paths, pathHash, writer))
    // A node without the feature deletes the record anyway, and then it is gone everywhere.
    .catch(undefinedIf("FEATURE_UNSUPPORTED"));
}
