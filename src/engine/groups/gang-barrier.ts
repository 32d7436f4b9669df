import { backoffMs } from "../../core/backoff.ts";
import { undefinedIf } from "../../core/errors.ts";
import { liveTry, verdictAtBarrier } from "../../core/gang/gang.ts";
import type { TaskId } from "../../core/ids.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { quorum } from "../../core/register/value.ts";
import { portVariables } from "../../core/resources/ports.ts";
import { sleep } from "../../core/sleep.ts";
import type { GangTry, Placement } from "../../core/spec/gang-try.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { outcomeCause } from "../../core/task/cause-of.ts";
import { finalOutcome } from "../../core/task/late-outcome.ts";
import { ownerAwayMs } from "../../core/task/lost-owner.ts";
import { createPeriodic } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Runs } from "../execution/runs.ts";
import type { Prepared, StartHook, StartingAttempt } from "../execution/start-hooks.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";

interface GangBarrierDeps {
  readonly ports: EnginePorts;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly runs: Runs;
}

/** A node that disagrees with the gang's voters would otherwise claim and release without pause. */
const releaseBackoffMs = { first: 100, max: 30_000 };
const quorumCheckMs = 5_000;
const portsCheckMs = 50;

/** Holds a claimed member of a gang until the gang's register has decided for or against it. */
export function createGangBarrier(deps: GangBarrierDeps): StartHook {
  return (starting) => {
    const { member } = starting.task.working.decided.spec;
    return member?.gang && waitAtBarrier(deps, starting, member.group);
  };
}

/** Gives a member's cleanup the hosts of its try. The gang begins no other until that has ended. */
export function createGangCleanupHook({ replica }: GangBarrierDeps): StartHook {
  return ({ task }) => {
    const { cleanupOf } = task.working.decided.spec;
    const member = cleanupOf && replica.rows.get(cleanupOf.id)?.details?.member;
    if (cleanupOf === undefined || member?.gang === undefined) return undefined;
    return replica.fetch(member.group).then((group) => {
      const gang = group?.decided.spec.progress?.gang;
      const go = gang?.members.includes(cleanupOf.id) ? gang.go : undefined;
      return go === undefined ? { kind: "ready" } : readyOn(go);
    });
  };
}

function readyOn(go: readonly Placement[], more?: Environment): Prepared {
  return {
    kind: "ready",
    environment: { BLANKET_HOSTS: go.map(({ host }) => host).join(","), ...more },
  };
}

async function waitAtBarrier(
  deps: GangBarrierDeps,
  starting: StartingAttempt,
  group: TaskId,
): Promise<Prepared> {
  const { ports, replica, session } = deps;
  const { task, attempt } = starting;
  if (starting.signal().aborted) return { kind: "unstarted" };
  try {
    await replica.commit(task, { ...task.working, ready: { attempt, boot: session.boot } });
  } catch {
    // The store is reloaded after a failed write, and recovery then releases the attempt.
    return { kind: "abandoned" };
  }
  let go = await decision(deps, starting, group);
  const own = go && (await interfaceVariable(deps, starting, go));
  // The gang may be stopped while this member waits for rank 0.
  for (; go !== undefined; go = await decision(deps, starting, group)) {
    const exposed = await portsOfRank0(deps, starting, group);
    if (exposed) return readyOn(go, { ...own, ...portVariables(exposed, "BLANKET_RANK0_") });
    await sleep(ports.clock, portsCheckMs);
  }
  if (!starting.signal().aborted)
    await sleep(ports.clock, backoffMs(releaseBackoffMs, attempt - 1));
  return { kind: "unstarted" };
}

async function interfaceVariable(
  { ports }: GangBarrierDeps,
  { task }: StartingAttempt,
  go: readonly Placement[],
): Promise<Environment> {
  const rank = task.working.decided.spec.member?.index ?? 0;
  const host = go[rank]?.host;
  if (host === undefined || ports.interfaceOf === undefined) return {};
  const peer = go.find((other) => other.host !== host)?.host ?? host;
  try {
    return { BLANKET_INTERFACE: await ports.interfaceOf(host, peer) };
  } catch (error) {
    ports.log.warn("could not set BLANKET_INTERFACE", { task: task.id, host, error });
    return {};
  }
}

/** Undefined until they are known. The other ranks read them from the start of rank 0. */
async function portsOfRank0(
  { replica, runs }: GangBarrierDeps,
  { task, attempt }: StartingAttempt,
  group: TaskId,
): Promise<Readonly<Record<string, number>> | undefined> {
  if (task.working.decided.spec.ports === undefined) return {};
  const gang = replica.live(group)?.published?.decided.spec.progress?.gang;
  if (gang === undefined) return undefined;
  const id = gang.members[0];
  const placement = gang.go?.[0];
  if (id === undefined || placement === undefined) return undefined;
  if (id === task.id)
    return runs.ofTask(id).find((run) => run.attempt === attempt)?.journal.reserved?.ports ?? {};
  const record = await replica.fetch(id).catch(undefinedIf("RECORD_DAMAGED", "STORE_UNAVAILABLE"));
  return record && portsOfStart(record, placement.attempt);
}

function portsOfStart(record: TaskRecord, attempt: number) {
  const started = record.started[attempt];
  if (started !== undefined) return started.ports ?? {};
  // With `creates`, it can succeed without running. Any other end may arrive before its start.
  const outcome = finalOutcome(record);
  return outcome && outcomeCause(outcome) === "already-exists" ? {} : undefined;
}

/** Resolves with the gang's placements if this attempt is among them. */
function decision(
  deps: GangBarrierDeps,
  { task, attempt, signal }: StartingAttempt,
  group: TaskId,
): Promise<GangTry["go"]> {
  const { ports, replica } = deps;
  return new Promise((resolve) => {
    function check(): void {
      const record = replica.live(group)?.published;
      const isOver = record === undefined || record.forced || isCutOff(deps, record);
      const gang = isOver ? undefined : liveTry(record.decided);
      const verdict = signal().aborted ? "release" : verdictAtBarrier(gang, task.id, attempt);
      if (verdict === "wait") return;
      stopWatching();
      void timer.stop();
      signal().removeEventListener("abort", check);
      resolve(verdict === "go" ? gang?.go : undefined);
    }
    const stopWatching = replica.watch(group, check);
    const timer = createPeriodic(ports.clock, quorumCheckMs, check);
    timer.start();
    signal().addEventListener("abort", check);
    check();
  });
}

/** The other members count this node as lost by now, so it need not keep its slot for them. */
function isCutOff({ members }: GangBarrierDeps, group: TaskRecord): boolean {
  const voters = votersOf(group);
  const recent = voters.filter((voter) => (members.awayMs(voter) ?? 0) < ownerAwayMs);
  return recent.length < quorum(voters.length);
}
