import type { Observer } from "../api/observer.ts";
import { hasCode } from "../failures.ts";
import { createRetry, policies } from "../retry.ts";

/** `what` names the transfer in a notice, which is given only once. */
export function createPatience(what: string, { signal, onNotice }: Observer) {
  let isSaid = false;
  function onOutage(error: unknown): void {
    const cause = hasCode(error, "TASK_UNDECIDED")
      ? "waits for a majority of the nodes"
      : "broke off";
    if (!isSaid)
      onNotice?.({ kind: "outage", message: `${what} ${cause}; trying to continue it.` });
    isSaid = true;
  }
  return createRetry(policies.transfer, { signal, onOutage });
}
