import { bytesText } from "../../core/bytes.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { Files } from "../../ports/files.ts";

/**
 * Lists the tasks whose files take the most space, as in `0e4f61d2 (3.4 GB), 9ab03c11 (20 MB)`.
 * Empty if no task has files. Walks every task's directory, so call it rarely.
 */
export async function largestResults(
  files: Pick<Files, "ids" | "usedBytes">,
  nameOf: (id: TaskId) => string,
): Promise<string> {
  const sizes: (readonly [TaskId, number])[] = [];
  for (const id of await files.ids()) sizes.push([id, await files.usedBytes(id)]);
  return sizes
    .filter(([, bytes]) => bytes > 0)
    .toSorted(([, a], [, b]) => b - a)
    .slice(0, limits.largestResultsMax)
    .map(([id, bytes]) => `${nameOf(id)} (${bytesText(bytes)})`)
    .join(", ");
}
