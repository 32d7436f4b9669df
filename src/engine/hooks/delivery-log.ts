import { type Delivery, type DeliveryResult, makesUpFor } from "../../core/hook/hook.ts";
import { limits } from "../../core/limits.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { EnginePorts } from "../base/ports.ts";

/** The recent deliveries to this node, in memory. */
export interface DeliveryLog {
  add(hook: string, result: DeliveryResult, event?: string): void;
  /** Newest first. */
  list(): readonly Delivery[];
}

/**
 * A full log drops the oldest entry of the most frequent hook and outcome. So neither a busy hook
 * nor a flood of wrong signatures pushes out the rest.
 */
export function createDeliveryLog(
  { clock, metrics, log }: Pick<EnginePorts, "clock" | "metrics" | "log">,
  node: string,
): DeliveryLog {
  let deliveries: readonly Delivery[] = [];
  return {
    add(hook, result, event) {
      const reason = result.reason && shortened(result.reason);
      metrics.count("hook_deliveries_total", [hook, result.outcome]);
      if (result.outcome === "failed") log.warn("a delivery started no task", { hook, reason });
      const at = rfc3339(clock.now());
      deliveries = [{ hook, at, node, ...result, reason, ...(event && { event }) }, ...deliveries];
      if (deliveries.length <= limits.deliveriesKeptMax) return;
      const groups = Map.groupBy(deliveries, (each) => `${each.hook} ${each.outcome}`);
      const largest = [...groups.values()].reduce((a, b) => (a.length > b.length ? a : b));
      const dropped = largest.at(-1) as Delivery;
      // A failure would otherwise look as if it had never been delivered again.
      deliveries = deliveries.filter((each) => each !== dropped && !makesUpFor(dropped, each));
    },
    list: () => deliveries,
  };
}

function shortened(reason: string): string {
  const lengthMax = limits.deliveryReasonCharactersMax;
  return reason.length > lengthMax ? `${reason.slice(0, lengthMax).toWellFormed()}…` : reason;
}
