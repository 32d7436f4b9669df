import type { TaskId } from "../../core/ids.ts";
import type { EnginePorts } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";

interface RemoveFilesDeps {
  readonly ports: EnginePorts;
}

/** Deletes a task's files on this node. A failure is logged, not thrown. */
export async function removeFiles(
  { ports: { files, log } }: RemoveFilesDeps,
  id: TaskId,
): Promise<"removed" | "left"> {
  try {
    await files.remove(id);
    return "removed";
  } catch (error) {
    log.warn("failed to delete a task's files", { task: id, reason: errorMessage(error) });
    return "left";
  }
}
