// Decides which of a task's processes get SIGTERM first.

export interface TaskProcess {
  readonly pid: number;
  readonly parent: number;
  /** The kernel's name for it, and the base name of its first argument. */
  readonly names: readonly string[];
  readonly catchesTerm: boolean;
  /** Identifies the file behind stdin. Undefined for a device. */
  readonly input: string | undefined;
  /** The same for stdout and stderr. */
  readonly outputs: readonly string[];
}

export interface StopOrder<Process> {
  /** They catch SIGTERM. Processes that are not in `first` wait for them to exit. */
  readonly programs: readonly Process[];
  /** These get SIGTERM now. Parents come first, so that no shell sees its child die. */
  readonly first: readonly Process[];
  /** These get SIGSTOP now, and SIGTERM with the pipeline. */
  readonly paused: readonly Process[];
  /** These usually end by themselves after the programs, and get a moment to do so. */
  readonly pipeline: readonly Process[];
  /** The pipeline waits for these: shells with traps, and the processes in a container. */
  readonly traps: readonly Process[];
}

/** They would start their next command, and need not pass SIGTERM on even if they catch it. */
const shells = /^-?(sh|ash|bash|dash|zsh|ksh|ksh93|mksh|csh|tcsh|fish|busybox|g?make|npm( .*)?)$/;
/**
 * They catch SIGTERM, and end with their command. timeout and torchrun (`pt_elastic`) would pass it
 * to the program's whole process group, and the others could pass it to those two.
 */
const launchers = /^(timeout|torchrun|pt_elastic|uvx?|pixi|conda|mamba|micromamba)$/;
/** They take the container away once its first process exits, while others may still be saving. */
const runtimes = /^(Apptainer runtime parent.*|appinit)$/;
/** As children of a runtime, they serve the files of its image. */
const imageServers = /^(squashfuse(_ll)?|fuse-overlayfs|fuse2fs|gocryptfs)$/;

/**
 * A program is an outermost process that catches SIGTERM, and is neither a shell nor a launcher. It
 * keeps its descendants, its pipeline and its launchers. All other processes are signalled with it.
 *
 * On a terminal, the death of the shell would send SIGHUP to the program, so the shell is paused.
 * Apptainer is always paused, and keeps its image until the processes inside have exited.
 */
export function stopOrder<Process extends TaskProcess>(
  processes: readonly Process[],
  isOnTerminal: boolean,
): StopOrder<Process> {
  const { all, above, below, readers, writers } = relationsOf(processes);
  const { holders, helpers, inside } = containersOf(all, below);
  const mayBeProgram = (one: Process) => handlesTerm(one) && !helpers.has(one);
  const outermost = all.filter((one) => mayBeProgram(one) && !above(one).some(mayBeProgram));
  const downstream = new Map(outermost.map((one) => [one, reach([one], readers)]));
  const feeds = (from: Process, to: Process) => downstream.get(from)?.has(to) === true;
  // Filters such as pv and sort catch SIGTERM too.
  const programs = outermost.filter(
    (one) => !outermost.some((other) => feeds(other, one) && !feeds(one, other)),
  );

  const around = new Set(programs.flatMap(above));
  const front = new Set([...programs, ...around]);
  const family = reach(programs, below);
  const fed = reach(front, readers);
  const feeding = [...reach(front, writers)].filter((one) => !front.has(one));
  const draining = reach(
    [...fed].filter((one) => !front.has(one)),
    below,
  );
  const waiting = [...around].filter((one) => isNamed(one, launchers));
  // A program that has started a container may want to stop it.
  const held = holders.filter((one) => !family.has(one));
  const exposed = isOnTerminal ? new Set([...around, ...held.flatMap(above)]) : [];
  const paused = [...held, ...[...exposed].filter((one) => !one.catchesTerm)];
  const serving = [...helpers].filter((one) => !family.has(one));
  const pipeline = [...draining, ...waiting, ...paused, ...serving];
  const kept = new Set([...family, ...reach(feeding, below), ...pipeline]);
  for (const program of programs) kept.delete(program);
  const traps = [...[...around].filter((one) => one.catchesTerm), ...inside]
    .filter((one) => !kept.has(one))
    .filter((one) => [...above(one), ...readers(one)].some((other) => kept.has(other)))
    // It would never exit while it waits for a paused child.
    .filter((one) => !paused.flatMap(above).includes(one));
  return { programs, first: all.filter((one) => !kept.has(one)), paused, pipeline, traps };
}

function containersOf<Process extends TaskProcess>(
  all: readonly Process[],
  below: (one: Process) => readonly Process[],
) {
  const isServer = (one: Process) => isNamed(one, imageServers);
  const isCommand = (one: Process) => !isServer(one) && !isNamed(one, runtimes);
  const commandsIn = (one: Process) => [...reach([one], below)].filter(isCommand);
  // An empty container has nothing to wait for.
  const holders = all.filter((one) => isNamed(one, runtimes) && commandsIn(one).length > 0);
  const helpers = new Set([...holders, ...holders.flatMap(below).filter(isServer)]);
  return { holders, helpers, inside: holders.flatMap(commandsIn) };
}

function handlesTerm(one: TaskProcess): boolean {
  return one.catchesTerm && !isNamed(one, shells) && !isNamed(one, launchers);
}

function isNamed({ names }: TaskProcess, pattern: RegExp): boolean {
  return names.some((name) => pattern.test(name));
}

function relationsOf<Process extends TaskProcess>(processes: readonly Process[]) {
  const byPid = Map.groupBy(processes, ({ pid }) => pid);
  const byParent = Map.groupBy(processes, ({ parent }) => parent);
  const byInput = Map.groupBy(processes, ({ input }) => input);
  const parentOf = ({ parent }: Process) => byPid.get(parent) ?? [];
  const below = ({ pid }: Process) => byParent.get(pid) ?? [];
  const roots = processes.filter(({ parent }) => !byPid.has(parent));
  return {
    /** Parents first. */
    all: [...reach(roots, below)],
    above: (one: Process) => [...reach(parentOf(one), parentOf)],
    below,
    readers: ({ outputs }: Process) => outputs.flatMap((file) => byInput.get(file) ?? []),
    writers: ({ input }: Process) =>
      input === undefined ? [] : processes.filter(({ outputs }) => outputs.includes(input)),
  };
}

/** The starting points, and all that `next` leads to from them. */
function reach<Item>(from: Iterable<Item>, next: (item: Item) => readonly Item[]): Set<Item> {
  const found = new Set(from);
  for (const item of found) for (const other of next(item)) found.add(other);
  return found;
}
