import { BlanketError } from "./errors.ts";

/** Whether the error, or one of its causes, reports a full disk or an exceeded quota. */
export function isDiskFull(error: unknown): boolean {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    const errno =
      cause instanceof BlanketError ? cause.details["errno"] : "code" in cause && cause.code;
    if (errno === "ENOSPC" || errno === "EDQUOT") return true;
  }
  return false;
}
