import { BlanketError } from "../../core/errors.ts";
import { readAmount, resourceNameProblem } from "../../core/resources/parse-resources.ts";
import { builtInResources } from "../../core/resources/resources.ts";
import type { FlagTable, GivenFlags } from "./flag-table.ts";
import { invalidFlag } from "./read-flag.ts";

export const resourceFlags = {
  cpus: {
    kind: "text",
    value: "N",
    summary: "Reserve this many CPUs, such as 1.5, and use no more.",
  },
  memory: {
    kind: "text",
    value: "SIZE",
    summary: "Reserve this much memory, such as 2GB. The task fails if it uses more.",
  },
  gpus: {
    kind: "text",
    value: "N",
    summary: "Reserve this many GPUs, or a share of one such as 0.25.",
  },
  pids: { kind: "text", value: "N", summary: "Limit the task's processes and threads." },
  resource: {
    kind: "texts",
    value: "NAME=N",
    summary: "Reserve a named resource of the node, such as license=1; repeatable.",
  },
} as const satisfies FlagTable;

/**
 * The request's `resources`. An empty value becomes null, which removes the resource in an edit.
 * @throws COMMAND_INVALID
 */
export function readResourceFlags(
  flags: GivenFlags<typeof resourceFlags>,
): Readonly<Record<string, string | null>> | undefined {
  const given = new Map<string, string | null>();
  function add(flag: string, word: string, name: string, text: string): void {
    if (given.has(name)) throw invalidFlag(flag, word, `${name} is already set, so remove one`);
    const reading = text === "" ? undefined : readAmount(name, text, "task");
    if (reading?.kind === "problem") throw invalidFlag(flag, word, reading.problem);
    given.set(name, text === "" ? null : text);
  }
  for (const name of builtInResources) {
    const text = flags[name as Exclude<keyof typeof flags, "resource">];
    if (text !== undefined) add(`--${name}`, text, name, text);
  }
  for (const word of flags.resource ?? []) {
    const equals = word.indexOf("=");
    if (equals <= 0) throw invalidFlag("--resource", word, "use NAME=N, such as license=1");
    const name = word.slice(0, equals);
    const problem = resourceNameProblem(name, "task");
    if (problem !== undefined) {
      throw new BlanketError("COMMAND_INVALID", problem, { flag: "--resource" });
    }
    add("--resource", word, name, word.slice(equals + 1));
  }
  return given.size === 0 ? undefined : Object.fromEntries(given);
}
