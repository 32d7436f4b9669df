// The umask and the soft resource limits of the caller of `run --here`. The shell that enters the
// task's directory applies them. It already runs as the task's user, under a keeper of any version,
// and once for each item of a pack.

import type { Environment } from "./environment.ts";

/** Clients add this to the caller's environment, as in `uid=1000 umask=027 stack=unlimited`. */
export const callerVariable = "BLANKET_CALLER";

interface Limit {
  /** As in prlimit(1). */
  readonly name: string;
  /** As in /proc/PID/limits. */
  readonly label: string;
  /** The option of bash's `ulimit`, and its unit. */
  readonly flag: string;
  readonly unitBytes?: number;
  /** The same for other shells, and for bash in POSIX mode, if they differ. */
  readonly posixFlags?: readonly string[];
  readonly posixUnitBytes?: number;
}

/** The last two could keep the shell from asking for a hard limit. */
const knownLimits: readonly Limit[] = [
  { name: "cpu", label: "cpu time", flag: "t" },
  { name: "fsize", label: "file size", flag: "f", unitBytes: 1024, posixUnitBytes: 512 },
  { name: "core", label: "core file size", flag: "c", unitBytes: 1024, posixUnitBytes: 512 },
  { name: "data", label: "data size", flag: "d", unitBytes: 1024 },
  { name: "stack", label: "stack size", flag: "s", unitBytes: 1024 },
  { name: "rss", label: "resident set", flag: "m", unitBytes: 1024 },
  { name: "memlock", label: "locked memory", flag: "l", unitBytes: 1024 },
  { name: "as", label: "address space", flag: "v", unitBytes: 1024 },
  { name: "sigpending", label: "pending signals", flag: "i" },
  { name: "msgqueue", label: "msgqueue size", flag: "q" },
  { name: "nice", label: "nice priority", flag: "e" },
  { name: "rtprio", label: "realtime priority", flag: "r" },
  { name: "nofile", label: "open files", flag: "n" },
  { name: "nproc", label: "processes", flag: "u", posixFlags: ["p", "u"] },
];

type Settings = Readonly<Record<string, string | undefined>>;

/** Reads the text of /proc/PID/limits. */
export function softLimitsIn(text: string): Settings {
  const valueOf = (label: string) => new RegExp(`^Max ${label} +(\\w+)`, "m").exec(text)?.[1];
  return Object.fromEntries(knownLimits.map(({ name, label }) => [name, valueOf(label)]));
}

/** The value of `callerVariable`. */
export function callerText(settings: Settings): string {
  const known = Object.entries(settings).filter(([, value]) => value !== undefined);
  return known.map((pair) => pair.join("=")).join(" ");
}

/** Accepts unknown names, which a later client may send. */
const settingPattern = /^(?:umask=0?[0-7]{1,3}|(?!umask=)[a-z]+=(?:\d{1,20}|unlimited))$/;

/** Undefined if the environment has no `callerVariable`, or a valid one. */
export function callerProblem(given: Environment): string | undefined {
  const words = given[callerVariable]?.split(" ") ?? [];
  const at = words.findIndex((word) => !settingPattern.test(word));
  if (at < 0) return undefined;
  return `word ${at + 1} of ${callerVariable} is invalid; write it like "umask=027 nofile=1024 stack=unlimited".`;
}

/**
 * The variables that `applyCallerScript` reads. The umask is only for a task that runs as the
 * caller, by account or by uid: another user's private files would be of no use.
 */
export function scriptVariables(given: Environment, runsAsCaller: boolean): Environment {
  const words = given[callerVariable]?.split(" ").filter((word) => settingPattern.test(word));
  if (words === undefined) return {};
  const settings: Settings = Object.fromEntries(words.map((word) => word.split("=")));
  const forBash: string[] = [];
  const forPosix: string[] = [];
  for (const { name, flag, unitBytes, posixFlags = [flag], posixUnitBytes } of knownLimits) {
    const value = settings[name];
    if (value === undefined) continue;
    forBash.push(`${flag}=${inUnits(value, unitBytes)}`);
    const posixValue = inUnits(value, posixUnitBytes ?? unitBytes);
    forPosix.push(...posixFlags.map((each) => `${each}=${posixValue}`));
  }
  const { umask, uid } = settings;
  const user = runsAsCaller ? "any" : uid;
  return {
    BLANKET_BASH_LIMITS: forBash.join(" "),
    BLANKET_LIMITS: forPosix.join(" "),
    ...(umask !== undefined && user !== undefined && { BLANKET_UMASK: `${user}=${umask}` }),
  };
}

function inUnits(value: string, unit = 1): string {
  const amount = Number(value);
  return Number.isSafeInteger(amount) ? String(Math.ceil(amount / unit)) : "unlimited";
}

/**
 * Shell code that sets only soft limits, so not even root exceeds the node's hard ones. It starts
 * no process in bash, and leaves no variable behind.
 */
export function applyCallerScript(isBash: boolean): string {
  const flag = '"-${BLANKET_LIMIT%=*}"';
  const toHardLimit = isBash
    ? `ulimit -S ${flag} hard`
    : `{ ulimit -H ${flag} && ulimit -S ${flag} "$(ulimit -H ${flag})"; }`;
  const uid = isBash ? "$EUID" : "$(command -p id -u)";
  const steps = [
    `case $BLANKET_UMASK in "") ;; any=* | "${uid}"=*) umask "\${BLANKET_UMASK#*=}" ;; esac`,
    ...(isBash ? ["[ -o posix ] || BLANKET_LIMITS=$BLANKET_BASH_LIMITS"] : []),
    "for BLANKET_LIMIT in $BLANKET_LIMITS",
    `do ulimit -S ${flag} "\${BLANKET_LIMIT#*=}" || ${toHardLimit}`,
    "done >/dev/null 2>&1",
    "unset BLANKET_UMASK BLANKET_BASH_LIMITS BLANKET_LIMITS BLANKET_LIMIT",
  ];
  return `{ ${steps.join("; ")}; }`;
}
