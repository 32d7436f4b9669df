import type { ArgInput, FlagInput } from "@oclif/core/parser";

/** The static members of a command. */
export interface Declaration {
  readonly summary: string;
  readonly description?: string;
  readonly usage?: string;
  readonly examples: readonly string[];
  readonly args: ArgInput;
  readonly flags: FlagInput;
  readonly usualFlags?: UsualFlags;
}

/** The flags that `--help` describes, by heading. Default: all but the connection flags. */
export type UsualFlags = Readonly<Record<string, readonly string[]>>;

/** A command's self-description, shared by help, completion and docs/cli.md. */
export interface Outline {
  /** The heading that the command is listed under. */
  readonly group: string;
  readonly summary: string;
  /** The command line without flags, such as `get ID [DIR]`. */
  readonly usage: string;
  /** Paragraphs separated by a blank line. Code is indented by four spaces. */
  readonly description: string;
  readonly args: readonly OutlinedArgument[];
  readonly flags: readonly OutlinedFlag[];
  readonly usualFlags?: UsualFlags;
  readonly examples: readonly string[];
  /** Keyed by the second word. Set if the subcommands have their own flags. */
  readonly subcommands?: Outlines;
}

export interface OutlinedArgument {
  /** The declared name, such as `id`. */
  readonly name: string;
  readonly isMany: boolean;
  readonly isRequired: boolean;
  readonly summary: string;
}

export interface OutlinedFlag {
  readonly name: string;
  readonly char?: string;
  /** The value's placeholder. Absent for a switch. */
  readonly value?: string;
  readonly summary: string;
}

/** Keyed by command name. */
export type Outlines = Readonly<Record<string, Outline>>;

/** Groups the commands by heading, keeping their order. */
export function byGroup(
  outlines: Outlines,
): readonly (readonly [
  heading: string,
  commands: readonly (readonly [id: string, outline: Outline])[],
])[] {
  return [...Map.groupBy(Object.entries(outlines), ([, { group }]) => group)];
}

/** `id` is a command, or a subcommand such as `schedule next`. */
export function outlineAt(outlines: Outlines, id: string): Outline | undefined {
  const [name = "", ...rest] = id.split(" ");
  const outline = Object.hasOwn(outlines, name) ? outlines[name] : undefined;
  return rest.length === 0 ? outline : outlineAt(outline?.subcommands ?? {}, rest.join(" "));
}

export function outlineOf(id: string, group: string, command: Declaration): Outline {
  const args = Object.entries(command.args).map(([name, argument]) => ({
    name,
    isMany: argument.multiple === true,
    isRequired: argument.required === true,
    summary: argument.description ?? "",
  }));
  return {
    group,
    summary: command.summary,
    usage: command.usage ?? [id, ...args.map(labelOf)].join(" "),
    description: command.description ?? "",
    args,
    flags: Object.entries(command.flags).map(([name, flag]) => ({
      name,
      ...(flag.char === undefined ? {} : { char: flag.char }),
      ...(flag.type === "option" ? { value: flag.helpValue?.toString() ?? "VALUE" } : {}),
      summary: flag.summary ?? "",
    })),
    ...(command.usualFlags === undefined ? {} : { usualFlags: command.usualFlags }),
    examples: command.examples,
  };
}

/** An argument as usage shows it: `ID…`, `[DIR]`. */
export function labelOf({ name, isMany, isRequired }: OutlinedArgument): string {
  const label = `${name.toUpperCase()}${isMany ? "…" : ""}`;
  return isRequired ? label : `[${label}]`;
}

/** A flag in all its forms: `-l, --limit N`. */
export function formsOf({ name, char, value }: OutlinedFlag): string {
  const forms = char === undefined ? `--${name}` : `-${char}, --${name}`;
  return value === undefined ? forms : `${forms} ${value}`;
}
