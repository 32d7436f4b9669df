// Reads the directives of a job script, such as `#SBATCH --time=10`. @see docs/job-scripts.md

import { type BatchSystem, batchSystems } from "../driver/batch.ts";
import { BlanketError } from "../errors.ts";
import { limits } from "../limits.ts";
import { type Directive, directivesIn } from "../task-type/directives.ts";
import { InvalidOption, type Option, type Request } from "./option.ts";
import { readGridEngineLine, readPbsLine } from "./qsub.ts";
import { readSlurmLine } from "./slurm.ts";

export interface PlacedOption extends Option {
  readonly line: number;
}

export interface JobScript {
  readonly text: string;
  readonly system: BatchSystem;
  /** Without those that a later one replaces. */
  readonly options: readonly PlacedOption[];
  /** The numbers of the lines that look like directives, but that the system would ignore. */
  readonly ignoredLines: readonly number[];
}

const tooMany = `passes the limit of ${limits.jobScriptOptionsMax} options; remove some`;

const readers = { slurm: readSlurmLine, pbs: readPbsLine, sge: readGridEngineLine } as const;

/**
 * Undefined if the text has no directive. Of a script for several systems, it reads the lines for
 * `driver`, or else for the first of `batchSystems`.
 * @throws FIELD_INVALID
 */
export function readJobScript(text: string, driver?: string): JobScript | undefined {
  const directives = directivesIn(text);
  const counted = directives.filter(({ counts }) => counts);
  const system = [driver, ...batchSystems]
    .map((name) => (counted.length > 0 ? counted : directives).find((one) => one.system === name))
    .find((found) => found !== undefined)?.system;
  if (system === undefined) return undefined;
  const own = directives.filter((one) => one.system === system);
  const options = own.filter(({ counts }) => counts).flatMap(optionsOf);
  const surplus = options[limits.jobScriptOptionsMax];
  if (surplus !== undefined) throw refusedLine(surplus.line, tooMany);
  const last = new Map(options.map((option) => [option.key, option]));
  return {
    text,
    system,
    options: options.filter((option) => last.get(option.key) === option),
    ignoredLines: own.filter(({ counts }) => !counts).map(({ line }) => line),
  };
}

/** The last value that the script gives. */
export function requested<Name extends keyof Request>(
  { options }: Pick<JobScript, "options">,
  name: Name,
): Request[Name] | undefined {
  return options.findLast(({ request }) => request?.[name] !== undefined)?.request?.[name];
}

/** `problem` completes a sentence about the line. */
export function refusedLine(line: number, problem: string): BlanketError {
  const message = `line ${line} of the job script ${problem}.`;
  return new BlanketError("FIELD_INVALID", message, { field: "jobScript", line });
}

function optionsOf({ system, line, text }: Directive): readonly PlacedOption[] {
  try {
    return readers[system](wordsOf(text)).map((option) => ({ ...option, line }));
  } catch (error) {
    throw error instanceof InvalidOption ? refusedLine(line, error.message) : error;
  }
}

/** Quotes and backslashes work as in a shell, and `#` starts a comment also within a word. */
function wordsOf(text: string): readonly string[] {
  const words: string[] = [];
  const pattern = /\s*((?:"[^"]*"|'[^']*'|\\.?|[^\s"'\\#])+)/y;
  let end = 0;
  for (let found = pattern.exec(text); found !== null; found = pattern.exec(text)) {
    words.push((found[1] ?? "").replaceAll(/"([^"]*)"|'([^']*)'|\\(.?)/g, "$1$2$3"));
    end = pattern.lastIndex;
  }
  if (/^\s*["']/.test(text.slice(end))) throw new InvalidOption("has a quote that is not closed");
  if (words.length > 2 * limits.jobScriptOptionsMax) throw new InvalidOption(tooMany);
  return words;
}
