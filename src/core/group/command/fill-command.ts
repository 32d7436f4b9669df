// Turns a typed command into the variables of a `bash_task`. The node does this for the field
// `command`, and the CLI by itself, because a dry run needs no node. @see docs/arrays.md

import { sameData } from "../../compare.ts";
import { BlanketError } from "../../errors.ts";
import { withoutTypedComment } from "../../older-data/typed-comment.ts";
import { shellLine } from "../../shell-word.ts";
import {
  commandVariables,
  scriptVariable,
  typedVariable,
} from "../../task-type/command-variables.ts";
import type { Environment } from "../../task-type/environment.ts";
import { markBatch } from "./batch-placeholder.ts";
import { asText, type Braces, bracesIn, type Header, isScript } from "./braces.ts";
import { markColumns, replaced } from "./column-placeholder.ts";
import { shellLineWithItem, typedLine } from "./item-placeholder.ts";
import { assertPlaceholdersWork, type FillFields, type Wording } from "./placeholder-mistakes.ts";

export interface FillContext extends FillFields {
  readonly header: Header;
  /** Every item is a number. */
  readonly isNumeric: boolean;
  /** Each member gets several items. */
  readonly isBatch?: boolean;
  readonly wording: Wording;
}

export interface Filled {
  /** The command with the marks of `markColumns`. */
  readonly words: readonly string[];
  readonly variables: Environment;
}

/**
 * A `command` of one word is a command line.
 * @throws COMMAND_INVALID for the CLI's flags, and otherwise FIELD_INVALID
 */
export function fillCommand(command: readonly string[], context: FillContext): Filled {
  try {
    return filled(command, context);
  } catch (error) {
    if (context.wording === "flags" || !(error instanceof BlanketError)) throw error;
    throw new BlanketError("FIELD_INVALID", error.message, error.details);
  }
}

function filled(command: readonly string[], context: FillContext): Filled {
  const { header, isNumeric, wording } = context;
  const words = (context.isBatch ? markBatch : markColumns)(command, header, wording);
  assertPlaceholdersWork(command, header, context, wording);
  const script = shellLineWithItem(words, isNumeric);
  const isFilled = script !== shellLine(command);
  const typed = isFilled && readsAsLine(command, header) ? typedLine(command) : script;
  return { words, variables: commandVariables(script, typed) };
}

/** Whether `typedLine` means the same as the words, so that a copy can start from it. */
function readsAsLine(command: readonly string[], header: Header): boolean {
  if (command.length === 1) return true;
  const inWords = placeholdersIn(command, header);
  if (inWords.some(({ word }) => isScript(command, word))) return false;
  const inLine = placeholdersIn([typedLine(command)], header);
  return sameData(inWords.map(meaningOf), inLine.map(meaningOf));
}

function meaningOf({ form, meaning }: Braces): readonly string[] {
  return [form, meaning.kind];
}

function placeholdersIn(command: readonly string[], header: Header): readonly Braces[] {
  return bracesIn(command, header).filter(({ meaning }) => meaning.kind !== "text");
}

/**
 * A single task that sets `BLANKET_ITEM` stands for one member, as a member's copy does. Its own
 * variables are its columns. In any other task, braces are text.
 */
export function fillSingleCommand(
  command: readonly string[],
  environment: Readonly<Record<string, unknown>>,
  wording: Wording,
): Filled {
  const header = headerOfSingleTask(environment);
  if (header === undefined)
    return { words: command, variables: { [scriptVariable]: shellLine(command) } };
  const isNumeric = /^\d+$/.test(String(environment["BLANKET_ITEM"]));
  return fillCommand(command, { header, isNumeric, wording });
}

function headerOfSingleTask(environment: Readonly<Record<string, unknown>>): Header | undefined {
  if (!Object.hasOwn(environment, "BLANKET_ITEM")) return undefined;
  const names = Object.keys(environment);
  return {
    columns: names.filter((name) => name !== scriptVariable && !name.startsWith("BLANKET_")),
  };
}

/** The command line that, as the field `command` of a copy, runs the same as this task. */
export function commandToCopy(variables: Environment, isArray: boolean): string {
  const script = withoutTypedComment(variables[scriptVariable] ?? "");
  const header = isArray ? { columns: [] } : headerOfSingleTask(variables);
  if (header === undefined) return script;
  const typed = variables[typedVariable];
  const hasOwnUmask = script.startsWith("umask ") && !typed?.startsWith("umask ");
  if (typed !== undefined && !hasOwnUmask && (isArray || namesVariables(typed, header)))
    return typed;
  const found = placeholdersIn([script], header);
  return replaced([script], found, (braces) => asText(braces) ?? braces.form).join("");
}

/** A member's variables have neither the order of its table's columns, nor their headings. */
function namesVariables(typed: string, header: Header): boolean {
  return placeholdersIn([typed], header).every(
    ({ form, meaning }) => meaning.kind !== "unclear" && !/^\{\d+\}$/.test(form),
  );
}
