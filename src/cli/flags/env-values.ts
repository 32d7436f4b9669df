// The values of a dotenv file: escapes, and references to earlier lines. Shells, Compose and the
// dotenv libraries disagree about the rest, so it is refused.

import { limits } from "../../core/limits.ts";
import { isPath } from "../../core/task-type/hidden-values.ts";
import { isSecretName, maskValue } from "../../core/task-type/mask.ts";

/** `message` follows "line 3 of FILE", and must not quote any part of a value. */
export type Refuse = (message: string) => never;

export interface WrittenValue {
  /** Without its quotes. */
  readonly text: string;
  readonly quotes: "none" | "single" | "double";
}

/** The variables of the lines that have been read. */
export interface Scope {
  assign(name: string, written: WrittenValue, refuse: Refuse): void;
  variables(): Readonly<Record<string, string>>;
}

/** Marks the text that came from a hidden value. No file contains it. */
const hiddenMark = "\0";

export function createScope(): Scope {
  const values = new Map<string, string>();
  let copiedCharacters = 0;

  function earlier(name: string, refuse: Refuse): string {
    const value = values.get(name) ?? refuse(unsetMessage);
    copiedCharacters += value.length;
    if (copiedCharacters > limits.bodyBytesMax)
      refuse("makes the variables too large for a task; upload large values as a file");
    return value;
  }

  return {
    assign(name, written, refuse) {
      const value = expand(written, (other) => earlier(other, refuse), refuse);
      const marked = expand(written, (other) => markHidden(other, values.get(other) ?? ""), refuse);
      if (maskValue(name, marked).includes(hiddenMark)) refuse(exposedMessage);
      values.set(name, value);
    },
    variables: () => Object.fromEntries(values),
  };
}

/**
 * Keeps the characters that end a URL's password, because masking stops at them. The absolute path
 * of a key is no secret.
 */
function markHidden(name: string, value: string): string {
  if (!isSecretName(name) || (value.startsWith("/") && isPath(value))) return value;
  return value.replaceAll(/[^\s/@]/g, hiddenMark);
}

const asText = "If it is plain text, write the exact value in single quotes";
const inCommand = "set the variable in the task's command";
const unsetMessage = `refers to a variable that no earlier line sets. ${asText}. To use the node's $HOME or $PATH, ${inCommand}, as in 'export PATH=$PATH:$HOME/bin; …'`;
const exposedMessage = `copies a hidden value into a variable that everyone can see; add SECRET to this variable's name, or ${inCommand}`;

/** As in `~`, `~/data`, `~ada/data` and `/bin:~/bin`. */
const homeDirectory = /(?:^|:)~(?:[a-z_][\w.-]*)?(?:[/:]|$)/i;

const special = new RegExp(
  [
    String.raw`\\(?<escaped>.)`,
    String.raw`\$(?<bare>[A-Za-z_]\w*)`,
    String.raw`\$\{(?<braced>[A-Za-z_]\w*)(?:(?<operator>:?-)(?<fallback>[^{}'"\\]*))?\}`,
    String.raw`\$[{($]`,
    "`[^`]*`",
  ].join("|"),
  "gs",
);

function expand(written: WrittenValue, valueOf: (name: string) => string, refuse: Refuse): string {
  const { text, quotes } = written;
  if (quotes === "single") return text;
  assertUnambiguous(written, refuse);
  const hasInnerQuotes = quotes === "none" && /["']/.test(text);
  let expanded = "";
  let end = 0;
  for (const { 0: whole, index, groups = {} } of text.matchAll(special)) {
    expanded += text.slice(end, index) + replacement(whole, groups);
    end = index + whole.length;
  }
  return expanded + text.slice(end);

  function replacement(whole: string, groups: Partial<Record<string, string>>): string {
    const { escaped, bare, braced, operator, fallback = "" } = groups;
    if (escaped !== undefined)
      return quotes === "none" ? whole : (escapes[escaped] ?? refuse(backslashMessage));
    const name = bare ?? braced ?? refuse(syntaxMessage);
    if (hasInnerQuotes)
      refuse("has both a variable and quotes inside its value; quote the whole value");
    const value = valueOf(name);
    const takesFallback = operator === ":-" && value === "";
    return takesFallback ? expand({ text: fallback, quotes }, valueOf, refuse) : value;
  }
}

const escapes: Readonly<Record<string, string>> = {
  n: "\n",
  r: "\r",
  '"': '"',
  "\\": "\\",
  $: "$",
  "`": "`",
};

const backslashMessage =
  "has an ambiguous backslash in double quotes; double it, or use single quotes";
const syntaxMessage = `has shell syntax that is not expanded, such as $(…), \`…\` or $$. ${asText}. Otherwise ${inCommand}`;

function assertUnambiguous({ text, quotes }: WrittenValue, refuse: Refuse): void {
  // The backslash in "C:\new" is not meant as an escape.
  if (quotes === "double" && /^[a-z]:\\[nr]/i.test(text)) refuse(backslashMessage);
  if (quotes === "none" && text.includes("\\$"))
    refuse("has a backslash before $; write the exact value in single quotes");
  // A list such as `a=1;b=2;` is no shell code.
  if (quotes === "none" && /\\ |^[^=;]*;\s*(?:export\b|$)/.test(text))
    refuse("has a backslash before a space, or a ; that ends a command; quote the exact value");
  if (homeDirectory.test(text))
    refuse(
      `has a ~, which is not expanded. ${asText}. For a home directory, write its full path, or ${inCommand}`,
    );
}
