import type { Observer } from "../api/observer.ts";
import { createRetry, policies } from "../retry.ts";

/** `what` names the transfer in a notice, which is given only once. */
export function createPatience(what: string, { signal, onNotice }: Observer) {
  let isSaid = false;
  function onOutage(): void {
    if (!isSaid)
      onNotice?.({ kind: "outage", message: `${what} broke off; trying to continue it.` });
    isSaid = true;
  }
  return createRetry(policies.transfer, { signal, onOutage });
}
