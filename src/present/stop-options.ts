import { formatDuration } from "../core/duration.ts";

interface StopOptions {
  /** In seconds. */
  readonly killGrace?: number | null | undefined;
  readonly checkpointPaths?: readonly string[] | undefined;
}

/** Empty if the task's type decides. */
export function killGraceText({ killGrace }: StopOptions): string {
  return typeof killGrace === "number" ? formatDuration(killGrace * 1_000) : "";
}

export function checkpointPathsText({ checkpointPaths = [] }: StopOptions): string {
  return checkpointPaths.join(", ");
}
