import { isAlwaysRun } from "../../core/schedule/always.ts";
import type { Power, SleepInhibitor } from "../../ports/power.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import type { Copies } from "../copies/copies.ts";
import type { DataTrees } from "../data-trees/trees.ts";
import type { Runs } from "../execution/runs.ts";
import type { Announce } from "../membership/membership-loop.ts";
import type { Replica } from "../replica/replica.ts";

interface StayAwakeDeps {
  readonly ports: EnginePorts;
  readonly session: Session;
  readonly replica: Replica;
  readonly runs: Runs;
  readonly copies: Copies;
  readonly dataTrees: DataTrees;
  readonly announce: Announce;
}

const checkEveryMs = 500;
/** Bridges the gap between two tasks, and lets the last outcome reach the other nodes. */
const lingerMs = 5_000;
/** Each refusal is a line in the system's journal. */
const retryMs = 30_000;

/** An attempt includes the copy of its outputs. A service would keep the machine on for good. */
function hasWork({ replica, runs, copies, dataTrees }: StayAwakeDeps): boolean {
  if (dataTrees.isMoving()) return true;
  const specs = runs.all().map(({ id }) => replica.live(id)?.working.decided.spec);
  return specs.some((spec) => spec === undefined || !isAlwaysRun(spec)) || copies.isSending();
}

/**
 * Inhibits sleep while this node has work. It also asks while it is idle, so that `doctor` knows of
 * a refusal before the first task.
 */
export function createStayAwake(
  deps: StayAwakeDeps,
  inhibitSleep: NonNullable<Power["inhibitSleep"]>,
): Loop {
  const { ports, session } = deps;
  let inhibitor: SleepInhibitor | undefined;
  let isAllowed = false;
  let isStopped = false;
  let busyAt = -Infinity;
  let askAt = 0;

  async function ask(): Promise<void> {
    let problem = "";
    try {
      // A request that was open when the machine fell asleep times out, so only a second counts.
      inhibitor = await inhibitSleep().catch(inhibitSleep);
      if (isStopped) inhibitor.release();
    } catch (error) {
      problem = errorMessage(error);
      askAt = ports.clock.monotonic() + retryMs;
    }
    isAllowed = problem === "";
    if (isStopped || problem === (session.powerFacts?.inhibitorProblem ?? "")) return;
    if (!isAllowed) ports.log.warn("cannot keep this machine awake", { reason: problem });
    session.powerFacts = { ...session.powerFacts, inhibitorProblem: problem };
    deps.announce();
  }

  function check(): Promise<void> | undefined {
    const now = ports.clock.monotonic();
    if (hasWork(deps)) busyAt = now;
    const isNeeded = now < busyAt + lingerMs;
    if (!isNeeded) inhibitor?.release();
    const isDue = (isNeeded || !isAllowed) && !inhibitor?.isHeld() && now >= askAt;
    return isDue ? ask() : undefined;
  }

  const periodic = createPeriodic(ports.clock, checkEveryMs, check);
  return {
    start: periodic.start,
    stop() {
      isStopped = true;
      inhibitor?.release();
      return periodic.stop();
    },
  };
}
