import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { bytesOfAll } from "../../core/output/large-files.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Replica } from "../replica/replica.ts";
import { hasLists } from "./file-lists.ts";

interface InputSharingDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
}

type Attempt = { readonly id: TaskId; readonly attempt: number };

/**
 * Lets ended attempts share their unchanged inputs on disk, one at a time and in the background.
 * Call the result regularly with the attempts that have ended since.
 */
export function createInputSharing({ ports, replica }: InputSharingDeps) {
  let queue: Attempt[] = [];
  let isBusy = false;

  async function shareAll(): Promise<void> {
    for (const { id, attempt } of queue.splice(0)) {
      const hasFiles = replica.rows.get(id)?.blobs.length !== 0;
      if (!hasFiles || !ports.files.hasInputs(id, attempt)) continue;
      const spec = (await replica.fetch(id))?.decided.spec;
      // A cleanup may write to the directory of an attempt that has ended.
      if (spec === undefined || spec.cleanup || !isWorthSharing(spec)) continue;
      if (!(await ports.files.shareInputs(id, attempt))) queue.push({ id, attempt });
    }
  }

  return (ended: readonly Attempt[]): void => {
    queue = queue.concat(ended);
    if (isBusy) return;
    isBusy = true;
    shareAll()
      .catch((error: unknown) => ports.log.info("could not share the inputs of tasks", { error }))
      .finally(() => (isBusy = false));
  };
}

export function isWorthSharing({ files }: TaskSpec): boolean {
  return hasLists(files) || bytesOfAll(files) >= limits.treePartBytes;
}
