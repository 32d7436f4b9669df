// What the commands of a job script need from its batch system. A script goes on after a command
// that is not found, or with an empty variable, and then often succeeds without doing its work.

import type { BatchSystem } from "../driver/batch.ts";
import { type PlacedCall, splitScript } from "../task-type/command-words.ts";
import { otherLanguageOf } from "../task-type/shebang.ts";
import { type JobScript, refusedLine } from "./read.ts";

/** They start the job's work through the batch system. */
const launcher = /^(?:srun|pbsdsh|qrsh)$/;

/** `$NAME` or `${NAME…}`, unless it has a default or a test, as in `${NAME:-1}`. */
const reference = /(?<!\\)\$(?:(\w+)|\{(\w+)(?!\w|:?[-=+?]))/g;
/** `NAME=…` or `${NAME:=…}`. */
const assignment = /(?<![\w$])(\w+):?=/g;

/** In PBS and Grid Engine, TMPDIR is the job's own, and scripts empty it. */
const ofSystem: Readonly<Record<BatchSystem, RegExp>> = {
  slurm: /^SLURMD?_/,
  pbs: /^(?:PBS_|TMPDIR$)/,
  sge: /^(?:SGE_|PE_HOSTFILE$|TMPDIR$)/,
};

/** For a job outside its system. `set` has the variables that it gets. @throws FIELD_INVALID */
export function assertRunsAlone({ text, system }: JobScript, set: readonly string[]): void {
  if (otherLanguageOf(text) !== undefined) return;
  // An empty value in the log does no harm.
  const calls = splitScript(text).calls.filter(({ isProse }) => !isProse);
  const handled = new Set([...set, ...calls.flatMap((call) => handledBy(call, text))]);
  const orDriver = `or pass --driver ${system}`;
  for (const { program = "", words, start } of calls) {
    const line = () => text.slice(0, start).split("\n").length;
    if (launcher.test(program)) {
      const advice = `remove ${program} and its options, so that the command runs once, ${orDriver}`;
      throw refusedLine(line(), `calls ${program}, which works only in a real job; ${advice}`);
    }
    const expanded = words.map((word) => word.replaceAll(/("[^"]*")|'[^']*'/g, "$1")).join(" ");
    const name = namesIn(expanded, reference).find(
      (one) => ofSystem[system].test(one) && !handled.has(one),
    );
    if (name === undefined) continue;
    const example = name.endsWith("TMPDIR") ? `, as in ${name}=$(mktemp -d)` : " or with -e";
    const advice = `set it in the script${example}, ${orDriver}`;
    throw refusedLine(line(), `uses $${name}, which Blanket does not set; ${advice}`);
  }
}

/** The variables that a call assigns, or tests as in `[ -n "$NAME" ]`. */
function handledBy({ program = "", start, end }: PlacedCall, text: string): readonly string[] {
  const call = text.slice(start, end);
  return namesIn(call, /^(?:\[\[?|test)$/.test(program) ? /(\w+)/g : assignment);
}

function namesIn(text: string, pattern: RegExp): readonly string[] {
  return Array.from(text.matchAll(pattern), ([, first, second]) => first ?? second ?? "");
}
