import type { AutoSlots } from "../membership/health.ts";

/** The state of the machine over the last few seconds. */
export interface MachineLoad {
  readonly cpus: number;
  /** CPUs that were busy with anything but this node and its tasks. May be a fraction. */
  readonly otherCpus: number;
  readonly availableBytes: number;
  readonly totalBytes: number;
}

/** Decides the slots of a node with `slots = "auto"`, from one measurement after another. */
export interface SlotController extends AutoSlots {
  readonly cause: "unmeasured" | "cpu" | "memory";
  /** The slots that the latest measurements allowed, oldest first. */
  readonly recent: readonly number[];
}

/** The owner of the machine should get it back quickly, and keep it during a short pause. */
const samplesToLower = 2;
const samplesToRaise = 5;
/** The share of a CPU that other programs may use. The gap between the two prevents flapping. */
const slack = { keep: 0.5, gain: 0.3 };
/** Below `low` of its memory, the node goes to its minimum. It stays there until `recovered`. */
const memoryShare = { low: 0.1, recovered: 0.15 };

export function startSlotController(min: number, max: number): SlotController {
  const reason = min < max ? "it has not measured the machine's load yet" : "";
  return { min, max, current: min, reason, cause: "unmeasured", recent: [] };
}

export function stepSlotController(state: SlotController, load: MachineLoad): SlotController {
  const { min, current, cause } = state;
  const share = cause === "memory" ? memoryShare.recovered : memoryShare.low;
  if (load.availableBytes < load.totalBytes * share) {
    const reason = `less than ${memoryShare.recovered * 100} % of its memory is available`;
    return { ...settle(state, min, "memory", reason), recent: [min] };
  }
  const gained = slotsFor(state, load, slack.gain);
  const allowed = gained > current ? gained : Math.min(current, slotsFor(state, load, slack.keep));
  const recent = [...state.recent, allowed].slice(-samplesToRaise);
  const next = cause === "unmeasured" ? allowed : agreedBy(recent, current);
  // The reason is gossiped, so it changes only with the slots or the cause.
  const isSame = next === current && (cause === "cpu" || allowed > current);
  if (isSame) return { ...state, recent };
  const used = Math.round(load.otherCpus * 10) / 10;
  const reason = `other programs are using about ${used} of ${load.cpus} CPUs`;
  return { ...settle(state, next, "cpu", reason), recent };
}

/** One slot for each spare CPU, or proportionally more if the maximum exceeds the CPUs. */
function slotsFor({ min, max }: SlotController, load: MachineLoad, tolerated: number): number {
  const spareCpus = Math.floor(load.cpus - load.otherCpus + tolerated);
  const slots = Math.floor((spareCpus * Math.max(load.cpus, max)) / load.cpus);
  return Math.min(max, Math.max(min, slots));
}

function agreedBy(recent: readonly number[], current: number): number {
  const lower = Math.max(...recent.slice(-samplesToLower));
  if (lower < current) return lower;
  return recent.length < samplesToRaise ? current : Math.max(current, Math.min(...recent));
}

function settle(
  state: SlotController,
  current: number,
  cause: SlotController["cause"],
  reason: string,
): SlotController {
  return { ...state, current, cause, reason: current < state.max ? reason : "" };
}
