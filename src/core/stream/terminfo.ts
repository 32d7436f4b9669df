// The files in which ncurses looks for a terminal's description (terminfo(5), "Fetching Compiled
// Descriptions"). Without one, `clear`, `tput` and full-screen programs fail.

import type { Environment } from "../task-type/environment.ts";

/** Nearly every system describes it, and nearly every terminal understands it. */
export const fallbackTerm = "xterm-256color";

const systemDirectories = [
  "/etc/terminfo",
  "/lib/terminfo",
  "/usr/lib/terminfo",
  "/usr/share/terminfo",
  "/usr/local/share/terminfo",
];
/** A client chooses the directories, and each costs two system calls. */
const directoriesMax = 32;

/** The files that would describe `term` to a program with these variables. */
export function terminfoPaths(term: string, environment: Environment): readonly string[] {
  if (!/^\w[\w.+-]*$/.test(term)) return [];
  const { TERMINFO = "", TERMINFO_DIRS = "", HOME } = environment;
  const own = [TERMINFO, HOME ? `${HOME}/.terminfo` : "", ...TERMINFO_DIRS.split(":")];
  const absolute = own.filter((path) => path.startsWith("/")).slice(0, directoriesMax);
  // Builds for file systems that ignore case name the folder by the letter's code.
  const folders = [term.charAt(0), term.charCodeAt(0).toString(16)];
  return [...systemDirectories, ...absolute].flatMap((directory) =>
    folders.map((folder) => `${directory}/${folder}/${term}`),
  );
}

/** `TERMINFO` may also hold the description itself. */
export function hasInlineTerminfo({ TERMINFO = "" }: Environment): boolean {
  return /^(?:b64|hex):/.test(TERMINFO);
}

/** The same choice as shell lines, for a container, whose files the node cannot see. */
export const termFallbackLines = `described() (
  IFS=:
  for each in $TERMINFO $HOME/.terminfo $TERMINFO_DIRS ${systemDirectories.join(" ")}; do
    for file in "$each"/*/"$1"; do [ -e "$file" ] && exit; done
  done
)
described "$TERM" || ! described ${fallbackTerm} || export TERM=${fallbackTerm}`;
