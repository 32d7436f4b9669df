// Decides who uses a card. Only processes and memory are evidence: an idle card can report a load
// of 100 %.

import { limits } from "../limits.ts";
import { programName, type SmiCard, type SmiProcess } from "./smi.ts";
import type { GpuOtherView } from "./view.ts";

export interface ProcessOrigin {
  readonly user: string;
  /** The pids and process groups of the process and its ancestors. */
  readonly lineage: readonly number[];
  /** Their values of `BLANKET_TASK_ID`. */
  readonly taskIds: readonly string[];
  /** It is in a container whose variables the node may not read. */
  readonly isInClosedContainer: boolean;
  /** If it is in a container: the lineages of all clients such as `docker run` at its start. */
  readonly clientLineages?: readonly number[];
}

export interface GpuProcess extends SmiProcess {
  /** Absent if the process has ended, is hidden, or has a pid of another namespace. */
  readonly origin?: ProcessOrigin | undefined;
}

/** An attempt that runs on the node, or has just ended and may still have memory on a card. */
export interface GpuAttempt {
  readonly key: string;
  readonly id: string;
  /** The first processes of the attempt and of its `exec` commands. */
  readonly pids: readonly number[];
  readonly reserved: readonly string[];
  readonly isContainer: boolean;
  readonly hasEnded: boolean;
  /** It ended before the reading began, so it cannot have a process that was not seen before. */
  readonly hadEnded?: boolean;
}

export interface CardUse {
  /** The memory of each running attempt that reserves or uses the card, by its key. */
  readonly attempts: ReadonlyMap<string, number | undefined>;
  readonly others: readonly GpuOtherView[];
  /** The memory of `others`, and of attempts without a reservation. Undefined if there are none. */
  readonly outsideBytes: number | undefined;
  /** The program or task that has most of that memory, if it is known. */
  readonly outsider: string | undefined;
  /** Whether the attempts that reserve the card seem to compute. */
  readonly isActive: boolean;
  /** For each pid, the keys of the attempts that it may belong to. */
  readonly owners: ReadonlyMap<number, readonly string[]>;
  /** The memory that belongs to no listed process and to no attempt. */
  readonly backgroundBytes: number;
}

interface Evidence {
  readonly id: string;
  readonly card: SmiCard;
  readonly processes: readonly GpuProcess[];
  readonly attempts: readonly GpuAttempt[];
  readonly before: CardUse | undefined;
  /** `processes` lacks only the programs that draw. */
  readonly isComplete?: boolean | undefined;
}

interface OwnedProcess extends GpuProcess {
  readonly owners: readonly GpuAttempt[];
}

const desktopPrograms =
  /^(?:X|Xorg|Xwayland|Xvnc|(?:kwin|gnome|mutter|cosmic|xdg|snapd-desktop)[-_].+|plasmashell|cinnamon|xfwm4|sway|Hyprland|niri|weston|picom|nautilus|firefox(?:-bin|-esr)?|nxnode\.bin)$/;
/** Windows lists every program that has a window. The flag marks Chromium and Electron. */
const desktopCommands = /^[A-Za-z]:\\| --type=gpu-process/;

/** `nvidia-smi` names only a process's card, so a MIG instance gets just those of its tasks. */
export function processesOn({
  id,
  card,
  processes,
  attempts,
}: Omit<Evidence, "before">): readonly GpuProcess[] {
  const onCard = processes.filter(({ uuid }) => uuid === (card.parentUuid ?? card.uuid));
  if (card.parentUuid === undefined) return onCard;
  const holders = attempts.filter(({ reserved }) => reserved.includes(id));
  return onCard.filter(({ origin }) => origin && holders.some((each) => isFrom(origin, each)));
}

export function attributeCard(evidence: Evidence): CardUse {
  const { id, card, processes, attempts, before } = evidence;
  const holders = attempts.filter(({ reserved }) => reserved.includes(id));
  const hasDesktop = card.hasDisplay || processes.some(isDesktop);
  const owned = processes.map((each) => ({ ...each, owners: ownersOf(each, holders, evidence) }));
  const unlistedBytes = Math.max((card.memoryBytes ?? 0) - sumOf(processes), 0);
  // Memory that appears while a card is reserved belongs to its tasks.
  const backgroundBytes =
    holders.length === 0 ? unlistedBytes : Math.min(unlistedBytes, before?.backgroundBytes ?? 0);
  const others = [
    ...owned.filter((each) => isOutside(each, hasDesktop)).map(otherOf),
    // A desktop can be on a card that reports no display.
    ...unlistedUse(backgroundBytes, hasDesktop || evidence.isComplete === true),
  ];
  const spareBytes = card.memoryBytes === undefined ? undefined : unlistedBytes - backgroundBytes;
  const memory = memoryByAttempt(owned, holders, spareBytes);
  const strays = attempts
    .filter((attempt) => memory.has(attempt.key) && !holders.includes(attempt))
    // Every waiting task shows this, also to a token that may not see the other one.
    .map(({ key }) => ({ program: "a task with no reservation", memoryBytes: memory.get(key) }));
  const outside = [...others, ...strays].toSorted(largestFirst);
  const hasMemory = holders.some(({ key, hasEnded }) => !hasEnded && memory.get(key) !== 0);
  return {
    attempts: memory,
    others: others.toSorted(largestFirst).slice(0, limits.gpuOthersMax),
    outsideBytes: outside.length === 0 ? undefined : sumOf(outside),
    outsider: outside[0]?.program ?? undefined,
    isActive: hasMemory && (card.load ?? Infinity) > limits.gpuIdleLoadMax,
    owners: new Map(owned.map(({ pid, owners }) => [pid, owners.map(({ key }) => key)])),
    backgroundBytes,
  };
}

function ownersOf(
  process: GpuProcess,
  holders: readonly GpuAttempt[],
  { attempts, before }: Evidence,
): readonly GpuAttempt[] {
  const { origin } = process;
  const owner = origin && attempts.find((attempt) => isFrom(origin, attempt));
  if (owner !== undefined) return [owner];
  if (isDesktop(process)) return [];
  // A process that was there before a task, or long after it, is not that task's.
  const earlier = before?.owners.get(process.pid);
  if (earlier !== undefined) return attempts.filter(({ key }) => earlier.includes(key));
  const running = holders.filter(({ hadEnded }) => !hadEnded);
  if (origin === undefined) return running;
  // A daemon starts a container, so its processes do not descend from the task that asked for it.
  return running.filter(
    ({ isContainer, pids }) =>
      (isContainer && origin.isInClosedContainer) ||
      pids.some((pid) => origin.clientLineages?.includes(pid)),
  );
}

function isFrom({ taskIds, lineage }: ProcessOrigin, { id, pids }: GpuAttempt): boolean {
  return taskIds.includes(id) || pids.some((pid) => lineage.includes(pid));
}

function isDesktop({ command = "" }: GpuProcess): boolean {
  return desktopCommands.test(command) || desktopPrograms.test(programName(command));
}

function isOutside(process: OwnedProcess, hasDesktop: boolean): boolean {
  const { owners, command = "", memoryBytes = Infinity } = process;
  if (owners.length > 0 || isDesktop(process)) return false;
  // It serves the programs that share a card, and stays after they end.
  if (programName(command) === "nvidia-cuda-mps-server") return false;
  return !hasDesktop || memoryBytes > limits.gpuWindowBytesMax;
}

function otherOf({ pid, origin, command, memoryBytes }: GpuProcess): GpuOtherView {
  const program = command === undefined ? null : programName(command);
  return { pid, user: origin?.user ?? null, program, memoryBytes: memoryBytes ?? null };
}

/** In a container and on Windows, a card's memory may be the only sign of another program. */
function unlistedUse(bytes: number, mayBeDesktop: boolean): readonly GpuOtherView[] {
  if (bytes <= (mayBeDesktop ? limits.gpuDesktopBytesMax : limits.gpuDriverBytesMax)) return [];
  const memoryBytes = mayBeDesktop ? bytes - limits.gpuDesktopBytesMax : bytes;
  return [{ pid: null, user: null, program: null, memoryBytes }];
}

/** Memory that several attempts may own is divided evenly. */
function memoryByAttempt(
  processes: readonly OwnedProcess[],
  holders: readonly GpuAttempt[],
  spareBytes: number | undefined,
): CardUse["attempts"] {
  const memory = new Map<string, number | undefined>();
  function divide(bytes: number | undefined, among: readonly GpuAttempt[]): void {
    const running = among.filter(({ hasEnded }) => !hasEnded);
    for (const { key } of running) {
      const sum = memory.get(key);
      memory.set(key, bytes === undefined ? sum : (sum ?? 0) + Math.round(bytes / running.length));
    }
  }
  for (const { memoryBytes, owners } of processes) divide(memoryBytes, owners);
  const unmeasured = holders.filter(({ key }) => memory.get(key) === undefined);
  divide(spareBytes, unmeasured);
  return memory;
}

interface MemoryUser {
  readonly memoryBytes: number | null | undefined;
}

function largestFirst(a: MemoryUser, b: MemoryUser): number {
  return (b.memoryBytes ?? 0) - (a.memoryBytes ?? 0);
}

function sumOf(users: readonly MemoryUser[]): number {
  return users.reduce((sum, { memoryBytes }) => sum + (memoryBytes ?? 0), 0);
}
