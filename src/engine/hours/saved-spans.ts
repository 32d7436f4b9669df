// A power cut leaves an attempt without an end. So that a job of days does not count as nothing,
// the node saves how far its long attempts have come, in one write for all of them.

import { limits } from "../../core/limits.ts";
import type { Store } from "../../ports/store.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import type { HoursMeter, SavedSpans } from "./meter.ts";

interface SpanSaverDeps {
  readonly ports: EnginePorts;
  readonly hoursMeter: HoursMeter;
}

const key = "hoursRunning";

export function createSpanSaver({ ports, hoursMeter }: SpanSaverDeps): Loop {
  return createPeriodic(ports.clock, limits.hoursSaveIntervalMs, async () => {
    const long = [...hoursMeter.spansToSave()].filter(
      ([, { from, to }]) => to - from >= limits.hoursSaveIntervalMs,
    );
    if (long.length === 0) return;
    try {
      const value = JSON.stringify(long);
      await ports.store.write([{ kind: "put", table: "meta", key, value }], { canWait: true });
    } catch (error) {
      ports.log.warn("could not save the hours of running tasks", { reason: errorMessage(error) });
    }
  });
}

/** It may also have attempts that have ended since. */
export async function readSavedSpans(store: Store): Promise<SavedSpans> {
  const [value = "[]"] = await store.getMany("meta", [key]);
  return new Map(JSON.parse(String(value)) as SavedSpans);
}
