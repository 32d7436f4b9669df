/** What `/proc/<pid>/stat` says of a process, as far as Blanket needs it. */
export interface ProcessStat {
  readonly pid: number;
  /** `R`, `S`, `D`, `T` (stopped), `Z` (a zombie: it has ended) … */
  readonly state: string;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  /** The device number of its controlling terminal, or 0. */
  readonly terminal: number;
  /** Of a zombie: 1, unless only its main thread has ended. */
  readonly threads: number;
  /**
   * Ticks after the kernel's start: with the pid it names a process for as long as a kernel runs.
   */
  readonly startTicks: number;
  /** User and system time, including that of the children which it has waited for. */
  readonly cpuTicks: number;
  /** The part of `cpuTicks` that those children used. */
  readonly reapedTicks: number;
}

/** On all machines that Node runs on. */
export const msPerTick = 10;

/** Places of fields after the command's name, which may itself hold spaces and brackets. */
const stateField = 0;
const parentField = 1;
const groupField = 2;
const sessionField = 3;
const terminalField = 4;
const ownTimeField = 11;
const reapedTimeField = 13;
const threadsField = 17;
const startField = 19;

/** Reads one `/proc/<pid>/stat` (proc_pid_stat(5)); undefined where it is cut short. */
export function parseProcessStat(text: string): ProcessStat | undefined {
  const nameEnd = text.lastIndexOf(")");
  const fields = text.slice(nameEnd + 2).split(" ");
  const state = fields[stateField];
  const startTicks = Number(fields[startField]);
  const pid = Number.parseInt(text, 10);
  if (nameEnd < 0 || state === undefined || !(startTicks >= 0) || !(pid > 0)) return undefined;
  // User time is followed by system time.
  const timeAt = (field: number): number => Number(fields[field]) + Number(fields[field + 1]);
  return {
    pid,
    state,
    parent: Number(fields[parentField]),
    group: Number(fields[groupField]),
    session: Number(fields[sessionField]),
    terminal: Number(fields[terminalField]),
    threads: Number(fields[threadsField]),
    startTicks,
    cpuTicks: timeAt(ownTimeField) + timeAt(reapedTimeField),
    reapedTicks: timeAt(reapedTimeField),
  };
}

/** Whether the process can still do something: a stopped one can, an ended one can't. */
export function isLive({ state, threads }: ProcessStat): boolean {
  return (state !== "Z" || threads > 1) && state !== "X" && state !== "x";
}
