import type { UserFields } from "../spec/user-fields.ts";
import { applyCallerScript } from "./caller-process.ts";
import { posixShellOf, programName } from "./executor.ts";

/**
 * The argv that runs a command: `cmd /c`, `powershell -Command`, or `X -c command` for any other
 * executor X (docs/task-type-keys.md). A shell would parse a command that starts with `-` or `+` as
 * options, so such a command gets a leading space.
 */
export function argvOf(executor: string, command: string): readonly string[] {
  const program = programName(executor)
    .toLowerCase()
    .replace(/\.exe$/, "");
  if (program === "cmd") return [executor, "/c", command];
  if (program === "powershell") return [executor, "-Command", command];
  const optionLike = posixShellOf(executor) !== undefined && /^[-+]/.test(command);
  return [executor, "-c", optionLike ? ` ${command}` : command];
}

/** Only the command's own user can tell, and with `task_user` that is not the node's. */
const cannotEnter = `{ printf 'blanket: the node %s runs this task as the user %s, who cannot enter %s; give that user access, or choose another directory.\\n' "$BLANKET_NODE" "$(command -p id -un 2>/dev/null || command -p id -u)" "$2" >&2; exit 2; }`;

/**
 * Wraps `argv` so that it reads the file `stdin` and runs in `cwd`. The shell replaces itself with
 * the command, so the pid and exit status are the command's own. Doing this in the argv makes it
 * work with every keeper version and with external workers. `stdin` is relative to the directory in
 * which the wrapper starts. With `isLikeCaller`, the command also gets the exported functions, the
 * umask and the limits of the caller of `run --here`.
 */
export function withStdinAndCwd(
  argv: readonly string[],
  { stdin, cwd, tty, interactive }: Pick<UserFields, "stdin" | "cwd" | "tty" | "interactive">,
  isLikeCaller = false,
): readonly string[] {
  if (stdin === undefined && cwd === undefined) return argv;
  const redirect = stdin === undefined && (tty ?? interactive) ? "" : 'exec <"$1" && ';
  const [executor = ""] = argv;
  // dash drops exported functions. With -p, bash passes them on without using them or BASH_ENV.
  const isBash = isLikeCaller && posixShellOf(executor) === "bash";
  const shell = isBash ? [executor, "-p"] : ["/bin/sh"];
  const apply = isLikeCaller ? `${applyCallerScript(isBash)} && ` : "";
  const script = `${redirect}{ cd -- "$2" 2>/dev/null || ${cannotEnter}; } && shift 2 && ${apply}exec "$@"`;
  return [...shell, "-c", script, "blanket", stdin ?? "/dev/null", cwd ?? ".", ...argv];
}
