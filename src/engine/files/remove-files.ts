import type { TaskId } from "../../core/ids.ts";
import type { EnginePorts } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";

interface RemoveFilesDeps {
  readonly ports: EnginePorts;
}

/** Removes what a task has left here. What can't be deleted is told, and holds up nothing. */
export async function removeFiles(
  { ports: { files, log } }: RemoveFilesDeps,
  id: TaskId,
): Promise<"removed" | "left"> {
  try {
    await files.remove(id);
    return "removed";
  } catch (error) {
    log.warn("files of a task could not be deleted", { task: id, reason: errorMessage(error) });
    return "left";
  }
}
