import {
  type ArgInput,
  type FlagInput,
  type Input,
  parse,
  type ParserOutput,
} from "@oclif/core/parser";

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

  /** The command's name, such as `schedule next`. */
  readonly id: string;
  /** The words after the name. */
  readonly argv: readonly string[];

  constructor(id: string, argv: readonly string[]) {
    this.id = id;
    this.argv = argv;
  }

  abstract run(): Promise<void>;

  protected parse<Flags extends Values, Args extends Values>(
    declared: Input<Flags, Values, Args>,
    argv = this.argv,
  ): Promise<ParserOutput<Flags, Flags, Args>> {
    // The parser only passes the context on to its errors, from which `usageError` reads the id.
    const context = { id: this.id } as NonNullable<typeof declared.context>;
    return parse([...argv], { ...declared, context });
  }
}

/** The static members of a command. */
export type Declaration = Omit<typeof Command, "prototype">;
