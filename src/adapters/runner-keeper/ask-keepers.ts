import type { RunName } from "../../contract/keeper/line-fields.ts";
import type { RunFacts } from "../../core/store/journal.ts";
import { attemptKey } from "../../core/store/journal.ts";
import type { RunnerListener } from "../../ports/runner.ts";
import { acknowledge, inquire } from "./requests.ts";
import type { RunnerState } from "./runner-state.ts";

/** Inquiries to several keepers at once. */
export interface JointInquiries {
  /**
   * Asks every keeper. The attempt counts as never started only if all of them have voided it.
   * @throws KEEPER_UNAVAILABLE if a keeper that may have the attempt cannot be asked
   */
  ask(keepers: readonly RunnerState[], name: RunName): Promise<RunFacts>;
  /** Receives the keepers' events, and passes each on after the answer about its attempt. */
  readonly listener: RunnerListener;
}

interface Pending {
  inquiries: number;
  readonly events: (() => void)[];
}

export function createJointInquiries(target: () => RunnerListener): JointInquiries {
  const pending = new Map<string, Pending>();

  function pass(name: RunName, event: () => void): void {
    const waiting = pending.get(attemptKey(name.id, name.attempt));
    if (waiting === undefined) event();
    else waiting.events.push(event);
  }

  return {
    ask(keepers, name) {
      const [only, second] = keepers;
      if (only !== undefined && second === undefined) return inquire(only, name);
      const key = attemptKey(name.id, name.attempt);
      const waiting = pending.get(key) ?? { inquiries: 0, events: [] };
      pending.set(key, waiting);
      waiting.inquiries += 1;
      return askAll(keepers, name).finally(() => {
        setImmediate(() => {
          waiting.inquiries -= 1;
          if (waiting.inquiries > 0) return;
          pending.delete(key);
          for (const event of waiting.events) event();
        });
      });
    },
    listener: {
      started: (id, attempt, pid, at) =>
        pass({ id, attempt }, () => target().started(id, attempt, pid, at)),
      ended: (id, attempt, end) => pass({ id, attempt }, () => target().ended(id, attempt, end)),
      voided: (id, attempt, reason) =>
        pass({ id, attempt }, () => target().voided(id, attempt, reason)),
      problemChanged: () => target().problemChanged?.(),
    },
  };
}

async function askAll(keepers: readonly RunnerState[], name: RunName): Promise<RunFacts> {
  const results = await Promise.allSettled(
    keepers.map(async (keeper) => ({ keeper, facts: await inquire(keeper, name) })),
  );
  const answers = results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
  const [best, ...others] = answers.toSorted((a, b) => weightOf(b.facts) - weightOf(a.facts));
  const failure = results.find((result) => result.status === "rejected");
  if (best === undefined || (failure !== undefined && !isFirstHand(best.facts))) {
    throw failure?.reason;
  }
  // The other keepers must not stay alive for an attempt that was never theirs.
  if (isFirstHand(best.facts)) {
    for (const { keeper, facts } of others) if (!isFirstHand(facts)) acknowledge(keeper, name);
  }
  return best.facts;
}

/** Whether the keeper started the attempt. `vanished` without a pid may be only a tombstone. */
function isFirstHand(facts: RunFacts): boolean {
  return facts.kind === "vanished" ? facts.pid > 0 : facts.kind !== "voided";
}

function weightOf(facts: RunFacts): number {
  const weight = { voided: 0, vanished: 1, ended: 3, running: 4 }[facts.kind];
  return isFirstHand(facts) ? weight + 1 : weight;
}
