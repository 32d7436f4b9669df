import type { NewTask } from "../../client/submit.ts";
import { emptyBracesMark, itemFormsIn } from "../../core/group/command/item-placeholder.ts";
import { assertNoneInFields, matchesAt } from "../../core/group/command/placeholder-mistakes.ts";
import { paddingMistake } from "../../core/group/inline-items.ts";
import { variableNameOf } from "../../core/group/item-table.ts";
import { otherLanguageOf } from "../../core/task-type/shebang.ts";
import { invalidFlag, usage } from "../flags/read-flag.ts";
import { sayWarnings } from "../terminal/terminal.ts";
import { readEachFormat, type GroupFlags } from "./flags.ts";

// Habits from GNU parallel and Slurm that would silently do something else here.

type Fields = Pick<NewTask, "array" | "environment" | "outputs" | "checkpointPaths">;

/** `command` is given by `run`. @throws COMMAND_INVALID */
export function checkHabits(fields: Fields, flags: GroupFlags, command?: readonly string[]): void {
  sayWarnings(habitWarnings(fields, flags, command));
}

/** @throws COMMAND_INVALID */
export function habitWarnings(
  fields: Fields,
  flags: GroupFlags,
  command: readonly string[] = [],
): readonly string[] {
  assertNoSeparator(command);
  if (fields.array === undefined) return typeFileWarnings(command);
  assertNoneInFields({ ...fields, cwd: flags.cwd }, { columns: [] }, "flags");
  const { range = "" } = fields.array;
  const padding = paddingMistake(range);
  if (padding !== undefined) throw invalidFlag("--array", range, `it ${padding}`);
  return [...typeFileWarnings(command), ...renamingWarnings(flags)];
}

/** `words` have the marks of `markColumns`. @throws COMMAND_INVALID */
export function checkItemUse(words: readonly string[], { array }: Fields, flags: GroupFlags): void {
  if (array?.batch === undefined) checkSingleUse(words, array?.range, flags);
  else checkBatchUse(words);
}

function isListed(flags: GroupFlags): boolean {
  if (flags["each-data"] !== undefined) return true;
  return flags.each !== undefined && readEachFormat(flags) === "lines";
}

function checkSingleUse(
  words: readonly string[],
  range: string | undefined,
  flags: GroupFlags,
): void {
  const line = words.join(" ");
  const language = otherLanguageOf(words[0] ?? "");
  const forms = itemFormsIn(line);
  if (range !== undefined && !language && forms.includes("{#}")) assertFromOne(range);
  const hasLines = isListed(flags);
  if ((range === undefined && !hasLines) || /BLANKET_(?:ITEM|INDEX)/.test(line)) return;
  if (language && (hasLines || line.includes(emptyBracesMark))) {
    throw usage(
      `{} is not filled in, because the script is for ${language}; read BLANKET_ITEM from the environment.`,
    );
  }
  if (forms.length > 0) return;
  const unused = "the command has no {}, and the item is not appended to it; add {}";
  // Members that only repeat a command are usual for a range, but not for a list.
  if (hasLines)
    throw usage(`${unused}. If the program reads $BLANKET_ITEM, start with env BLANKET_ITEM={}.`);
  sayWarnings([`${unused}, unless the program reads $BLANKET_ITEM itself`]);
}

/** Only a warning, because a program that is written for batches often reads their file. */
function checkBatchUse(words: readonly string[]): void {
  if (/BLANKET_(?:ITEMS|ROWS)/.test(words.join(" "))) return;
  sayWarnings([
    "the command has no {}, and the items are not appended to it; add {}, unless the program reads the file $BLANKET_ITEMS_FILE itself",
  ]);
}

function assertFromOne(range: string): void {
  if (/^1(?:(?:-|\.\.)\d+)?$/.test(range)) return;
  const advice = "{#} counts from 1, but these members are numbered by the range; use {}";
  throw invalidFlag("--array", range, advice);
}

function assertNoSeparator(command: readonly string[]): void {
  const [line = ""] = command;
  if (otherLanguageOf(line) || /\b(?:env_)?parallel\s/.test(command.join(" "))) return;
  const hasOne =
    command.length === 1
      ? matchesAt(line, /(?<=\s)::::?\+?(?=\s)/g, ["word"]).length > 0
      : command.slice(0, -1).some((word) => /^::::?\+?$/.test(word));
  if (!hasOne) return;
  throw usage(
    "::: would be passed to the command as an ordinary argument; list the items with --each or --matrix. To pass it on, give the command as one argument, and write \\::: in it.",
  );
}

/** Only a warning, because a program may have such a name. */
function typeFileWarnings([program = ""]: readonly string[]): readonly string[] {
  if (!/^[\p{L}\p{N}_./~-]+\.toml$/u.test(program)) return [];
  return [
    `${program} is run as a shell command; for a workflow or a task type, use \`blanket submit ${program}\``,
  ];
}

function renamingWarnings({ matrix = [] }: GroupFlags): readonly string[] {
  return matrix.flatMap((axis) => {
    const given = axis.slice(0, axis.indexOf("="));
    const name = variableNameOf(given);
    return name === given ? [] : `--matrix ${given} sets the variable ${name}`;
  });
}
