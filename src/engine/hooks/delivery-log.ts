import type { Delivery, DeliveryResult } from "../../core/hook/hook.ts";
import { limits } from "../../core/limits.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { Clock } from "../../ports/clock.ts";

/** The recent deliveries to this node, in memory. */
export interface DeliveryLog {
  add(hook: string, result: DeliveryResult): void;
  /** Newest first. */
  list(): readonly Delivery[];
}

/**
 * A full log drops the oldest entry of the most frequent hook and outcome. So neither a busy hook
 * nor a flood of wrong signatures pushes out the rest.
 */
export function createDeliveryLog(clock: Clock, node: string): DeliveryLog {
  let deliveries: readonly Delivery[] = [];
  return {
    add(hook, result) {
      const reason = result.reason && shortened(result.reason);
      deliveries = [{ hook, at: rfc3339(clock.now()), node, ...result, reason }, ...deliveries];
      if (deliveries.length <= limits.deliveriesKeptMax) return;
      const groups = Map.groupBy(deliveries, (each) => `${each.hook} ${each.outcome}`);
      const largest = [...groups.values()].reduce((a, b) => (a.length > b.length ? a : b));
      deliveries = deliveries.filter((each) => each !== largest.at(-1));
    },
    list: () => deliveries,
  };
}

function shortened(reason: string): string {
  const lengthMax = limits.deliveryReasonCharactersMax;
  return reason.length > lengthMax ? `${reason.slice(0, lengthMax).toWellFormed()}…` : reason;
}
