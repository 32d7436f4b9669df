import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Summaries } from "../replica/summaries/summaries.ts";

interface ScrubDeps {
  readonly ports: Pick<EnginePorts, "clock" | "store">;
  readonly session: Pick<Session, "phase">;
  readonly summaries: Summaries;
}

/** About 0.3 % of a core, and 83 minutes for a million tasks. */
const recordsPerSecond = 200;

/** Slowly reads the records that the start skipped, so that the store reports the damaged ones. */
export function createScrub({ ports, session, summaries }: ScrubDeps): Loop {
  let from = "";
  const loop = createPeriodic(ports.clock, 1_000, async () => {
    // The store reports its own failures, and the next step tries again.
    if (session.phase === "ready") await step().catch(() => undefined);
  });

  async function step(): Promise<void> {
    const before = from;
    for await (const { key } of ports.store.scan("task", { from, limit: recordsPerSecond })) {
      from = key;
    }
    if (from === before) await loop.stop();
  }

  return {
    start() {
      if (summaries.hasUnreadRecords()) loop.start();
    },
    stop: loop.stop,
  };
}
