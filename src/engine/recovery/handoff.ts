import { sleep } from "../../core/sleep.ts";
import { traitsOf } from "../../core/task/kind.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import type { Decisions } from "../consensus/decisions.ts";
import { isOnlyVoter } from "../consensus/only-voter.ts";
import type { Runs } from "../execution/runs.ts";
import type { Members } from "../membership/members.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import { seedVoters } from "../replication/seed-voters.ts";

interface HandoffDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly decisions: Decisions;
  readonly runs: Runs;
}

/** A node that stops keeps nobody waiting longer: what is left then waits until it is back. */
const handOverMsMax = 2_000;
const lookEveryMs = 20;
/** Tasks handed over at a time. */
const atOnce = 50;

/**
 * Before this node says goodbye: what it has claimed and not started is given back, and waiting
 * tasks that it alone decides about are left to another node, which can then run them.
 */
export async function handOff(deps: HandoffDeps): Promise<void> {
  const { members, ports, session, replica, runs } = deps;
  if (members.others().length === 0 || session.storeProblem !== undefined) return;
  const { clock } = ports;
  const until = clock.monotonic() + handOverMsMax;
  const isTimeLeft = (): boolean => clock.monotonic() < until;
  while (runs.all().some(({ launched }) => !launched) && isTimeLeft()) {
    await sleep(clock, lookEveryMs);
  }
  const own = [...replica.liveTasks()].filter((task) => isOwnToGive(deps, task));
  // Files may take long: no task without any waits for them.
  const waiting = own.toSorted((a, b) => fileCount(a) - fileCount(b)).values();
  const timeIsUp = sleep(clock, Math.max(0, until - clock.monotonic()));
  const work = async (): Promise<void> => {
    for (const task of waiting) if (isTimeLeft()) await give(deps, task, isTimeLeft);
  };
  await Promise.race([Promise.all(Array.from({ length: atOnce }, work)), timeIsUp]);
}

function isOwnToGive(
  { options, pendingSubmissions }: HandoffDeps,
  { id, working }: LiveTask,
): boolean {
  if (working.decided.value.phase !== "OPEN" || !traitsOf(working).isHandedOff) return false;
  return isOnlyVoter(options.nodeId, working) && !pendingSubmissions.has(id) && !working.removed;
}

function fileCount({ working }: LiveTask): number {
  return working.decided.spec.files.length;
}

/** One that the heir can't take in time stays. */
async function give(deps: HandoffDeps, task: LiveTask, isTimeLeft: () => boolean): Promise<void> {
  const { members, decisions, ports } = deps;
  const heir = members.heirOf(task.id, task.working.decided.spec);
  if (heir === undefined) return;
  try {
    if (!(await seedVoters(deps, task, [heir])) || !isTimeLeft()) return;
    await decisions.decide(task, { command: { kind: "move", to: [heir] } });
  } catch (error) {
    ports.log.warn("a task could not be handed over", {
      task: task.id,
      reason: errorMessage(error),
    });
  }
}
