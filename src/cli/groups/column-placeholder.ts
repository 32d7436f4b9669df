import { type Columns, variableNameOf } from "../../core/group/item-table.ts";
import { otherLanguageOf } from "../../core/task-type/shebang.ts";
import { scanShell } from "../../core/task-type/shell-scan.ts";
import type { Place } from "../../core/task-type/shell-state.ts";
import { columnMark, isScript, placeholder } from "./item-placeholder.ts";

// `{2}`, `{NAME}` and `{{.NAME}}` also have meanings in regular expressions, awk, jq and Python. So
// they are filled in only where those are ruled out, and otherwise stay as they are, with a
// warning.

/** What comes before a placeholder. */
interface Context {
  /** The earlier words, each followed by a space. */
  readonly words: string;
  /** The start of its own word, without quotes, and with a NUL for each placeholder. */
  readonly prefix: string;
  readonly place: Place;
}

type Verdict = { readonly column?: string; readonly warning?: string };

const candidate =
  /(?<![$\\])(?:\{\{ *\.?\w+(?:[.-]\w+)* *\}\}|(?<!\{)\{(?:\w+(?:[.-]\w+)+|-?\w+(?: \w+)*(?:\.|\/\/?|\/\.)?|0?%|0#|##|\.{2,3}|\+[./]+|\d*=[^{}]*=)\})/g;
const anyPlaceholder = /\{\{[^{}]*\}\}|(?<!\$)\{[\w ./#-]*\}/g;
const namedForm = /^\{(?:(?!\d)(\w+(?:[.-]\w+)*)|\{ *\.(?!\d)(\w+(?:[.-]\w+)*) *\})\}$/;
/** As in `{model.lr}`. Unless it names a column, it is most likely another program's. */
const compoundName = /^[^=]*\w[.-]\w[^=]*$/;
const shellToken = /(?:\\.|'[^']*'|"(?:\\.|[^"\\])*"|[^\s;&|<>('"\\])+/gs;

/** These words are followed by a program or a template, in which a value would not stay text. */
const beforeCode = [
  /\b(?:[gmn]?awk|[jy]q) (?:-[vF] \S+ |--arg(?:json)? \S+ \S+ |(?!-[vFf] |--arg)-\S+ )*$/,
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

/** Marks the placeholders of `columns` in a command, for `shellLineWithItem`. */
export function markColumns(
  command: readonly string[],
  columns: Columns,
): { readonly words: readonly string[]; readonly warnings: readonly string[] } {
  const [script = ""] = command;
  const language = otherLanguageOf(script);
  if (language) return { words: command, warnings: unfilledWarnings(script, language, columns) };
  const warnings = new Set<string>();
  function mark(word: string, index: number): string {
    const isLine = command.length === 1 || isScript(command, index);
    const places = isLine ? scanShell(word.replaceAll(candidate, "\0"), "bash") : [];
    const tokens = isLine ? [...word.matchAll(shellToken)] : [];
    let number = 0;
    return word.replaceAll(candidate, (form, offset: number) => {
      const start = tokens.findLast((token) => token.index <= offset)?.index ?? 0;
      const earlier = isLine
        ? tokens.filter((token) => token.index < start).map(([text]) => text)
        : command.slice(0, index);
      const prefix = word.slice(start, offset).replaceAll(anyPlaceholder, "\0");
      const { column, warning } = judge(form, columns, {
        words: earlier.map((text) => `${text.replaceAll(/\s/g, "_")} `).join(""),
        prefix: isLine ? prefix.replaceAll(/['"]/g, "") : prefix,
        place: places[number++] ?? "word",
      });
      if (warning !== undefined) warnings.add(`${form} is passed on as text, because ${warning}`);
      return column === undefined ? form : columnMark(column);
    });
  }
  return { words: command.map(mark), warnings: [...warnings] };
}

/** The placeholders in `text` that name one of `columns`. */
export function columnFormsIn(text: string, columns: Columns): readonly string[] {
  return (text.match(candidate) ?? []).filter((form) => columnOf(form, columns) !== undefined);
}

/** Not an error, because braces are syntax in most languages. */
function unfilledWarnings(script: string, language: string, columns: Columns): readonly string[] {
  const form = columnFormsIn(script, columns)[0] ?? placeholder.exec(script)?.[0];
  if (form === undefined) return [];
  const name = columnOf(form, columns) ?? "BLANKET_ITEM";
  return [
    `${form} is passed on as text, because the script is for ${language}; read ${name} from the environment`,
  ];
}

function columnOf(form: string, columns: Columns): string | undefined {
  if (/^\{[1-9]\d*\}$/.test(form)) return columns[Number(form.slice(1, -1)) - 1];
  const [, short, long] = namedForm.exec(form) ?? [];
  const name = variableNameOf(short ?? long ?? "");
  return columns.includes(name) ? name : undefined;
}

function judge(form: string, columns: Columns, context: Context): Verdict {
  const { prefix, place } = context;
  const isNumber = /^\{\d+\}$/.test(form);
  if (place === "comment" || (isNumber && afterRegexAtom.test(prefix))) return {};
  const isTemplate = form.startsWith("{{");
  const isCode = isInCode(context, isTemplate);
  const isInDoubt = isNumber
    ? !beforeNumber.test(prefix)
    : !isTemplate && beforeOtherName.test(prefix);
  const column = columnOf(form, columns);
  if (column === undefined) {
    // A regular expression has no need to repeat something once.
    const isForeign = isCode || compoundName.test(form) || (isInDoubt && form !== "{1}");
    return isForeign ? {} : { warning: whyUnknown(form, columns) };
  }
  const advice = `to get the column, read the environment variable ${column}`;
  if (isCode) return { warning: `it is part of a program or template; ${advice}` };
  if (!["word", "single", "double"].includes(place)) {
    return { warning: `it cannot be quoted safely there; ${advice}` };
  }
  if (!isInDoubt) return { column };
  const meaning = isNumber ? "a regular expression" : "the syntax of another program";
  return { warning: `it could be ${meaning}; to get the column, write {{.${column}}}` };
}

function isInCode({ words, prefix }: Context, isTemplate: boolean): boolean {
  return (
    beforeCode.some((pattern) => pattern.test(words)) ||
    beforeSedPattern.test(words + prefix) ||
    (isTemplate && beforeTemplate.test(words + prefix))
  );
}

function whyUnknown(form: string, columns: Columns): string {
  const names = columns.flatMap((name) => (name === undefined ? [] : `{${name}}`));
  if (!/^\{+ *\.?\w[\w ]*\}+$/.test(form)) {
    return `Blanket does not have this placeholder of GNU parallel; use ${["{}", "{.}", "{/}", "{//}", "{/.}", "{#}", ...names].join(" ")}`;
  }
  return names.length === 0
    ? "only a table or a matrix has columns; use {} for the item"
    : `it names no column; the columns are ${names.join(" ")}`;
}
