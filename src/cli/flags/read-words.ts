/** Splits a command line into flags and arguments, for commands and for completion. */
import type { FlagRow, FlagTable } from "./flag-table.ts";

export interface KnownFlag {
  readonly name: string;
  readonly char?: string;
  /** The value's placeholder. Absent for a switch. */
  readonly value?: string;
}

export interface FlagWord {
  readonly kind: "flag";
  readonly flag: KnownFlag;
  /** The spelling, such as `-t` or `--tags`. */
  readonly typed: string;
  /** Not checked: a switch may have a value, and another flag may lack it. */
  readonly value: string | undefined;
}

/** `end` is `--`, after which every word is an argument. */
export type Word =
  | FlagWord
  | { readonly kind: "argument" | "unknown" | "end"; readonly text: string };

export function knownFlags(table: FlagTable): readonly (KnownFlag & FlagRow)[] {
  return Object.entries(table).map(([name, row]) => ({ name, ...row }));
}

export function readWords(flags: readonly KnownFlag[], argv: readonly string[]): readonly Word[] {
  const words: Word[] = [];
  const rest = withDockerHabits(flags, argv);
  for (let text = rest.shift(); text !== undefined; text = rest.shift()) {
    if (text === "--") {
      const after = rest.map((one) => ({ kind: "argument", text: one }) as const);
      return [...words, { kind: "end", text }, ...after];
    }
    const word = readWord(flags, text);
    if (word.kind !== "flag") {
      words.push(word);
    } else if (word.flag.value !== undefined) {
      words.push({ ...word, value: word.value ?? takeValue(word.flag, flags, rest) });
    } else if (word.value === undefined || text.startsWith(`${word.typed}=`)) {
      words.push(word);
    } else {
      // Several switches in one word, as in `-qa`.
      words.push({ ...word, value: undefined });
      rest.unshift(`-${word.value}`);
    }
  }
  return words;
}

export function argumentsOf(words: readonly Word[]): readonly string[] {
  return words.flatMap((word) => (word.kind === "argument" ? [word.text] : []));
}

/** Empty if the line has no `--`. */
export function argumentsBeforeEnd(words: readonly Word[]): readonly string[] {
  const end = words.findIndex(({ kind }) => kind === "end");
  return end < 0 ? [] : argumentsOf(words.slice(0, end));
}

/** The value is only what is in the same word, as in `--limit=5`, `-l5` and `-l=5`. */
function readWord(flags: readonly KnownFlag[], text: string): Word {
  const [, dashes, name, value] = /^([-–—]+)([^=]*)(?:=(.*))?$/s.exec(text) ?? [];
  if (dashes === undefined || text === "-") return { kind: "argument", text };
  const long = flags.find((flag) => flag.name === name);
  if (long !== undefined) {
    // Otherwise `-timeout` would be the tag "imeout", and a pasted `—wait` the command.
    if (dashes !== "--") return { kind: "unknown", text };
    return { kind: "flag", flag: long, typed: `--${long.name}`, value };
  }
  const short = dashes === "-" ? flags.find((flag) => flag.char === text[1]) : undefined;
  if (short !== undefined) {
    const attached = text.length > 2 ? text.slice(2).replace(/^=/, "") : undefined;
    return { kind: "flag", flag: short, typed: text.slice(0, 2), value: attached };
  }
  return { kind: /^-\D/.test(text) ? "unknown" : "argument", text };
}

/** Removes the next word and returns it, unless it is `--` or one of the flags. */
function takeValue(
  owner: KnownFlag,
  flags: readonly KnownFlag[],
  rest: string[],
): string | undefined {
  const [next = "--"] = rest;
  // Free text may be anything but a bare flag, as in `--template --name={{.name}}`.
  const isText = owner.value === "TEXT" && /^--.+=/.test(next);
  const isFlag = next === "--" || readWord(flags, next).kind === "flag";
  return isFlag && !isText ? undefined : rest.shift();
}

/** Docker's `-it`, `-ti` and `-i -t` become `-i`, unless `-t` is last and a tag follows. */
function withDockerHabits(flags: readonly KnownFlag[], argv: readonly string[]): string[] {
  if (!flags.some(({ name }) => name === "interactive")) return [...argv];
  const takesTags = flags.some(({ char }) => char === "t");
  const end = argv.includes("--") ? argv.indexOf("--") : argv.length;
  const hasInteractive = argv.slice(0, end).includes("-i");
  return argv.map((text, index) => {
    const isHabit = text === "-it" || text === "-ti" || (text === "-t" && hasInteractive);
    const hasTag = takesTags && text !== "-ti" && !(argv[index + 1] ?? "--").startsWith("-");
    return index < end && isHabit && !hasTag ? "-i" : text;
  });
}
