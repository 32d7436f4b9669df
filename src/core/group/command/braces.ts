// `{2}`, `{NAME}` and `{{.NAME}}` also have meanings in regular expressions, awk, jq and Python.
// This file decides which one a command means, or that nobody can tell.

import { otherLanguageOf } from "../../task-type/shebang.ts";
import { scanShell } from "../../task-type/shell-scan.ts";
import type { Place } from "../../task-type/shell-state.ts";
import { type Columns, type Heading, variableNameOf } from "../item-table.ts";

/** The columns of a table or a matrix. Only a table has `headings`. */
export interface Header {
  readonly columns: Columns;
  readonly headings?: readonly Heading[];
}

type Meaning =
  | { readonly kind: "text" }
  | { readonly kind: "item"; readonly isInCode: boolean }
  | { readonly kind: "column"; readonly column: string }
  | { readonly kind: "unclear"; readonly problem: string };

/** Something in braces that looks like a placeholder. */
export interface Braces {
  readonly form: string;
  /** The index of its word in the command. */
  readonly word: number;
  readonly offset: number;
  /** Undefined if no shell reads its word. */
  readonly place: Place | undefined;
  readonly meaning: Meaning;
}

interface Context {
  /** The earlier words, without quotes, and each followed by a space. */
  readonly words: string;
  /** The start of its own word, without quotes, and with a NUL for each placeholder. */
  readonly prefix: string;
  /** The command around it, as it is written. */
  readonly before: string;
  readonly after: string;
  readonly place: Place;
}

/** Only this much of a long command is read around each form, so that the time stays linear. */
const contextCharactersMax = 300;
const contextWordsMax = 24;

/** `{}` and the forms of GNU parallel, but not `${#}` or a Go template's `{{.}}`. */
export const itemForms = String.raw`(?<!\$)(?:\{\}|(?<!\{)\{(?:\.|/|//|/\.|#)\})`;
const itemForm = new RegExp(`^${itemForms}$`);
const columnForms = String.raw`\{\{ *\.?\w+(?:[.-]\w+)* *\}\}|(?<!\{)\{(?:\w+(?:[.-]\w+)+|-?\w+(?: \w+)*(?:\.|//?|/\.)?|0?%|0#|##|\.{2,3}|\+[./]+|\d*=[^{}]*=)\}`;
const anyPlaceholder = /\{\{[^{}]*\}\}|(?<!\$)\{[\w ./#-]*\}/g;
const namedForm = /^\{(?:(?!\d)(\w+(?:[ .-]\w+)*)|\{ *\.(?!\d)(\w+(?:[.-]\w+)*) *\})\}$/;
/** As in docker's `{{.State.Pid}}`. */
const nestedField = /^\{\{.*\w[.-]\w/;
const shellToken = /(?:\\.|'[^']*'|"(?:\\.|[^"\\])*"|[^\s;&|<>('"\\])+/gs;
const shellName = /(?:^|\/)(?:ba|da|k|z)?sh$/;

/** These words are followed by a program or a template, in which a value would not stay text. */
const beforeCode = [
  /\b(?:[gmn]?awk|[jy]q) (?:-[vF] \S* |--(?:arg|argjson|slurpfile|rawfile) \S+ \S* |(?!-[vFf] |--(?:arg|slurpfile|rawfile))-\S+ )*$/,
  /\b(?:python[\d.]*|perl|ruby|node|Rscript) (?:-\S+ )*-[a-z]*[ceE] $/,
  /\b(?:ba|da|k|z)?sh (?:-\S+ )*-[a-z]*c $/,
  /\binspect (?:\S+ )*-f $/,
];
/** `sed s/{NAME}/…/` looks for the braces themselves. */
const beforeSedPattern = /\bsed (?:\S+ )*(?:.*; ?)?s[/|#]$/;
const beforeTemplate = /--(?:format|template)(?: |=[^=]*)$/;
/**
 * A count in a regular expression needs something to repeat, which is hardly ever `out/` or `--x=`.
 */
const beforeNumber = /^(?:[\w./=-]*\w[/=]|\.{1,2}\/)?(?:\0[\w./-]*[/=]|\0[-_.:,x ]?)*$/;
/** As in `%{url}`, `HEAD@{u}`, `v1^{commit}`, `$hash{key}`, `$ref->{key}` and `\p{L}`. */
const beforeOtherName = /(?:[%^]|HEAD@|[$\\]\w+|->)$/;
const afterRegexAtom = /(?:[\])]|\\.)$/;
const inFString = /\b(?:r?f|fr)\\?(["'])(?:\1\1)?(?:(?!\1).)*$/;
const restOfFormatString = /^[^"']*(?:\\?["'])+\.format/;
/** An action of `find` ends with `;` or `{} +`. */
const inFindAction = /\bfind\s[^]*\s-(?:exec|execdir|ok|okdir)\s(?![^]*(?:[\\\s'"];|\}['"]?\s\+))/;

const text: Meaning = { kind: "text" };

/** In `sh -c SCRIPT` the inner shell must expand the variable, or it would parse the item. */
export function isScript(words: readonly string[], index: number): boolean {
  return (
    /^-[a-z]*c[a-z]*$/.test(words[index - 1] ?? "") &&
    words.slice(0, index).some((word) => shellName.test(word))
  );
}

/** A `command` of one word is a command line. */
export function bracesIn(command: readonly string[], header: Header): readonly Braces[] {
  const candidate = candidatesFor(header);
  const language = otherLanguageOf(command[0] ?? "");
  return command.flatMap((word, index) => {
    const isLine = !language && (command.length === 1 || isScript(command, index));
    const places = isLine ? scanShell(word.replaceAll(candidate, "\0"), "bash") : [];
    const tokens = isLine ? [...word.matchAll(shellToken)] : [];
    const earlier = command.slice(Math.max(0, index - contextWordsMax), index);
    let own = 0;
    return [...word.matchAll(candidate)].map(({ 0: form, index: offset }, number) => {
      while ((tokens[own + 1]?.index ?? Infinity) <= offset) own += 1;
      const from = Math.max(0, offset - contextCharactersMax);
      const start = Math.max(from, tokens[own]?.index ?? 0);
      const prefix = word.slice(start, offset).replaceAll(anyPlaceholder, "\0");
      const inLine = tokens.slice(Math.max(0, own - contextWordsMax), own).map(([token]) => token);
      const end = offset + form.length;
      const context = {
        words: (isLine ? inLine : earlier).map(asContextWord).join(""),
        prefix: isLine ? withoutQuotes(prefix) : prefix,
        before: [...earlier, word.slice(from, offset)].join(" "),
        after: word.slice(end, end + contextCharactersMax),
        place: places[number] ?? "word",
      };
      const meaning = language
        ? judgeInScript(form, header, context, language)
        : judge(form, header, context);
      return { form, word: index, offset, place: places[number], meaning };
    });
  });
}

/** The placeholders in `value` that name a column. */
export function columnFormsIn(value: string, header: Header): readonly string[] {
  const forms = value.match(candidatesFor(header)) ?? [];
  return forms.filter((form) => columnOf(form, header) !== undefined);
}

/**
 * Describes a placeholder of `blanket run` in a command line that reaches the shell as it is. There
 * `'{}'` and unknown names are text, and a column counts in any case of its letters.
 */
export function unfilledPlaceholder(line: string, columns: Columns): string | undefined {
  if (!line.includes("{")) return undefined;
  const lower = { columns: columns.map((name) => name?.toLowerCase()) };
  const spelled = (line.match(new RegExp(columnForms, "g")) ?? []).flatMap((form) => {
    const name = columns[lower.columns.indexOf(columnOf(form.toLowerCase(), lower) ?? "")];
    return name === undefined || /^\{(?:\{|\d)/.test(form) ? [] : { cell: form.slice(1, -1), name };
  });
  const headings = [...new Map(spelled.map((heading) => [heading.cell, heading])).values()];
  // `xargs -I` and `parallel` fill in `{}` themselves.
  const fillsOwn = /\b(?:xargs|parallel|fd|fdfind)\s/.exec(line)?.index ?? Infinity;
  for (const braces of bracesIn([line], { columns, headings })) {
    const { form, meaning, place, offset } = braces;
    const isItem =
      meaning.kind === "item" && !meaning.isInCode && (place === "word" || place === "double");
    if (meaning.kind !== "column" && (!isItem || offset > fillsOwn)) continue;
    const name = meaning.kind === "column" ? meaning.column : "BLANKET_ITEM";
    return `has ${form}, which only \`blanket run\` and the field command fill in; write "$${name}", or ${asText(braces)} to pass it on as text`;
  }
  return undefined;
}

/** A spelling that the shell reads as the same text, or undefined if that place has none. */
export function asText({ form, place }: Pick<Braces, "form" | "place">): string | undefined {
  if (place === "word") return /^[\w{}./%-]+$/.test(form) ? `\\${form}` : `'${split(form, "''")}'`;
  if (place === "single") return split(form, "''");
  return place === "double" ? split(form, '""') : undefined;
}

function split(form: string, quotes: string): string {
  return form.replace(/^\{+/, `$&${quotes}`);
}

function candidatesFor({ headings = [] }: Header): RegExp {
  const written = headings.map(({ cell }) => cell.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&"));
  const forms = [itemForms, columnForms, ...written.map((cell) => `(?<!\\{)\\{${cell}\\}`)];
  return new RegExp(String.raw`(?<![$\\])(?:${forms.join("|")})`, "g");
}

function withoutQuotes(word: string): string {
  return word.replaceAll(/['"]/g, "");
}

function asContextWord(word: string): string {
  return `${withoutQuotes(word.slice(0, contextCharactersMax)).replaceAll(/\s/g, "_")} `;
}

function columnOf(form: string, { columns, headings = [] }: Header): string | undefined {
  const inside = form.slice(1, -1);
  const numbered = /^[1-9]\d*$/.test(inside) ? columns[Number(inside) - 1] : undefined;
  const [, short, long] = namedForm.exec(form) ?? [];
  const name = variableNameOf(short ?? long ?? "");
  if (columns.includes(name)) return name;
  return numbered ?? headings.find(({ cell }) => cell === inside)?.name;
}

/** Nothing can be quoted for another language, so nothing is filled in. */
function judgeInScript(form: string, header: Header, context: Context, language: string): Meaning {
  const column = columnOf(form, header);
  const isOwnSyntax =
    isFormatField(context) || beforeOtherName.test(context.before) || /^\{\d/.test(form);
  if (column === undefined || isOwnSyntax) return text;
  return unclear(
    `is not filled in, because the script is for ${language}; read ${column} from the environment`,
  );
}

function judge(form: string, header: Header, context: Context): Meaning {
  const { place } = context;
  const isInCode = place === "document" || isCode(context, form.startsWith("{{"));
  if (place === "comment" || (isInCode && isFormatField(context))) return text;
  if (!itemForm.test(form)) return judgeName(form, header, context, isInCode);
  return form === "{}" && inFindAction.test(context.before) ? text : { kind: "item", isInCode };
}

function judgeName(form: string, header: Header, context: Context, isInCode: boolean): Meaning {
  const { prefix } = context;
  const isNumber = /^\{\d+\}$/.test(form);
  if (isNumber && afterRegexAtom.test(prefix)) return text;
  const isInDoubt = isNumber
    ? !beforeNumber.test(prefix)
    : !form.startsWith("{{") && beforeOtherName.test(prefix);
  const column = columnOf(form, header);
  if (column !== undefined) return judgeColumn(column, context, { isNumber, isInCode, isInDoubt });
  // A regular expression has no need to repeat something once.
  const isForeign =
    isInCode || isInnerCode(context) || nestedField.test(form) || (isInDoubt && form !== "{1}");
  return isForeign ? text : unclear(whyUnknown(form, header.columns));
}

function judgeColumn(
  column: string,
  context: Context,
  { isNumber, isInCode, isInDoubt }: Record<"isNumber" | "isInCode" | "isInDoubt", boolean>,
): Meaning {
  if (!isNumber && isOtherName(context, isInCode)) return text;
  const advice = `to get the column, read the environment variable ${column}`;
  if (!["word", "single", "double"].includes(context.place))
    return unclear(`cannot be quoted safely there; ${advice}`);
  if (isInCode) return unclear(`is part of a program or template; ${advice}`);
  if (!isInDoubt) return { kind: "column", column };
  const other = isNumber ? "a regular expression" : "the syntax of another program";
  return unclear(`could be ${other}; to get the column, write {{.${column}}}`);
}

function unclear(problem: string): Meaning {
  return { kind: "unclear", problem };
}

function isCode({ words, prefix }: Context, isTemplate: boolean): boolean {
  return (
    beforeCode.some((pattern) => pattern.test(words)) ||
    beforeSedPattern.test(words + prefix) ||
    (isTemplate && beforeTemplate.test(words + prefix))
  );
}

/** The program starts inside the same word, as in `ssh otter "awk '{print}' log"`. */
function isInnerCode({ prefix }: Context): boolean {
  const inner = withoutQuotes(prefix);
  return [...inner.matchAll(/ /g)].some(({ index }) =>
    beforeCode.some((pattern) => pattern.test(inner.slice(0, index + 1))),
  );
}

function isFormatField({ before, after }: Context): boolean {
  return inFString.test(before) || restOfFormatString.test(after);
}

/** Perl's `$hash{key}`, curl's `-w %{url}`, or an object that starts a filter of jq. */
function isOtherName({ words, prefix }: Context, isInCode: boolean): boolean {
  if (!isInCode)
    return prefix.endsWith("%") && /\bcurl .*-(?:\w*w|write-out)[ =]/.test(words + prefix);
  const startsFilter = /\b[jy]q /.test(words) && /(?:^|\||map\()\s*$/.test(prefix);
  return startsFilter || beforeOtherName.test(prefix);
}

function whyUnknown(form: string, columns: Columns): string {
  const names = columns.flatMap((name) => (name === undefined ? [] : `{${name}}`));
  if (!/^\{+ *\.?\w+(?:[ .-]\w+)* *\}+$/.test(form)) {
    const known = ["{}", "{.}", "{/}", "{//}", "{/.}", "{#}", ...names].join(" ");
    return `is a placeholder of GNU parallel that Blanket does not have; use ${known}`;
  }
  return names.length === 0
    ? "names no column, because only a table or a matrix has columns; use {} for the item"
    : `names no column; the columns are ${names.join(" ")}`;
}
