// In a batch, `{}` is one word for each item. No other form of it has one clear meaning.

import { BlanketError } from "../../errors.ts";
import { hasShebang } from "../../task-type/shebang.ts";
import { severalValues, singleItemUse } from "../batch/refusals.ts";
import { type Braces, bracesIn, type Header, isScript } from "./braces.ts";
import { markColumns } from "./column-placeholder.ts";
import { batchIndexMark, fillable, itemsMark } from "./item-placeholder.ts";
import type { Wording } from "./placeholder-mistakes.ts";

const loop = `loop over the items, as in 'for item in {}; do … "$item"; done'`;
const marks: Readonly<Record<string, string>> = { "{}": itemsMark, "{#}": batchIndexMark };

/** The start of a command, after which the first item would run as a program. */
const beforeProgram =
  /(?:^|[;&|\n]|(?<!=)\(|(?:^|\s)(?:[{!]|then|else|elif|do|if|while|until|time|exec|command|env))\s*(?:\w+=\S*\s+)*$/;
const beforeEval = /(?:^|[;&|({\n]|\s(?:then|else|do))\s*eval\s[^;&|\n]*$/;
const beforeScript = /\b(?:ba|da|k|z)?sh (?:-\S+ )*-\w*c +$/;

/**
 * Like `markColumns`, for a member that gets several items.
 * @throws COMMAND_INVALID
 */
export function markBatch(
  command: readonly string[],
  header: Header,
  wording: Wording,
): readonly string[] {
  for (const braces of bracesIn(command, header)) {
    const problem = problemOf(braces, command);
    if (problem !== undefined) throw refused(`${braces.form} ${problem}`, braces.form);
  }
  const single = singleItemUse(command.join(" "));
  if (single !== undefined) throw refused(single);
  return markColumns(command, header, wording).map((word) =>
    word.replaceAll(new RegExp(fillable, "g"), (form, _form, offset: number) =>
      word[offset - 1] === "\\" ? form : (marks[form] ?? form),
    ),
  );
}

function problemOf(braces: Braces, command: readonly string[]): string | undefined {
  const { form, meaning, word } = braces;
  if (meaning.kind === "column") return severalValues;
  if (meaning.kind !== "item" || form === "{#}") return undefined;
  if (form !== "{}") return `is a part of one item, but a batch has several; ${loop}.`;
  if (isScript(command, word) || hasShebang(command[0] ?? ""))
    return "cannot pass a batch into another shell's script; give the script as the whole command, without sh -c or a #! line.";
  return problemInPlace(braces, command);
}

function problemInPlace(
  { form, word, offset, place }: Braces,
  command: readonly string[],
): string | undefined {
  const text = command[word] ?? "";
  const isLine = place !== undefined;
  const before = isLine ? text.slice(0, offset) : command.slice(0, word).join(" ");
  const after = text.slice(offset + form.length);
  const isWord = isLine
    ? place === "word" && /(?:^|[\s;&|(])$/.test(before) && /^(?:$|[\s;&|<>)])/.test(after)
    : text === form;
  if (!isWord)
    return `is several words in a batch, so it cannot be in quotes or in a longer word; write it as a word of its own, or ${loop}.`;
  if (isLine && /[<>]\s*$/.test(before))
    return `is several words in a batch, so it cannot be redirected; ${loop}.`;
  const start = isLine ? before : `${before} `;
  if ([beforeProgram, beforeEval, beforeScript].some((pattern) => pattern.test(start)))
    return "would run the items of a batch as one command; put a program before it, or use pack for a list of commands.";
  return undefined;
}

function refused(message: string, placeholder?: string): BlanketError {
  const details = { field: "command", ...(placeholder !== undefined && { placeholder }) };
  return new BlanketError("COMMAND_INVALID", message, details);
}
