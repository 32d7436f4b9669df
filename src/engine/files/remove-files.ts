import type { TaskId } from "../../core/ids.ts";
import { errorMessage, type EngineContext } from "../context.ts";

/** Removes what a task has left here. What can't be deleted is told, and holds up nothing. */
export async function removeFiles(
  { ports: { files, log } }: Pick<EngineContext, "ports">,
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
