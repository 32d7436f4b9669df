import { BlanketError } from "../../core/errors.ts";
import { hasCode } from "../failures.ts";

/**
 * Reads from a task's directory. If no reachable node has that and `isEnough` is set, reads from
 * the task's stored outputs instead. Only a node that can serve them sets `hasOutputs`.
 */
export async function orStoredOutputs<T>(
  isEnough: boolean | undefined,
  read: (outputs: boolean) => Promise<T>,
): Promise<T> {
  try {
    return await read(false);
  } catch (error) {
    if (!isEnough || !(error instanceof BlanketError) || !error.details["hasOutputs"]) throw error;
    return read(true).catch((second: unknown) => {
      // The path is not among the outputs, so the directory's error says more.
      throw hasCode(second, "FILE_UNKNOWN") ? error : second;
    });
  }
}
