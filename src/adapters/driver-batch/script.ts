import { livePath, logName } from "../../core/log/live.ts";
import { noteJobsFunction } from "../../core/task-type/shell-traps.ts";
import { quoteWord } from "../../core/task-type/template.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { DriverRequest } from "../../ports/driver.ts";
import type { Dialect } from "./dialect.ts";
import { enterScript, loginScript } from "./login.ts";
import type { Plan } from "./state-files.ts";

/** The files that the job's script and the driver exchange are listed in state-files.ts. */
export function jobScript(
  { jobIdVariable }: Dialect,
  { directory, timeoutMs, killGraceMs }: DriverRequest,
  state: string,
  { job, secrets = [] }: Plan,
): string {
  const logOf = (stream: LogStream): string =>
    secrets.length > 0 ? `${state}/${stream}` : livePath(directory, logName(stream));
  const values = {
    state,
    directory,
    stdout: logOf("stdout"),
    stderr: logOf("stderr"),
    name: job.name,
    timeout: String(Math.ceil(timeoutMs)),
    grace: String(Math.ceil(killGraceMs)),
    login: loginScript,
    enter: enterScript,
  };
  const lines = Object.entries(values).map(([name, value]) => assignment(`b_${name}`, value));
  // The braces make the shell read it all now, because it may run from the shared file system.
  return ["#!/bin/sh", `b_job=\${${jobIdVariable}-}`, ...lines, `{${supervisor}}\n`].join("\n");
}

/** Grid Engine reads a line that starts with `#$` as options, even inside a quoted string. */
function assignment(name: string, value: string): string {
  return `${name}=${quoteWord(value).replaceAll("\n", "\n''")}`;
}

/** These describe the login host, so the job keeps its own. */
const hostVariables = new Set(["PATH", "TMPDIR"]);

/** The caller's would describe another job or host, or break the shell that starts the command. */
const ofJob =
  /^(?:(?:SLURMD?|PBS|SGE|PE|JOB)_\w+|NCPUS|NSLOTS|NHOSTS|QUEUE|HOSTNAME|TMP|TMPDIR|BASH_ENV|SHELLOPTS|BASHOPTS|E?UID|PPID)$/;

/**
 * The private script that sets the task's variables and becomes its command. Its arguments, if any,
 * are an `env` command that adds the variables which a shell would drop.
 */
export function commandScript({ jobEnvironment }: Dialect, request: DriverRequest): string {
  const inherited = new Set(request.input?.inherited);
  for (const name of request.input?.sealed ?? []) {
    if (ofJob.test(name) && jobEnvironment?.[name] === undefined) inherited.add(name);
    else inherited.delete(name);
  }
  const lines = Object.entries({ ...jobEnvironment, ...request.environment })
    .filter(([name]) => !inherited.has(name) || (isShellName(name) && !hostVariables.has(name)))
    .map(([name, value]) => {
      const exported = `export ${name}=${quoteWord(value)}`;
      return inherited.has(name) ? `[ -n "\${${name}+set}" ] || ${exported}` : exported;
    });
  // `env` would take such a program for a variable.
  const prefix = request.argv[0]?.includes("=") ? "" : '"$@" ';
  return [...lines, `exec ${prefix}${request.argv.map(quoteWord).join(" ")}\n`].join("\n");
}

/** Why the request cannot be written as a script. */
export function scriptProblem({ environment, argv, input }: DriverRequest): string | undefined {
  const own = Object.keys(environment).filter((name) => !input?.inherited.includes(name));
  const name = own.find((each) => !isShellName(each));
  if (name !== undefined) return `a job cannot have a variable named ${JSON.stringify(name)}`;
  const hasNul = [...argv, ...Object.values(environment)].some((text) => text.includes("\0"));
  return hasNul ? "the command or one of its variables contains a NUL character" : undefined;
}

function isShellName(name: string): boolean {
  return /^[A-Za-z_]\w*$/.test(name);
}

/**
 * Times are milliseconds of the compute host's uptime. Once the command runs, only background
 * processes touch the shared file system, so the deadlines hold even if that hangs. The command
 * stays in the job's session and process group, because batch systems find its processes by those.
 */
const supervisor = `
b_cause= b_kill_at= b_lease=none b_pid= b_relay= b_local=

clock() {
  read -r b_now b_rest </proc/uptime
  b_now=\${b_now%.*}\${b_now#*.}0
}

publish() {
  printf '%s\\n' "$2" >"$b_state/$1.new" && mv -f "$b_state/$1.new" "$b_state/$1"
}

# Grid Engine reruns a job that exits with 99, and holds one that exits with 100.
finish() {
  [ -z "$b_local" ] || rm -rf "$b_local"
  for b_try in 1 2 3 4 5; do
    publish outcome "$*" && break
    [ -d "$b_state" ] || break
    sleep "$b_try"
  done
  case $2 in 99 | 100) exit 1 ;; esac
  exit "$2"
}

marked() {
  grep -lsF "BLANKET_JOB_NAME=$b_name" /proc/[0-9]*/environ | cut -d/ -f3
}

grouped() {
  grep -hsE "[)] [^Z] [0-9]+ $b_group " /proc/[0-9]*/stat | grep -v ") . $b_relay " | cut -d' ' -f1
}

# Under PBS, a login shell may lead the process group, and helpers such as pbs_demux are in it.
# All members that are older than the command are spared.
find_group() {
  read -r b_line <"/proc/$$/stat"
  set -- \${b_line##*) }
  b_group=$3 b_spared=$$
  for b_each in $(grouped); do
    [ ! -d "/proc/$b_each" ] || b_spared="$b_spared $b_each"
  done
}

# Sends a signal to the command and all that it started. Fails if there is no such process.
signal_all() {
  b_found=1
  for b_each in $({
    echo $b_pid
    marked
    grouped
  } | sort -u); do
    case " $b_spared $b_relay " in *" $b_each "*) continue ;; esac
    kill -s "$1" "$b_each" 2>/dev/null && b_found=0
  done
  return "$b_found"
}

# A batch system signals either this script or all of its processes. The witness dies in the second
# case. Many programs take a second TERM as the order to quit without saving.
has_had_term() {
  [ "$1" = signalled ] && sleep 0.1 && ! kill -0 "$b_witness" 2>/dev/null
}

# The batch system may kill this script before it can write an outcome.
record_signal() {
  (trap '' HUP INT TERM; true >"$b_state/signalled") &
}

# The first cause counts, but a later one may shorten the grace period.
end_command() {
  b_until=$((b_now + $2))
  if [ -z "$b_cause" ]; then
    b_cause=$1 b_kill_at=$b_until
    [ "$1" != signalled ] || record_signal
    [ "$2" = 0 ] || has_had_term "$1" || signal_all TERM
  elif [ "$b_until" -lt "$b_kill_at" ]; then
    b_kill_at=$b_until
  fi
}

# Copies the driver's files to this host, and tells the driver this host's time.
exchange() {
  clock
  if [ "$b_lease" != none ] || [ "$b_now" -ge "$b_beat_at" ]; then
    echo "$b_now" >"$b_state/beat"
    b_beat_at=$((b_now + 2000))
  fi
  read -r b_line <"$b_state/lease" && b_lease=$b_line && echo "$b_line" >"$b_local/lease"
  read -r b_line <"$b_state/stop" && echo "$b_line" >"$b_local/stop"
} 2>/dev/null

# The sum of the processes' own memory, or the largest that one of them has ever had.
sample_memory() {
  b_kib=$(for b_each in $(marked); do cat "/proc/$b_each/status"; done | awk '
    /^RssAnon:/ { sum += $2 } /^VmHWM:/ && $2 > most { most = $2 }
    END { printf "%.0f", (sum > most ? sum : most) }')
  [ "\${b_kib:-0}" -le "$b_peak" ] || echo $((b_peak = b_kib)) >>"$b_local/peak"
} 2>/dev/null

# The CPU time of the children that this script has waited for, in ticks.
count_ticks() {
  read -r b_line <"/proc/$$/stat"
  set -- \${b_line##*) }
  b_ticks=$((\${14} + \${15}))
}

# The driver removes the directory of an attempt that it has given up.
relay() {
  trap '' HUP INT TERM USR1 USR2
  b_misses=0 b_peak=0 b_round=0
  while kill -0 $$ 2>/dev/null; do
    sleep 1
    exchange
    [ $((b_round += 1)) -gt 30 ] && [ $((b_round % 5)) != 0 ] || sample_memory
    if [ -d "$b_state/lock" ]; then b_misses=0; else b_misses=$((b_misses + 1)); fi
    [ "$b_misses" -lt 30 ] || echo stopped 0 >"$b_local/stop"
  done
}

read_orders() {
  clock
  b_stop=
  if read -r b_line <"$b_local/lease" && [ "$b_line" != none ]; then
    [ "$b_lease" != none ] && [ "$b_lease" -ge "$b_line" ] || b_lease=$b_line
  fi
  read -r b_line b_rest <"$b_local/stop" && b_stop=$b_line b_stop_grace=$b_rest
} 2>/dev/null

has_lapsed() {
  [ "$b_lease" != none ] && [ "$b_lease" != 0 ] && [ "$b_now" -ge "$b_lease" ]
}

# Sleeps for at most 500 ms, less at first, and not past any of the given times.
nap() {
  b_ms=$((b_nap = b_nap < 250 ? b_nap * 2 : 500))
  for b_each; do
    case $b_each in '' | none) continue ;; esac
    [ "$b_each" -le "$b_now" ] || [ $((b_each - b_now)) -ge "$b_ms" ] || b_ms=$((b_each - b_now))
  done
  b_ms=$((1000 + b_ms))
  sleep "0.\${b_ms#1}"
}

# A suspension stops this script too, and shows as a gap in time. That does not count against the
# timeout. The lease may have been renewed meanwhile, and the command must wait until that is known.
after_gap() {
  [ -z "$b_timeout_at" ] || b_timeout_at=$((b_timeout_at + b_now - b_before))
  has_lapsed || return
  signal_all STOP
  exchange
  read_orders
  has_lapsed || signal_all CONT
}

# A profile may do nothing in a job, or when it sees its own variables, so it gets a bare start.
log_in() (
  cd "\${HOME:-/}"
  timeout -s KILL 60 env -i PATH="$PATH" \${HOME+"HOME=$HOME"} \${USER+"USER=$USER"} \\
    \${LOGNAME+"LOGNAME=$LOGNAME"} \${SHELL+"SHELL=$SHELL"} bash -l -c \\
    "$b_login" "$b_local/bash"
) </dev/null >/dev/null 2>&1

${noteJobsFunction}

# Field 34 of stat has the signals that a process catches.
catches() {
  read -r b_stat <"/proc/$1/stat" || return
  set -- "$2" \${b_stat##*) }
  [ $((\${33} & $1)) != 0 ]
}

# A shell without a trap would die of the signal, so its children that catch it get it instead.
forward() {
  [ -n "$b_pid" ] || return
  b_targets=
  catches "$b_pid" "$2" ||
    for b_child in $(grep -ls "^PPid:.$b_pid\\$" /proc/[0-9]*/status | cut -d/ -f3); do
      ! catches "$b_child" "$2" || b_targets="$b_targets $b_child"
    done
  kill -s "$1" \${b_targets:-$b_pid}
} 2>/dev/null

b_signalled= b_nap=10 b_beat_at=0
trap 'b_signalled=1' HUP INT TERM
trap 'forward USR1 512' USR1
trap 'forward USR2 2048' USR2
cd /
# TORQUE may have started this script as the job's shell.
[ "$SHELL" != "$b_state/script" ] || SHELL=/bin/sh

if [ ! -d "$b_state" ]; then
  echo "blanket: $(uname -n) cannot see $b_state" >&2
  exit 1
fi
# Whoever takes the lock first decides: another copy of this job, or the driver.
if ! mkdir "$b_state/lock"; then
  [ -d "$b_state/lock" ] || [ -h "$b_state/lock" ] || exit 1
  exit 0
fi
# The driver removes this file before the lock.
true <"$b_state/command" || exit 1

b_local=$(mktemp -d) || finish unstartable 1 "cannot create a temporary directory on $(uname -n)"
find_group
# Before the start, so that a slow profile does not count against the timeout.
log_in
read -r b_lease <"$b_state/lease" || finish unstartable 1 "cannot read $b_state/lease"

# A lease of 0 waits for the driver, which turns this host's time into a deadline.
clock
b_give_up_at=$((b_now + 30000))
while :; do
  exchange
  read_orders
  if [ -n "$b_stop$b_signalled" ] || has_lapsed || [ "$b_now" -ge "$b_give_up_at" ]; then
    finish unstarted 1 \${b_signalled:+signalled}
  fi
  [ "$b_lease" = 0 ] || break
  nap
done

(cd "$b_directory") || finish unstartable 1 "cannot enter $b_directory on $(uname -n)"
true >>"$b_stdout" && true >>"$b_stderr" || finish unstartable 1 "cannot write $b_stdout"
# A shell makes its background commands ignore INT and QUIT.
b_reset="env --default-signal=INT,QUIT"
$b_reset true 2>/dev/null || b_reset=
publish started "$b_job" || finish unstartable 1 "cannot write to $b_state"

count_ticks
(
  cd "$b_directory" || exit 126
  export BLANKET_JOB_NAME="$b_name"
  set -- /bin/sh "$b_state/command"
  ! command -v bash >/dev/null || set -- bash -p -c "$b_enter" "$b_local/bash" "$@"
  exec $b_reset "$@" >>"$b_stdout" 2>>"$b_stderr" </dev/null
) &
b_pid=$!
relay &
b_relay=$!
(
  trap '' HUP INT USR1 USR2
  while kill -0 $$; do sleep 5; done
) >/dev/null 2>&1 &
b_witness=$!

clock
b_nap=10 b_timeout_at=
[ "$b_timeout" = 0 ] || b_timeout_at=$((b_now + b_timeout))
while :; do
  b_before=$b_now
  nap "$b_timeout_at" "$b_kill_at" "$b_lease"
  read_orders
  [ $((b_now - b_before)) -lt 2000 ] || after_gap
  # The shell may reap the command at any of its waits, so this counts before it looks.
  b_ticks_before=$b_ticks
  count_ticks
  if [ -n "$b_pid" ] && ! kill -0 "$b_pid" 2>/dev/null; then
    wait "$b_pid"
    b_status=$? b_pid=
    count_ticks
    b_cpu=$((b_ticks - b_ticks_before))
  fi
  # The batch system's TERM may have ended the command before this script saw it.
  [ -z "$b_signalled" ] || end_command signalled "$b_grace"
  if [ -z "$b_pid" ]; then
    [ -n "$b_cause" ] && [ "$b_now" -lt "$b_kill_at" ] && signal_all 0 || break
  fi
  [ -z "$b_stop" ] || end_command "$b_stop" "$b_stop_grace"
  ! has_lapsed || end_command lapsed 0
  [ -z "$b_timeout_at" ] || [ "$b_now" -lt "$b_timeout_at" ] || end_command timedout "$b_grace"
  if [ -n "$b_cause" ] && [ "$b_now" -ge "$b_kill_at" ]; then
    signal_all KILL
    b_nap=10
  fi
done

[ "$b_status$b_cause" != 0 ] || note_jobs "$b_directory" "$b_spared $b_relay $b_witness"
for b_try in 1 2 3 4 5 6 7 8 9 10; do
  signal_all KILL || break
  sleep 0.1
done
kill -s KILL "$b_relay"
b_peak=$(tail -n 1 "$b_local/peak" 2>/dev/null)
finish "\${b_cause:-exited}" "$b_status" "$b_cpu" "\${b_peak:-0}"
`;
