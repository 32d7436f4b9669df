import { BlanketError } from "../../core/errors.ts";
import { scanShell } from "../../core/task-type/shell-scan.ts";
import type { Place } from "../../core/task-type/shell-state.ts";
import { shellWord } from "../../present/shell-word.ts";

// `{}` becomes a reference to a variable and never the item's text, so an item cannot run as code.

/** `{}` and the forms of GNU parallel, but not `${#}` or a Go template's `{{.}}`. */
export const placeholder = /(?<!\$)(\{\}|(?<!\{)\{(?:\.|\/|\/\/|\/\.|#)\})/;
const shellName = /(?:^|\/)(?:ba|da|k|z)?sh$/;

/** POSIX, because the script of `sh -c` gets them too. */
const expansions: Readonly<Record<string, string>> = {
  "{}": "${BLANKET_ITEM}",
  // Removes what follows the last dot or slash, but only if that is a dot.
  "{.}": '${BLANKET_ITEM%."${BLANKET_ITEM##*[./]}"}',
  "{/}": "${BLANKET_ITEM##*/}",
  "{//}": '$(dirname -- "$BLANKET_ITEM")',
  "{/.}": '$(set -- "${BLANKET_ITEM##*/}"; printf %s "${1%.*}")',
  "{#}": "${BLANKET_INDEX}",
};

function quotedFor(form: string): string {
  return `"${(expansions[form] ?? "").replace(/^\$\{(\w+)\}$/, "$$$1")}"`;
}

/**
 * Like `shellLine`, with `{}` as the item. `isNumeric` says that every item is a number.
 * @throws COMMAND_INVALID if `{}` is in a place where it cannot be quoted
 */
export function shellLineWithItem(words: readonly string[], isNumeric: boolean): string {
  const [only] = words;
  if (words.length === 1 && only !== undefined) return expandLine(only, isNumeric);
  return words
    .map((word, index) =>
      isScript(words, index) ? shellWord(expandLine(word, isNumeric)) : expandWord(word),
    )
    .join(" ");
}

/** In `sh -c SCRIPT` the inner shell must expand the variable, or it would parse the item. */
function isScript(words: readonly string[], index: number): boolean {
  return (
    /^-[a-z]*c[a-z]*$/.test(words[index - 1] ?? "") &&
    words.slice(0, index).some((word) => shellName.test(word))
  );
}

function expandWord(word: string): string {
  if (word === "") return shellWord(word);
  return word
    .split(placeholder)
    .map((part, at) => (at % 2 === 1 ? quotedFor(part) : part && shellWord(part)))
    .join("");
}

function expandLine(line: string, isNumeric: boolean): string {
  const pieces = line.split(placeholder);
  const forms = pieces.filter((_piece, at) => at % 2 === 1);
  const [first = "", ...rest] = pieces.filter((_piece, at) => at % 2 === 0);
  const places = scanShell([first, ...rest].join("\0"), "bash");
  let before = first;
  let expanded = first;
  for (const [index, part] of rest.entries()) {
    expanded +=
      reference(forms[index] ?? "{}", places[index] ?? "unknown", before, isNumeric) + part;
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

/** `before` is the line up to this placeholder. */
function reference(form: string, place: Place, before: string, isNumeric: boolean): string {
  if (isUnquotable(place)) throw unquotable(form, unquotablePlaces[place]);
  const [bare = "", quoted] = [expansions[form], quotedFor(form)];
  switch (place) {
    case "word":
      return quoted;
    case "single":
      return `'${quoted}${isInAnsiQuotes(before) ? "$" : ""}'`;
    case "double":
      // The scanner reports `"$(cat {})"` as double-quoted too. The long form is one word in both.
      return before.includes("$(") ? `\${BLANKET_ITEM+${quoted}}` : bare;
    case "backslash":
    case "dollar":
    case "comment":
      return form;
    case "arithmetic":
    case "subscript":
      // Bash evaluates the value of a variable there.
      if (isNumeric || form === "{#}") return bare;
      throw unquotable(form, "in arithmetic or an array subscript");
  }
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
  );
}
