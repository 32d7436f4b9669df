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

/** Limits how long the handoff delays shutdown. Remaining tasks wait until this node returns. */
const handoffMsMax = 2_000;
const pollEveryMs = 20;
const concurrency = 50;

/**
 * Runs before this node leaves. Waits for its unstarted claims to be released, then moves the
 * waiting tasks for which it is the only voter to other nodes, so that they can still run.
 */
export async function handOff(deps: HandoffDeps): Promise<void> {
  const { members, ports, session, replica, runs } = deps;
  if (members.others().length === 0 || session.storeProblem !== undefined) return;
  const { clock } = ports;
  const deadline = clock.monotonic() + handoffMsMax;
  const isTimeLeft = (): boolean => clock.monotonic() < deadline;
  while (runs.all().some(({ launched }) => !launched) && isTimeLeft()) {
    await sleep(clock, pollEveryMs);
  }
  const tasks = [...replica.liveTasks()].filter((task) => needsHandoff(deps, task));
  // Copying files can be slow, so tasks without files go first.
  const waiting = tasks.toSorted((a, b) => fileCount(a) - fileCount(b)).values();
  const timeout = sleep(clock, Math.max(0, deadline - clock.monotonic()));
  const work = async (): Promise<void> => {
    for (const task of waiting) if (isTimeLeft()) await handOffTask(deps, task, isTimeLeft);
  };
  await Promise.race([Promise.all(Array.from({ length: concurrency }, work)), timeout]);
}

function needsHandoff(
  { options, pendingSubmissions }: HandoffDeps,
  { id, working }: LiveTask,
): boolean {
  if (working.decided.value.phase !== "OPEN" || !traitsOf(working).isHandedOff) return false;
  return isOnlyVoter(options.nodeId, working) && !pendingSubmissions.has(id) && !working.removed;
}

function fileCount({ working }: LiveTask): number {
  return working.decided.spec.files.length;
}

/** The task stays here if the successor does not store it in time. */
async function handOffTask(
  deps: HandoffDeps,
  task: LiveTask,
  isTimeLeft: () => boolean,
): Promise<void> {
  const { members, decisions, ports } = deps;
  const successor = members.handoffTarget(task.id, task.working.decided.spec);
  if (successor === undefined) return;
  try {
    if (!(await seedVoters(deps, task, [successor])) || !isTimeLeft()) return;
    await decisions.decide(task, { command: { kind: "move", to: [successor] } });
  } catch (error) {
    ports.log.warn("could not hand over a task", {
      task: task.id,
      reason: errorMessage(error),
    });
  }
}
