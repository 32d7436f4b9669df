/** The shells that Blanket can quote for. All treat a single-quoted string as one word. */
export const posixShells = ["sh", "bash", "dash", "ksh", "zsh"] as const;

export type PosixShell = (typeof posixShells)[number];

/** The executor's base name: `/bin/bash` gives `bash`. */
export function programName(executor: string): string {
  return executor.slice(Math.max(executor.lastIndexOf("/"), executor.lastIndexOf("\\")) + 1);
}

/** Identifies the shell by the executor's base name; undefined if it is not a known shell. */
export function posixShellOf(executor: string): PosixShell | undefined {
  return posixShells.find((shell) => shell === programName(executor));
}
