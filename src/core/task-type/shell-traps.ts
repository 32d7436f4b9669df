// Bash code that watches a script and reports its first unchecked failure. It changes no command's
// status, output or order, and works from bash 4.4 on.
// @see docs/decisions/0031-shell-verdict.md

import { limits } from "../limits.ts";
import type { PlacedCall } from "./command-words.ts";
import { quoteWord } from "./template.ts";

/** How often a shell looks whether its background jobs have ended. */
const pauseMs = 100;

/** In the task's directory. Its first line is `CODE LINE COMMAND`. The code may also be `jobs`. */
export const failureName = ".blanket-failure";

/**
 * A trap's last word is `$_`, which thus keeps its value, and its stderr is closed, which keeps it
 * out of `set -x`. No function fails, because the script may have `set -e`.
 */
const stepTrap = (prefix: string): string =>
  `'{ ${prefix}blanket_step "$LINENO" "\${PIPESTATUS[@]}" "$_"; } 2>/dev/null'`;
const errorTrap = `'{ blanket_error "$?" "$LINENO" "\${PIPESTATUS[@]}" "$_"; } 2>/dev/null'`;

/** `blanket_commands` is a ring of the latest commands, each as `LINE COMMAND`. */
const report = `
blanket_file= blanket_failure= blanket_over= blanket_ending= blanket_waited=
blanket_count=16 blanket_commands=()
[[ \${BLANKET_OUTPUT-} != /* ]] || blanket_file=\${BLANKET_OUTPUT%/*}/${failureName}
blanket_write() {
  [[ ! $blanket_failure || -s $blanket_file ]] ||
    printf '%s\\n' "$blanket_failure" >>"$blanket_file" || :
} 2>/dev/null
blanket_note() {
  [[ $blanket_failure$blanket_over ]] || { blanket_failure="$1 \${2:0:200}"; blanket_write; }
}
blanket_is() {
  local word=\${1#* }
  [[ $2 == *" \${word%% *} "* ]]
}`;

/**
 * PIPESTATUS keeps its value until the next pipeline has ended, and bash announces only the parts
 * of a pipeline that are simple commands. 141 is SIGPIPE. Python and others exit with a code of
 * their own when their reader is done. The codes from 126 to 192 mean a failed start or a signal.
 */
const pipelines = `
blanket_pipeline() {
  local at=$((blanket_count - 1)) parts=() part status reader
  [[ \${!#} == 0 ]] || return 0
  if [[ "$*" == "$blanket_statuses" ]]; then
    blanket_is "\${blanket_commands[at & 15]-}" "$blanket_piped" || return 0
    blanket_is "0 $BASH_COMMAND" "$blanket_piped" && return 0
  fi
  blanket_statuses="$*"
  while :; do
    parts=("\${blanket_commands[at-- & 15]-0}" \${parts[@]+"\${parts[@]}"})
    ((\${#parts[@]} < $#)) && blanket_is "\${parts[0]}" "$blanket_piped" || break
  done
  at=0
  for status; do
    ((at += 1))
    ((status != 0 && status != 141)) || continue
    part=\${parts[at]-} reader=\${*:at+1:1}
    part=\${part#* }
    [[ $part != grep\\ -* ]] || { part=\${part#grep }; part=grep\${part%% *}; }
    case $part in head | head\\ * | grep-*q* | grep-m*) reader=141 ;; esac
    ((reader == 141 && (status < 126 || status > 192))) && continue
    ((at == 1 || \${#parts[@]} == $#)) || parts[at - 1]=\${parts[0]%% *}
    blanket_note "$status" "\${parts[at - 1]}"
  done
}`;

/**
 * Bash keeps the status of a job that has ended, but a bare `wait` discards it. `$!` is also set by
 * `<(…)`, which `disown -h` tells from a job. A job without a name may be unknown to `wait` (127).
 * Bash may lose the status of a job that ends while a signal interrupts `wait` (-1).
 * In bash 4.4, an unset `$!` is an error with `set -u`, and no signal interrupts `builtin wait`.
 */
const jobs = `
blanket_job= blanket_jobs=()
blanket_track() {
  local known=$blanket_job last=\${1-\${blanket_commands[(blanket_count - 1) & 15]-0}}
  if [[ -o nounset ]]; then set +u; blanket_job=$!; set -u; else blanket_job=$!; fi
  [[ $blanket_job != "$known" ]] || return 0
  blanket_is "$last" "$blanket_started" || last=0
  blanket_jobs[blanket_job]=$last
}
blanket_collect() {
  local pid status
  for pid; do
    [[ $pid == *[!0-9]* || ! \${blanket_jobs[pid]-} ]] && continue
    status=0
    if [[ ! $blanket_ending ]] && disown -h "$pid" 2>/dev/null; then
      command wait "$pid" || status=$?
    elif kill -0 "$pid" 2>/dev/null; then continue
    else command wait "$pid" 2>/dev/null || status=$?
    fi
    kill -0 "$pid" 2>/dev/null && return "$status"
    blanket_ended "$status" "\${blanket_jobs[pid]-0}"
    unset "blanket_jobs[$pid]"
  done
  return 0
}
blanket_ended() {
  [[ $1 == 0 || $1 == -1 || "$1 $2" == "127 0" ]] || blanket_is_stop "$1" || blanket_note "$1" "$2"
}
blanket_wait() {
  local blanket_status=0 blanket_pid=\${@:$#}
  blanket_waited=
  if (($# == 0)); then blanket_collect \${blanket_jobs[@]+"\${!blanket_jobs[@]}"} || return
  elif [[ $1 != -* ]]; then blanket_collect "\${@:1:$#-1}" || return
  fi
  command wait "$@" || blanket_status=$?
  if [[ $# != 0 && $1 != -* && $blanket_pid && $blanket_pid != *[!0-9]* ]] &&
    ! kill -0 "$blanket_pid" 2>/dev/null; then
    blanket_waited=\${blanket_jobs[blanket_pid]-}
    unset "blanket_jobs[$blanket_pid]"
  fi
  return "$blanket_status"
}
[[ -o posix ]] || wait() {
  { local blanket_options=$- blanket_status=0; set +x; } 2>/dev/null
  blanket_wait "$@" || blanket_status=$?
  [[ $blanket_options != *x* ]] || set -x
  { return "$blanket_status"; } 2>/dev/null
}`;

/** A job that has left the session is a daemon. An EXIT trap may still wait for the others. */
const unfinishedJobs = `
blanket_session() {
  local stat IFS=' '
  read -r stat <"/proc/$1/stat" && set -- \${stat##*) } && echo "$4"
}
blanket_settle() {
  local pid tries=${limits.leftoverGraceMs / pauseMs} IFS=$' \\n' own
  [[ $blanket_signals == "  " && ! $(trap -p EXIT) ]] || return 0
  for pid in $(jobs -rp); do
    [[ $(blanket_session "$pid") == "\${own:=$(blanket_session $$)}" ]] || continue
    while [[ " $(echo $(jobs -rp)) " == *" $pid "* ]]; do
      ((tries-- > 0)) || { blanket_note jobs "\${blanket_jobs[pid]-0}"; return 0; }
      command -p sleep ${pauseMs / 1_000} || :
    done
  done
}`;

/** Descriptor 3 is the script's stderr. A worker without the task's directory has no file. */
const ending = `
blanket_end() {
  local status=$?
  blanket_ending=1
  ((status != 0 || !blanket_forks)) || blanket_settle
  [[ ! \${blanket_jobs[*]-} ]] || blanket_collect "\${!blanket_jobs[@]}" || :
  blanket_over=1
  blanket_write
  [[ $blanket_failure && $blanket_failure != jobs* ]] || return "$status"
  local line=\${blanket_failure#* }
  [[ -s $blanket_file ]] ||
    echo "blanket: a command failed on line \${line%% *}; add \\"|| true\\" to allow that." >&3
  return $((status ? status : \${blanket_failure%% *}))
}`;

/**
 * A subshell has no last line of ours, so its EXIT trap looks at its last pipeline. Before its
 * first simple command, it may have started a job without a name.
 */
const steps = `
blanket_statuses= blanket_level=$BASH_SUBSHELL
blanket_step() {
  [[ $BASH_COMMAND != exit && $BASH_COMMAND != exit\\ * ]] || ((BASH_SUBSHELL)) || blanket_exit
  ((\${#FUNCNAME[@]} == 1)) || return 0
  if (($# == 3 || !blanket_pipes)); then blanket_statuses=; else blanket_pipeline "\${@:2:$#-2}"; fi
  if ((BASH_SUBSHELL == blanket_level)); then ((!blanket_forks)) || blanket_track
  else
    blanket_level=$BASH_SUBSHELL blanket_jobs=()
    ((!blanket_forks)) || blanket_track 0
    ((!blanket_pipes)) || trap ${stepTrap("")} EXIT
  fi
  [[ $BASH_COMMAND == blanket_* || $BASH_COMMAND == 'exit $?' ]] ||
    blanket_commands[blanket_count++ & 15]="$(($1 - blanket_base)) $BASH_COMMAND"
}
blanket_exit() {
  blanket_failure=
  [[ ! -e $blanket_file ]] || command -p rm -f "$blanket_file" || :
  ((!blanket_forks)) || blanket_settle
  blanket_over=1
}`;

/**
 * The DEBUG trap also runs before the ERR trap, so the failed command is the last but one. In bash
 * 4.4, the trap's own `((…))` replaces BASH_COMMAND. A status that is not in PIPESTATUS comes from
 * `pipefail`, or from a redirection of a compound command.
 */
const errors = `
blanket_passed=
blanket_pass() { local status=$?; blanket_passed=1; return "$status"; }
blanket_is_stop() {
  (($1 == 141)) || [[ $blanket_signals == *" $(($1 - 128)) "* ]]
}
blanket_error() {
  local command=$BASH_COMMAND
  ((\${#FUNCNAME[@]} == 1)) || return 0
  ((BASH_SUBSHELL)) && blanket_is_stop "$1" && return 0
  local line=$(($2 - blanket_base))
  local failed=\${blanket_commands[(blanket_count - 2) & 15]-$line $command}
  case $command in '(('*) return 0 ;; '( exit $? )'*) ;; '('*) failed=$line ;; esac
  (($# == 4)) || blanket_is "$failed" "$blanket_piped" || failed=$line
  if [[ $1 != "\${@:$#-1:1}" ]]; then
    [[ $# != 4 && -o pipefail ]] && return 0
    [[ $failed == "$line" ]] || failed="\${failed%% *} <"
  elif [[ $blanket_passed && ! \${blanket_commands[*]-} ]]; then return 0
  fi
  case \${failed#* } in
  '(('* | let\\ * | read\\ *-*d\\ * | IFS=*\\ read\\ *-*d\\ *) ;;
  wait | wait\\ *) [[ ! $blanket_waited ]] || blanket_ended "$1" "$blanket_waited" ;;
  source\\ * | .\\ *) [[ -f \${!#} ]] || blanket_note "$1" "$failed" ;;
  *) blanket_note "$1" "$failed" ;;
  esac
}`;

/** Notes the failures for which bash runs no trap. `shell-probes.ts` inserts the calls. */
const marks = `
blanket_reached= blanket_shut=0
blanket_mark() {
  local status=$?
  case $1 in
  end) blanket_reached=$2 ;;
  next) [[ $blanket_reached == "$2" ]] || blanket_note 1 "$2 $"; blanket_reached= ;;
  opened) [[ $blanket_shut == 0 ]] || blanket_note 1 "0 <" ;;
  esac
  return "$status"
}`;

/** What the text of a script says about it. */
export interface ScriptTraits {
  /** Its failures count. Otherwise only its background jobs do. */
  readonly isWatched: boolean;
  readonly hasJobs: boolean;
  /** The numbers of the signals with which it may stop its own jobs. */
  readonly signals: readonly string[];
  /** It may kill a subshell by its pid, and expect the subshell's last command to die. */
  readonly killsSubshells: boolean;
  /** The last commands of the jobs that it may kill. */
  readonly killable: ReadonlySet<PlacedCall>;
  readonly exits: boolean;
  /** It has functions, or sources a file. */
  readonly hasCalls: boolean;
  /** The first words of the commands that follow a `|`, and of those that `&` starts. */
  readonly piped: readonly string[];
  readonly started: readonly string[];
  /** The number of lines that Blanket has put before the user's. */
  readonly linesBefore: number;
}

/**
 * Has only the parts that the script needs. Parsing all of them takes over a millisecond, and the
 * DEBUG trap takes 50 µs for each command. Before 5.1, bash counts the lines of `-c` from 0.
 */
export function shellCode(traits: ScriptTraits): string {
  const { isWatched, hasJobs, signals, exits, hasCalls, piped, started, linesBefore } = traits;
  const hasPipes = piped.length > 0;
  const hasSteps = hasPipes || hasJobs || exits || hasCalls;
  const always = [report, ending, ...(hasJobs ? [unfinishedJobs] : [])];
  const watching = [
    errors,
    marks,
    ...(hasPipes ? [pipelines] : []),
    ...(hasJobs ? [jobs] : []),
    ...(hasSteps ? [steps] : []),
    `\nblanket_base=$((blanket_base - 1 + ${linesBefore}))`,
    // With traps, the last command of a subshell would not take over its pid.
    ...(traits.killsSubshells ? [] : ["\nset -ET"]),
    `\ntrap ${errorTrap} ERR`,
    // Inside a function, only an `exit` matters.
    ...(hasSteps ? [`\ntrap ${stepTrap(exits ? "" : '${FUNCNAME+":"} ')} DEBUG`] : []),
  ];
  const settings = [
    `blanket_forks=${Number(hasJobs)} blanket_signals=${wordSet(signals)} blanket_pipes=${Number(hasPipes)}`,
    `blanket_piped=${wordSet(piped)} blanket_started=${wordSet(started)}`,
  ];
  // Indentation would only make each task's environment larger.
  const code = [...always, ...(isWatched ? watching : [])].join("").replaceAll(/\n */g, "\n");
  return settings.join("\n") + code;
}

function wordSet(words: readonly string[]): string {
  return quoteWord(` ${[...new Set(words)].join(" ")} `);
}

/**
 * The POSIX shell function `note_jobs DIRECTORY PIDS`, for a command that no keeper watches. It
 * reports a background job that outlives the command by more than the grace, apart from the PIDS.
 * The rule is that of the keeper's `describeLeftover`. In a session that others share, only the
 * process group counts. Older processes belong to the runtime. Field 22 of `stat` is the start.
 */
export const noteJobsFunction = `note_jobs() {
  j_file=$1/${failureName} j_spared=" $PPID $2 " j_tries=${limits.leftoverGraceMs / pauseMs}
  read -r j_line </proc/$$/stat || return
  set -- \${j_line##*) }
  j_group=$3 j_start=\${20}
  while :; do
    j_name=
    for j_stat in /proc/[0-9]*/stat; do
      read -r j_line <"$j_stat" || continue
      case $j_spared in *" \${j_line%% *} "*) continue ;; esac
      case $j_line in *" (sleep) "*) continue ;; esac
      set -- \${j_line##*) }
      [ "$3" = "$j_group" ] || [ "$4" = $$ ] || continue
      [ "$1" = Z ] || [ "\${20}" -lt "$j_start" ] || j_name=\${j_line#*(}
    done
    [ -n "$j_name" ] || return
    [ $((j_tries -= 1)) -gt 0 ] || break
    sleep ${pauseMs / 1_000} || sleep 1
  done
  [ -s "$j_file" ] || echo "jobs 0 \${j_name%%)*}" >>"$j_file"
} 2>/dev/null`;
