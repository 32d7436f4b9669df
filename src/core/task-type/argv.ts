import { posixShellOf, programName } from "./executor.ts";

/**
 * The argv that runs a command: `cmd /c`, `powershell -Command`, or `X -c command` for any other
 * executor X (docs/task-types.md). A shell would parse a command that starts with `-` or `+` as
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
