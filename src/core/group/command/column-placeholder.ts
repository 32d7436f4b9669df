import { BlanketError } from "../../errors.ts";
import { shellWord } from "../../shell-word.ts";
import { asText, type Braces, bracesIn, columnFormsIn, type Header } from "./braces.ts";
import { columnMark, emptyBracesMark, typedLine } from "./item-placeholder.ts";
import type { Wording } from "./placeholder-mistakes.ts";

/** A longer command is not repeated in an error. */
const shownCharactersMax = 200;

/**
 * Marks the columns in a command, and each `{}` that is not the item, for `shellLineWithItem`.
 * @throws COMMAND_INVALID if braces could be either a placeholder or text
 */
export function markColumns(
  command: readonly string[],
  header: Header,
  wording: Wording = "flags",
): readonly string[] {
  const found = bracesIn(command, header);
  for (const braces of found) {
    if (braces.meaning.kind !== "unclear") continue;
    const advice = howToKeep(braces, command, header, wording);
    const message = `${braces.form} ${braces.meaning.problem}. ${advice}`;
    const details = { field: "command", placeholder: braces.form };
    throw new BlanketError("COMMAND_INVALID", message, details);
  }
  assertUnsplit(command, header);
  return replaced(command, found, ({ form, meaning }) => {
    if (meaning.kind === "column") return columnMark(meaning.column);
    return meaning.kind === "text" && form === "{}" ? emptyBracesMark : form;
  });
}

export function replaced(
  command: readonly string[],
  found: readonly Braces[],
  textOf: (braces: Braces) => string,
): readonly string[] {
  const words = [...command];
  for (const braces of found.toReversed()) {
    const { word, offset, form } = braces;
    const old = words[word] ?? "";
    words[word] = old.slice(0, offset) + textOf(braces) + old.slice(offset + form.length);
  }
  return words;
}

/** The CLI gets the whole command, because the user's shell would remove a bare escape. */
function howToKeep(
  first: Braces,
  command: readonly string[],
  header: Header,
  wording: Wording,
): string {
  const words = first.place === undefined ? [typedLine(command)] : command;
  const unclear = bracesIn(words, header).filter(({ meaning }) => meaning.kind === "unclear");
  const spelling = asText(unclear.find(({ form }) => form === first.form) ?? first);
  if (spelling === undefined) return "To pass it on as text, rename the column.";
  if (wording === "fields") {
    const asLine = command.length > 1 ? "give the command as one string, and " : "";
    return `To pass it on as text, ${asLine}write ${spelling}.`;
  }
  const whole = replaced(words, unclear, (braces) => asText(braces) ?? braces.form)
    .map(shellWord)
    .join(" ");
  return whole.length > shownCharactersMax || whole.includes("\n")
    ? `To pass it on as text, give the command as one argument that has ${spelling} in its place.`
    : `To pass it on as text, write: -- ${whole}`;
}

/** The user's shell splits `{Train acc}` into two words. */
function assertUnsplit(command: readonly string[], header: Header): void {
  const line = command.join(" ");
  const split = columnFormsIn(line, header).find((form) =>
    command.every((word) => !word.includes(form)),
  );
  if (split === undefined) return;
  const message = `${split} is split into several arguments; write ${shellWord(split)}.`;
  throw new BlanketError("COMMAND_INVALID", message, { field: "command", placeholder: split });
}
