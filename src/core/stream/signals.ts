import { BlanketError } from "../errors.ts";

/** In the order of their numbers on Linux, from 1. */
const names =
  `HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT
  STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS`.split(/\s+/);

/** Reads `USR1`, `sigusr1` or `10`. @throws FIELD_INVALID */
export function readSignal(text: string): { readonly name: string; readonly number: number } {
  const named = names.indexOf(text.toUpperCase().replace(/^SIG/, "")) + 1;
  const number = /^\d+$/.test(text) ? Number(text) : named;
  const name = names[number - 1];
  if (name !== undefined) return { name: `SIG${name}`, number };
  const message = `${JSON.stringify(text.slice(0, 40))} is not a signal; use a name such as USR1, HUP or INT.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "signal" });
}

/**
 * Sends signal $1 to the program of the task whose first process is $2. A shell that has no trap
 * for it would die, so its children get it. A waiting shell always catches SIGINT, and the first
 * process of a container is Blanket's own. If some programs of a pipeline catch it, the others are
 * spared, except from SIGCONT. On a terminal, the foreground job is the program. It is a script so
 * that it also works inside a container. Apptainer and the servers of its image are passed over.
 */
export const signalScript = `signal=$1 programs= catchers=
catches() {
  mask=$(sed -n "s/^SigCgt:.*\\(........\\)\\$/\\1/p" /proc/$1/status)
  [ $((0x\${mask:-0} >> (signal - 1) & 1)) = 1 ]
}
search() {
  children=$(grep -ls "^PPid:[[:space:]]*$1\\$" /proc/[0-9]*/status)
  case $(readlink /proc/$1/exe) in
    */sh | */bash | */dash | */zsh | */ksh | */busybox)
      [ $1 = 1 ] || [ $signal = 2 ] || ! catches $1 || children= ;;
    */apptainer/bin/starter) ;;
    */squashfuse | */squashfuse_ll | */fuse-overlayfs) return ;;
    *) children= ;;
  esac
  if [ -z "$children" ]; then
    programs="$programs $1"
    [ $signal != 18 ] && catches $1 && catchers="$catchers $1"
  fi
  for file in $children; do file=\${file#/proc/}; search \${file%/status}; done
}
foreground=$(sed 's/.*) //' /proc/$2/stat | cut -d ' ' -f 6)
[ "\${foreground:-0}" -gt 0 ] && [ -e /proc/$foreground ] || foreground=$2
search $foreground
sent=
for pid in \${catchers:-$programs}; do kill -$signal $pid && sent=1; done
[ "$sent" ]`;
