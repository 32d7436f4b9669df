/**
 * The shell script that is the container's first process. It restores the task's variables, runs
 * the command, and writes a report, because the client's exit code is ambiguous and the container's
 * cgroup is gone by the time the client exits.
 */

import { oomNotice } from "../../core/resources/breach.ts";
import type { RunLimits } from "../../core/resources/enforcement.ts";
import { termFallbackLines } from "../../core/stream/terminfo.ts";
import { noteJobsFunction } from "../../core/task-type/shell-traps.ts";
import { quoteWord } from "../../core/task-type/template.ts";
import type { DriverRequest } from "../../ports/driver.ts";
import { quoted, Refusal } from "./options.ts";

/** Where the report is mounted. */
export const reportPath = "/.blanket-report";

/** The home directory of a user for whom the image has none. */
export const homePath = "/tmp/home";

/** Below /sys/fs/cgroup: the names of v2, then those of v1. */
const settingFiles = [
  "pids.current pids.max memory.max cpu.max",
  "pids/pids.current pids/pids.max memory/memory.limit_in_bytes cpu/cpu.cfs_quota_us",
].join(" ");
const counterFiles = [
  "pids.events memory.events memory.peak memory.stat cpu.stat",
  "pids/pids.events memory/memory.oom_control memory/memory.max_usage_in_bytes",
  "memory/memory.stat cpuacct/cpuacct.usage",
].join(" ");

/**
 * TERM goes to every process, as for any task, but never if the pids are those of the host. An
 * interactive shell ignores it, and needs HUP.
 */
export function stopScript(needsHangup: boolean): string {
  const hangUp = needsHangup ? " kill -HUP -1;" : "";
  return `[ -e /proc/1/root${reportPath} ] || exit; kill -TERM 1 -1;${hangUp} exit 0`;
}

/** Sends each signal in $@ to the processes of the `exec` whose id is $0. */
export const endExecScript = `for signal; do
  for file in $(grep -ls "BLANKET_EXEC=$0" /proc/[0-9]*/environ); do
    file=\${file#/proc/}; kill -$signal \${file%/environ}
  done
done; exit 0`;

/** The types' default executor, for images that may not have it. */
const bashOrSh = 'command -v bash >/dev/null && exec bash "$@"; exec /bin/sh "$@"';

export interface Entry {
  /** The arguments of /bin/sh. */
  readonly shellArguments: readonly string[];
  /** The task's values under neutral names, which mean nothing to the runtime's client. */
  readonly values: Readonly<Record<string, string>>;
  /** The names in `values` that hold secrets. */
  readonly masked: readonly string[];
}

const neutralName = (index: number): string => `BLANKET_VALUE_${index}`;

export interface EntryOptions {
  readonly isExec?: boolean;
  /** Those that the runtime enforces. */
  readonly limits?: RunLimits;
}

/** Without `user`, the runtime provides the name and the home. @throws Refusal */
export function entryOf(
  { argv, environment, masked = [], input, io }: DriverRequest,
  user: string | undefined,
  { isExec = false, limits = {} }: EntryOptions = {},
): Entry {
  const names = Object.keys(environment).filter((name) => !input?.inherited.includes(name));
  const odd = names.find((name) => !/^[A-Za-z_]\w*$/.test(name));
  if (odd !== undefined) throw new Refusal(`${quoted(odd)} is not a valid variable name.`);
  const executorAt = argv.at(-2) === "-c" ? Math.max(0, argv.length - 3) : 0;
  const command =
    argv[executorAt] === "bash" && input?.requiresBash !== true
      ? argv.toSpliced(executorAt, 1, "/bin/sh", "-c", bashOrSh, "sh")
      : argv;
  const setUp = restoreLines(names) + (io?.terminal ? `\n${termFallbackLines}` : "");
  return {
    shellArguments: [
      "-c",
      isExec ? `${accountLines(user)}\n${setUp}\nshift; exec "$@"` : scriptFor(setUp, user, limits),
      "blanket",
      command[executorAt] ?? "",
      ...command,
    ],
    values: Object.fromEntries(names.map((name, at) => [neutralName(at), environment[name] ?? ""])),
    masked: names.flatMap((name, at) => (masked.includes(name) ? [neutralName(at)] : [])),
  };
}

/**
 * The command runs in the foreground, because a shell makes a background job ignore SIGINT. The
 * shell's own stderr is closed, so that it does not add "Killed" to the log. After a stop it waits
 * for the remaining processes, which would die with it.
 */
function scriptFor(setUp: string, user: string | undefined, limits: RunLimits): string {
  return `dump() {
  for file; do
    while read -r line; do echo "$file $line"; done </sys/fs/cgroup/$file
  done 2>/dev/null
}
${noteJobsFunction}
trap stopping=1 TERM
trap : INT
dump ${settingFiles} >>${reportPath}
exec 3>&2 2>/dev/null
${accountLines(user)}
${oomWatchLines(limits)}
(
  exec 2>&3 3>&-
  ${setUp}
  case $1 in [!/]*/*) ;; *) command -v "$1" >/dev/null ;; esac ||
    { printf '%s was not found in the image.\\n' "$1" >&2; exit 127; }
  echo started 1 >>${reportPath} || exit 125
  shift
  exec "$@"
)
status=$?
[ "$status$stopping" != 0 ] || note_jobs . "$$ $!"
while [ "$stopping$$" = 11 ] && kill -0 -1; do sleep 0.1 || sleep 1 || break; done
{ echo "exit $status"; dump ${counterFiles}; } >>${reportPath}
exit $status`;
}

/** The processes of `oomWatchLines`: a shell and its `sleep`. */
export const oomWatchPids = 2;

/**
 * The keeper cannot see the container's cgroup, and the kernel kills only the largest process. So a
 * loop inside applies the OOM policy. It reports each kill at once, in case the container is torn
 * down before its script ends.
 *
 * It runs only if the container has its own pids and its own cgroup, and outlasts a signal that
 * reaches its `sleep`. Some images have a `sleep` that takes only whole seconds.
 */
function oomWatchLines({ oomPolicy, memoryBytes }: RunLimits): string {
  if (memoryBytes === undefined) return "";
  const notice = quoteWord(oomNotice("out-of-memory", memoryBytes, "a process"));
  const onKill = oomPolicy === "continue" ? `printf '\\n%s\\n' ${notice}` : "kill -KILL -1";
  return `read -r line </sys/fs/cgroup/pids.current ||
  read -r line </sys/fs/cgroup/pids/pids.current
[ "$$ $line" != "1 1" ] || {
  (
    cd /sys/fs/cgroup
    events=memory.events
    [ -e $events ] || events=memory/memory.oom_control
    seen=0
    while sleep 0.2 || [ $? -gt 128 ] || sleep 1; do
      while read -r key count; do
        [ "$key" = oom_kill ] && [ "$count" != "$seen" ] || continue
        seen=$count
        echo "$events $key $count" >>${reportPath}
        ${onKill}
      done <$events
    done >&3
  ) &
}`;
}

function accountLines(user: string | undefined): string {
  if (user === undefined) return "";
  return `[ -w "$HOME" ] || { mkdir -p ${homePath} 2>/dev/null && HOME=${homePath} || HOME=$PWD; }
export HOME USER=${quoteWord(user)} LOGNAME=${quoteWord(user)}`;
}

function restoreLines(names: readonly string[]): string {
  const assignments = names.map((name, index) => `${name}="$${neutralName(index)}"`);
  return `${names.length === 0 ? ":" : `export ${assignments.join(" ")}`}
  unset BLANKET_VALUE ${names.map((_, index) => neutralName(index)).join(" ")}`;
}
