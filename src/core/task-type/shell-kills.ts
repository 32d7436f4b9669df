// Which of its own background jobs a script may kill. Watching a job adds a process to it, which
// would get the signal instead, so these jobs stay as they are.

import { isJoining, type PlacedCall } from "./command-words.ts";

export interface Kills {
  /** The last commands of the jobs that a `kill` may reach. */
  readonly jobs: ReadonlySet<PlacedCall>;
  /** Whether a `kill` may get another job than a simple command. */
  readonly reachesCompoundJob: boolean;
}

interface Kill {
  /** The index of its call. */
  readonly at: number;
  /** The indexes of the jobs that it names by a variable. Undefined if it may reach any job. */
  readonly targets: readonly number[] | undefined;
}

/** An option, a redirection, the shell, or its whole process group. */
const noJob = /^(?:-\w+|[\d&]?>.*|0|"?-?\$\$"?)$/;

export function killsOf(calls: readonly PlacedCall[], hasFunctions: boolean): Kills {
  const kills = calls.flatMap((call, at) =>
    killedWords(call).map((word) => ({ at, targets: jobsIn(word, calls) })),
  );
  // A function or a signal's trap may run at any time, and a signal also interrupts `wait`.
  const isInOrder = !hasFunctions && calls.filter(isTrap).every(isExitTrap);
  function reaches({ at, targets }: Kill, job: number): boolean {
    if (targets?.includes(job) === false) return false;
    const waitAt = isInOrder ? waitFor(job, calls) : undefined;
    return waitAt === undefined || (at < waitAt && !isTrap(calls[at]));
  }
  const jobs = calls.filter(
    ({ after }, job) => after === "&" && kills.some((kill) => reaches(kill, job)),
  );
  return {
    jobs: new Set(jobs),
    reachesCompoundJob: kills.some(
      ({ targets }) => !targets?.every((at) => isSimpleJob(calls[at])),
    ),
  };
}

export function isSimpleJob(call: PlacedCall | undefined): boolean {
  return (
    call?.after === "&" && !isJoining(call.before) && !/^(?:\}|done|fi|esac)?$/.test(call.first)
  );
}

function isTrap(call: PlacedCall | undefined): boolean {
  return call?.program === "trap";
}

function isExitTrap({ words }: PlacedCall): boolean {
  return words.length === 2 && words[1] === "EXIT";
}

/** Text in quotes counts too, because it may be a trap's code. `kill -0` sends no signal. */
function killedWords({ program = "", words }: PlacedCall): readonly string[] {
  return [...[program, ...words].join(" ").matchAll(/\bkill\b(?! -0 )([^\n;|']*)/g)]
    .flatMap(([, rest = ""]) => rest.trim().split(/\s+/))
    .filter((word) => !noJob.test(word));
}

/** The jobs whose pid this word may be, as in `monitor & pid=$!`. Undefined if that is unknown. */
function jobsIn(word: string, calls: readonly PlacedCall[]): readonly number[] | undefined {
  const name = word.replaceAll(/["${}]/g, "");
  const places = calls.flatMap(({ first }, at) =>
    first.startsWith(`${name}=`) && !/=["'0]*$/.test(first) ? at : [],
  );
  const isKnown = places.length > 0 && places.every((at) => savesPid(calls[at]));
  return isKnown ? places.map((at) => at - 1) : undefined;
}

function savesPid(call: PlacedCall | undefined): boolean {
  return call?.before === "&" && /^\w+\+?=["(]*\$![")]*$/.test(call.first);
}

/** The index of a `wait` for this job, if the script only prints or starts jobs before that. */
function waitFor(job: number, calls: readonly PlacedCall[]): number | undefined {
  const at = calls.findIndex((call, index) => index > job && !isPassing(call));
  const wait = calls[at];
  if (wait?.first !== "wait" || isJoining(wait.before) || wait.launchers.length > 0)
    return undefined;
  const [word] = wait.words;
  if (word === undefined) return at;
  const passed = calls.slice(job + 1, at);
  // A loop has started more jobs than one pid names.
  if (passed.some(({ first }) => first === "done")) return undefined;
  const isJob = /^"?\$!"?$/.test(word)
    ? passed.every(({ after }) => after !== "&")
    : jobsIn(word, calls)?.join(" ") === String(job);
  return isJob ? at : undefined;
}

function isPassing(call: PlacedCall): boolean {
  const { first, after, launchers } = call;
  const isPlain = after === "&" || after === "|" || first === "done" || first === "echo";
  return launchers.length === 0 && (isPlain || savesPid(call));
}
