// A power cut leaves an attempt without an end. So that a job of days does not count as nothing,
// the node saves how far its long attempts have come, in one write for all of them.

import { limits } from "../../core/limits.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import type { HoursMeter, SavedSpans } from "./meter.ts";

interface SpanSaverDeps {
  readonly ports: EnginePorts;
  readonly hoursMeter: HoursMeter;
}

export const spansKey = "hoursRunning";

export function createSpanSaver({ ports, hoursMeter }: SpanSaverDeps): Loop {
  return createPeriodic(ports.clock, limits.hoursSaveIntervalMs, async () => {
    const long = [...hoursMeter.spansToSave()].filter(
      ([, { from, to }]) => to - from >= limits.hoursSaveIntervalMs,
    );
    if (long.length === 0) return;
    try {
      const value = JSON.stringify(long);
      await ports.store.write([{ kind: "put", table: "meta", key: spansKey, value }], {
        canWait: true,
      });
    } catch (error) {
      ports.log.warn("could not save the hours of running tasks", { reason: errorMessage(error) });
    }
  });
}

/** It may also have attempts that have ended since. */
export function parseSavedSpans(value: string | number = "[]"): SavedSpans {
  return new Map(JSON.parse(String(value)) as SavedSpans);
}
