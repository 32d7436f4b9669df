import { sameData } from "../../core/compare.ts";
import { BlanketError } from "../../core/errors.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { Wake } from "../../core/membership/member.ts";
import {
  begunWake,
  failedWake,
  notTried,
  packetsAtMs,
  succeededWake,
  wakeAfterMs,
  wakeMsMax,
} from "../../core/membership/wake.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { Power } from "../../ports/power.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { errorMessage, isCaughtUp, type Session } from "../base/session.ts";
import { callNode } from "../membership/call-node.ts";
import { findNode } from "../membership/find-node.ts";
import type { Announce } from "../membership/membership-loop.ts";
import {
  findWakeable,
  needsDigest,
  type Wakeable,
  wakeableMachines,
} from "../membership/wakeable.ts";
import {
  dataInState,
  type Demand,
  type DemandDeps,
  demandsFor,
  lacksOnlyMachine,
} from "./demand.ts";

interface WakerDeps extends DemandDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly announce: Announce;
}

/**
 * Wakes the machines on this node's subnets for waiting tasks, and announces each try.
 * @see docs/protocol.md#waking-a-machine
 */
export interface Waker extends Loop {
  /**
   * Has the machine woken, even during a pause or a cordon, unless it is on or being woken.
   * @throws NODE_UNKNOWN, TRANSITION_ILLEGAL, NODE_AWAY
   */
  readonly wake: (nameOrId: string) => Promise<NodeId>;
  /** The same, for a node that has chosen this one as the sender. @throws TRANSITION_ILLEGAL */
  wakeFromHere(machine: NodeId): void;
}

/** This node's try to wake one machine. */
interface Try {
  readonly wake: Wake;
  /** Undefined if a user has asked for it. */
  readonly task: TaskId | undefined;
  readonly isForData: boolean;
  packets: number;
  hasCome: boolean;
}

interface State {
  readonly deps: WakerDeps;
  readonly tries: Map<NodeId, Try>;
  /** Since when each task that a sleeping machine could run has lacked only that (monotonic). */
  waitingSince: Map<TaskId, number>;
}

const roundEveryMs = 2_000;

export function createWaker(deps: WakerDeps): Waker {
  const { ports, options } = deps;
  const { power } = ports;
  const state: State = { deps, tries: new Map(), waitingSince: new Map() };

  function wakeFromHere(id: NodeId): void {
    const machine = toWake(deps, id);
    if (machine !== undefined) begin(state, machine, undefined);
  }

  const rounds = power && createPeriodic(ports.clock, roundEveryMs, () => round(state, power));
  return {
    start() {
      if (power) noteOwnInterfaces(deps, power);
      rounds?.start();
    },
    stop: () => rounds?.stop(),
    wakeFromHere,
    async wake(nameOrId) {
      const id = findNode(deps, nameOrId);
      const sender = toWake(deps, id)?.sender;
      if (sender === options.nodeId) wakeFromHere(id);
      else if (sender !== undefined) await callNode(deps, sender, { kind: "wake", id }, "done");
      return id;
    },
  };
}

/** Undefined if there is nothing to do. @throws TRANSITION_ILLEGAL */
function toWake({ members }: WakerDeps, id: NodeId): Wakeable | undefined {
  if (members.isAlive(id)) return undefined;
  const machine = findWakeable(members, id);
  if (machine !== undefined) return machine.isWaking ? undefined : machine;
  const name = members.nameOf(id);
  const why = members.find(id)?.member.wakeOnLan
    ? "no live node is on its subnet"
    : "it lacks the setting wake_on_lan";
  const message = `${name} cannot be woken, because ${why}; turn it on yourself.`;
  throw new BlanketError("TRANSITION_ILLEGAL", message, { node: name });
}

function round(state: State, power: Power): void {
  const { deps, tries } = state;
  noteOwnInterfaces(deps, power);
  if (!isCaughtUp(deps.session)) return;
  noteNeighbours(deps, power);
  for (const [id, attempt] of tries) advance(state, id, attempt);
  wakeForTasks(state);
}

/** An interface gets its address late in a boot, and may lose it just before a suspend. */
function noteOwnInterfaces({ options, session, announce }: WakerDeps, power: Power): void {
  if (!options.wakeOnLan) return;
  const found = power.wiredInterfaces();
  const interfaces = found.length > 0 ? found : (session.powerFacts?.wakeOnLan ?? []);
  if (sameData(interfaces, session.powerFacts?.wakeOnLan)) return;
  session.powerFacts = { ...session.powerFacts, wakeOnLan: interfaces };
  announce();
}

/** Announces an entry for each machine that this node could wake. */
function noteNeighbours(deps: WakerDeps, power: Power): void {
  const { options, session, members } = deps;
  const entries = members.all().flatMap(({ member: { id, wakeOnLan }, status }) => {
    if (wakeOnLan === undefined || id === options.nodeId || status === "retired") return [];
    const known = session.powerFacts?.wakes?.[id];
    // A machine that has just booted may not have found its interface yet.
    if (wakeOnLan.length === 0 ? !known : !wakeOnLan.some(power.isOnSubnetOf)) return [];
    const wake = known ?? notTried;
    // Someone has turned it on, and may have repaired it.
    const isBack = wake.state === "no-answer" && members.isAlive(id);
    return [[id, isBack ? { ...wake, until: 0 } : wake] as const];
  });
  setWakes(deps, Object.fromEntries(entries.slice(0, limits.memberWakesMax)));
}

function setWakes({ session, announce }: WakerDeps, wakes: Readonly<Record<string, Wake>>): void {
  if (sameData(wakes, session.powerFacts?.wakes ?? {})) return;
  session.powerFacts = { ...session.powerFacts, wakes };
  announce();
}

function setWake(deps: WakerDeps, id: NodeId, wake: Wake): void {
  setWakes(deps, { ...deps.session.powerFacts?.wakes, [id]: wake });
}

function wakeForTasks(state: State): void {
  const { deps } = state;
  const machines = wakeableMachines(deps.members);
  const isMine = ({ sender, isWaking }: Wakeable) => sender === deps.options.nodeId && !isWaking;
  const now = deps.ports.clock.monotonic();
  const waitingSince = new Map<TaskId, number>();
  for (const demand of machines.some(isMine) ? demandsFor(deps, machines) : []) {
    const { id } = demand.record;
    const since = state.waitingSince.get(id) ?? now;
    waitingSince.set(id, since);
    const isDue = demand.isUrgent || now - since >= wakeAfterMs;
    const due = isDue ? demand.machines.filter(isMine) : [];
    for (const machine of due) begin(state, machine, demand);
    // The next round sees that other tasks can wait for these machines.
    if (due.length > 0) return;
  }
  state.waitingSince = waitingSince;
}

function begin(state: State, { seen, wake: last }: Wakeable, demand: Demand | undefined): void {
  const { deps } = state;
  const { id, name } = seen.member;
  const task = demand?.record.id;
  const attempt = {
    wake: begunWake(last, deps.members.time()),
    task,
    isForData: demand?.isForData === true,
    packets: 0,
    hasCome: false,
  };
  deps.ports.log.info("waking a machine", { node: name, ...(task && { task }) });
  state.tries.set(id, attempt);
  setWake(deps, id, attempt.wake);
  advance(state, id, attempt);
}

function advance(state: State, id: NodeId, attempt: Try): void {
  const { deps } = state;
  const { members, ports } = deps;
  const { wake } = attempt;
  const now = members.time();
  attempt.hasCome ||= members.isAlive(id);
  if (attempt.hasCome && isServed(deps, id, attempt)) return end(state, id, succeededWake(wake));
  if (now >= wake.until) {
    const failed = failedWake(wake, now, attempt.hasCome ? declinedBy(deps, id) : undefined);
    ports.log.warn("could not wake a machine", { node: members.nameOf(id), cause: failed.state });
    return end(state, id, failed);
  }
  const packetAt = wake.until - wakeMsMax + (packetsAtMs[attempt.packets] ?? Infinity);
  if (attempt.hasCome || now < packetAt) return;
  attempt.packets += 1;
  sendPackets(deps, id);
}

function sendPackets({ ports: { power, log }, members }: WakerDeps, id: NodeId): void {
  for (const target of members.find(id)?.member.wakeOnLan ?? []) {
    if (!power?.isOnSubnetOf(target)) continue;
    power.sendMagicPacket(target).catch((error: unknown) => {
      log.warn("failed to send a Wake-on-LAN packet", { ...target, reason: errorMessage(error) });
    });
  }
}

/** Whether the machine has taken some task or moves its data, or the task no longer needs it. */
function isServed(deps: WakerDeps, id: NodeId, { task, isForData }: Try): boolean {
  const { replica } = deps;
  const record = task && replica.live(task)?.published;
  if (record === undefined || !lacksOnlyMachine(deps, record)) return true;
  if (isForData) return dataInState(deps, record, "stalled").length === 0;
  if (dataInState(deps, record, "fetching").length > 0) return true;
  return [...replica.rows.bucket("claimed")].some(({ node }) => node === id);
}

/** The digests of the needs of all tasks that would wake the machine again. */
function declinedBy(deps: WakerDeps, id: NodeId): readonly string[] {
  const seen = deps.members.find(id);
  if (seen === undefined) return [];
  const machine = { seen, wake: notTried, sender: deps.options.nodeId, isWaking: false };
  const digests = new Set<string>();
  for (const { record } of demandsFor(deps, [machine]))
    digests.add(needsDigest(deps.ports.hash, needsOf(record.decided.spec)));
  return [...digests];
}

/** Waits begin again, so that the machine can take more tasks before they wake another. */
function end(state: State, id: NodeId, wake: Wake): void {
  state.tries.delete(id);
  state.waitingSince.clear();
  setWake(state.deps, id, wake);
}
