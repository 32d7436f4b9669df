import { aliases } from "./command-aliases.ts";
import { connectionFlags } from "./flags/flag-table.ts";

export interface CommandLine {
  /** The command, with an alias resolved, or a subcommand such as `schedule next`. */
  readonly id: string | undefined;
  /** Every other word. */
  readonly argv: readonly string[];
}

/**
 * Finds the command, which connection flags may precede. `id` is undefined if another flag comes
 * first, or if there is no further word.
 */
export function findCommand(
  words: readonly string[],
  isSubcommand: (id: string) => boolean,
): CommandLine {
  const first = takeName(words);
  if (first.id === undefined) return first;
  const id = new Map(Object.entries(aliases)).get(first.id) ?? first.id;
  const second = takeName(first.argv);
  const subcommand = `${id} ${second.id}`;
  return isSubcommand(subcommand) ? { ...second, id: subcommand } : { ...first, id };
}

function takeName(words: readonly string[]): CommandLine {
  let index = 0;
  for (let word = words[0]; word !== undefined; word = words[index]) {
    if (!word.startsWith("-")) return { id: word, argv: words.toSpliced(index, 1) };
    const spelling = connectionSpellings().find(
      (one) => word === one || word.startsWith(one.length === 2 ? one : `${one}=`),
    );
    if (spelling === undefined) break;
    index += word === spelling ? 2 : 1;
  }
  return { id: undefined, argv: words };
}

function connectionSpellings(): readonly string[] {
  return Object.entries(connectionFlags).flatMap(([name, row]) =>
    "char" in row ? [`--${name}`, `-${row.char}`] : [`--${name}`],
  );
}
