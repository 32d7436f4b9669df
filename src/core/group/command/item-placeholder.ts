import { BlanketError } from "../../errors.ts";
import { shellWord } from "../../shell-word.ts";
import { itemsArray } from "../../spec/batch.ts";
import { otherLanguageOf } from "../../task-type/shebang.ts";
import { scanShell } from "../../task-type/shell-scan.ts";
import type { Place } from "../../task-type/shell-state.ts";
import { isScript, itemForms } from "./braces.ts";

// `{}` becomes a reference to a variable and never the item's text, so an item cannot run as code.

/** Also matches a {@link columnMark}. */
export const fillable = new RegExp(String.raw`(${itemForms}|\{\0\w+\})`);

/** Stand for `{}` and `{#}` in a batch, which has no `BLANKET_ITEM`. */
export const itemsMark = columnMark(itemsArray);
export const batchIndexMark = columnMark("BLANKET_INDEX");

/** POSIX, because the script of `sh -c` gets them too. */
const expansions: Readonly<Record<string, string>> = {
  "{}": "${BLANKET_ITEM}",
  // Removes what follows the last dot or slash, but only if that is a dot.
  "{.}": '${BLANKET_ITEM%."${BLANKET_ITEM##*[./]}"}',
  "{/}": "${BLANKET_ITEM##*/}",
  "{//}": '$(dirname -- "$BLANKET_ITEM")',
  "{/.}": '$(set -- "${BLANKET_ITEM##*/}"; printf %s "${1%.*}")',
  "{#}": "${BLANKET_INDEX}",
  // No inner shell gets this one.
  [itemsMark]: `\${${itemsArray}[@]}`,
};

/**
 * An item that names a file or a command stays one word, because a path may contain any character.
 */
const itemAsCommand =
  'if [ -e "$BLANKET_ITEM" ] || command -v -- "$BLANKET_ITEM" >/dev/null; then "$BLANKET_ITEM"; else eval "$BLANKET_ITEM"; fi';

/** Stands for the variable `name` in a command. No argument can contain a NUL. */
export function columnMark(name: string): string {
  return `{\0${name}}`;
}

/** Stands for a `{}` that is text, such as that of `find -exec`. UTF-8 has no lone surrogates. */
export const emptyBracesMark = "{\uD800}";

export function itemFormsIn(text: string): readonly string[] {
  return text.match(new RegExp(itemForms, "g")) ?? [];
}

function unmarked(line: string): string {
  return line.replaceAll(emptyBracesMark, "{}");
}

function expansionOf(form: string): string {
  return expansions[form] ?? `\${${form.slice(2, -1)}}`;
}

function quotedFor(form: string): string {
  return `"${expansionOf(form).replace(/^\$\{(\w+)\}$/, "$$$1")}"`;
}

/**
 * Like `shellLine`, with `{}` as the item. `isNumeric` says that every item is a number.
 * @throws COMMAND_INVALID if `{}` is in a place where it cannot be quoted
 */
export function shellLineWithItem(words: readonly string[], isNumeric: boolean): string {
  const fill: Fill = (form, place, before) => reference(form, place, before, isNumeric);
  return joinWords(words, expandWord, (line) =>
    line.trim() === "{}" ? itemAsCommand : expandLine(line, fill),
  );
}

/** Like `shellLine`, but leaves a placeholder without quotes, as it is usually typed. */
export function typedLine(words: readonly string[]): string {
  if (words.length === 1) return unmarked(words.join(""));
  // A shell would expand `{1..3}`.
  const plain = /^(?:[\w@%+:,./=-]|\{+(?![^}]*\.\.)[\w./#%]*\}+)+$/;
  return words
    .map(unmarked)
    .map((word) => (plain.test(word) ? word : shellWord(word)))
    .join(" ");
}

/** Returns the text for a placeholder. `before` is the line up to it. */
export type Fill = (form: string, place: Place, before: string) => string;

export function joinWords(
  words: readonly string[],
  ofWord: (word: string) => string,
  ofLine: (line: string) => string,
): string {
  const [only] = words;
  if (words.length === 1 && only !== undefined)
    return unmarked(otherLanguageOf(only) ? only : ofLine(only));
  const quoted = words.map((word, index) =>
    isScript(words, index) ? shellWord(ofLine(word)) : ofWord(word),
  );
  return unmarked(quoted.join(" "));
}

function expandWord(word: string): string {
  if (word === "") return shellWord(word);
  return word
    .split(fillable)
    .map((part, at) => (at % 2 === 1 ? quotedFor(part) : part && shellWord(part)))
    .join("");
}

export function expandLine(line: string, fill: Fill): string {
  const pieces = line.split(fillable);
  const forms = pieces.filter((_piece, at) => at % 2 === 1);
  const [first = "", ...rest] = pieces.filter((_piece, at) => at % 2 === 0);
  const places = scanShell([first, ...rest].join("\0"), "bash");
  let before = first;
  let expanded = first;
  for (const [index, part] of rest.entries()) {
    expanded += fill(forms[index] ?? "{}", places[index] ?? "unknown", before) + part;
    before += `\0${part}`;
  }
  return expanded;
}

const unquotablePlaces = {
  backticks: "between backticks",
  document: "in a here-document",
  parameter: "inside ${…}",
  unknown: "in this command line",
} as const;

function isUnquotable(place: Place): place is keyof typeof unquotablePlaces {
  return Object.hasOwn(unquotablePlaces, place);
}

function reference(form: string, place: Place, before: string, isNumeric: boolean): string {
  if (isUnquotable(place)) throw unquotable(form, unquotablePlaces[place]);
  const [bare, quoted] = [expansionOf(form), quotedFor(form)];
  switch (place) {
    case "word":
      return quoted;
    case "single":
      return `'${quoted}${isInAnsiQuotes(before) ? "$" : ""}'`;
    case "double":
      // The scanner reports `"$(cat {})"` as double-quoted too. The long form is one word in both.
      return before.includes("$(") ? `\${${alwaysSet(form)}+${quoted}}` : bare;
    case "backslash":
    case "dollar":
    case "comment":
      return form;
    case "arithmetic":
    case "subscript":
      // Bash evaluates the value of a variable there.
      if (isNumeric || form === "{#}" || form === batchIndexMark) return bare;
      throw unquotable(form, "in arithmetic or an array subscript");
  }
}

function alwaysSet(form: string): string {
  return form === batchIndexMark ? "BLANKET_INDEX" : "BLANKET_ITEM";
}

/** `\'` closes `'…'`, but not `$'…'`. */
function isInAnsiQuotes(before: string): boolean {
  return scanShell(`${before}x\\'\0'`, "bash").at(-1) === "single";
}

function unquotable(form: string, where: string): BlanketError {
  const written = quotedFor(form).slice(1, -1);
  return new BlanketError(
    "COMMAND_INVALID",
    `${form} cannot be quoted safely ${where}; write ${written} there instead.`,
    { field: "command" },
  );
}
