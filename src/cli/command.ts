import {
  type ArgInput,
  type FlagInput,
  type Input,
  parse,
  type ParserOutput,
} from "@oclif/core/parser";

import { markValue } from "./flags/oclif-flags.ts";
import { readWords, type Word } from "./flags/read-words.ts";
import { usageError } from "./mistakes/arguments.ts";
import { checkCommandStart, checkFlags } from "./mistakes/flags.ts";
import { outlineOf, type Declaration, type UsualFlags } from "./outline/outline.ts";

type Values = Record<string, unknown>;

/**
 * The base of every command: oclif's declarations and its parser. oclif's own base class also loads
 * its configuration, plugins and help, which no command uses and which slow every start.
 */
export abstract class Command {
  static summary: string;
  static description?: string;
  static usage?: string;
  static examples: readonly string[];
  static args: ArgInput = {};
  static flags: FlagInput = {};
  static usualFlags?: UsualFlags;

  /** The command's name, such as `schedule next`. */
  readonly id: string;
  /** The words after the name. */
  readonly argv: readonly string[];

  constructor(id: string, argv: readonly string[]) {
    this.id = id;
    this.argv = argv;
  }

  abstract run(): Promise<void>;

  /** Lets a command change what the words mean, before they are checked. */
  protected interpret(words: readonly Word[]): readonly Word[] {
    return words;
  }

  protected async parse<Flags extends Values, Args extends Values>(
    declared: Input<Flags, Values, Args> & Declaration,
    argv = this.argv,
  ): Promise<ParserOutput<Flags, Flags, Args>> {
    const { id } = this;
    const outline = outlineOf(id, "", declared);
    const words = this.interpret(readWords(outline.flags, argv));
    checkFlags(id, outline.flags, words);
    checkCommandStart(id, words, process.getBuiltinModule("node:tty").isatty(2));
    return parse<Flags, Values, Args>(words.flatMap(spell), declared).catch((error: unknown) => {
      throw usageError(error, id, outline, words);
    });
  }
}

function spell(word: Word): readonly string[] {
  if (word.kind !== "flag") return [word.text];
  const name = `--${word.flag.name}`;
  return word.value === undefined ? [name] : [name, markValue(word.value)];
}
