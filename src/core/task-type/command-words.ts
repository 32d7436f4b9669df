// A command's programs and arguments, as far as its text shows them. Text that is not clearly a
// program counts as an argument, because a message hides those.

import { programName } from "./executor.ts";
import { interpreterOf, otherLanguageOf } from "./shebang.ts";

/** One simple command of a script. */
export interface Call {
  /** The base name. Undefined if it is not a plain word. */
  readonly program: string | undefined;
  /** Words before the program that only start it, such as `sudo`. */
  readonly launchers: readonly string[];
  /** All other words as they are written, with assignments, redirections and here-documents. */
  readonly words: readonly string[];
  /** Its plain words are no arguments, as in a comment, or an `echo` that writes to the log. */
  readonly isProse?: boolean;
  /** Its short plain words are no arguments, as in a script's error message. */
  readonly hasSentences?: boolean;
}

/** A call of a shell script, with its place in the script. */
export interface PlacedCall extends Call {
  /** Its first word that is no keyword, as it is written. */
  readonly first: string;
  /** The operators around it, such as `|` or a newline. Empty at either end of the script. */
  readonly before: string;
  readonly after: string;
  /** The offsets of its first word and of `after`. */
  readonly start: number;
  readonly end: number;
}

/** A word or an operator of a script, without its comments and here-documents. */
export interface Token {
  readonly text: string;
  readonly isWord: boolean;
  readonly start: number;
  readonly end: number;
}

export interface SplitScript {
  readonly text: string;
  readonly tokens: readonly Token[];
  readonly calls: readonly PlacedCall[];
  readonly comments: readonly Call[];
}

const quoted = String.raw`\$'(?:\\[^]|[^'\\])*'?|'[^']*'?|"(?:\\[^]|[^"\\])*"?|\x60[^\x60]*\x60?`;
const nested = String.raw`[$=<>]\((?:[^()]|\([^()]*\))*\)*|\$\{[^}]*\}?`;
const wordPart = String.raw`${quoted}|${nested}|\\[^]?|[^\s;&|()<>]`;
const redirection = String.raw`[\d&]?[<>]+(?!\()&?(?:${wordPart})*`;
/** A comment, a word, or an operator. */
const token = new RegExp(
  String.raw`(#.*)|\\\n|(${redirection}|(?:${wordPart})+)|(\|[|&]|&&|[;&|()\n])`,
  "g",
);

const assignment = /^\w+(?:\[[^\]]*\])?\+?=/;
const plainProgram = /^(?:(?:[\w.~+/-]|\$\w+|\$\{\w+\})*\/)?(?:\w[\w.+-]*|[.:]|\[\[?)$/;
const launcher =
  /^(?:sudo|env|exec|nice|nohup|time|command|if|then|elif|else|while|until|do|[{!])$/;
const opener = /^(?:time|if|then|elif|else|while|until|do|[{!])$/;
/** They prepare a job, and say nothing about it. */
const setup = /^(?:cd|set|export|umask|ulimit|source|test|trap|[.:]|\[\[?)$/;
const keyword = /^(?:for|case|function|fi|done|esac)$/;

export function callsIn(script: string, isShell = true): readonly Call[] {
  if (!isShell || otherLanguageOf(script) !== undefined) return callsInOtherLanguage(script);
  const { calls, comments } = splitScript(script);
  return [...calls, ...comments];
}

export function splitScript(script: string): SplitScript {
  const tokens: Token[] = [];
  const calls: PlacedCall[] = [];
  const comments: Call[] = [];
  const pattern = new RegExp(token);
  let words: string[] = [];
  let documents: string[] = [];
  let line = "";
  let before = "";
  let start = 0;
  function endCall(after: string, end: number): void {
    const isEmpty = words.length + documents.length === 0;
    const first = words.find((word) => !opener.test(word)) ?? "";
    if (!isEmpty)
      calls.push({ ...callOf(words, documents, after === "|"), first, before, after, start, end });
    // A line may end after an operator.
    if (!isEmpty || after !== "\n") before = after;
    words = [];
    documents = [];
  }
  for (let found = pattern.exec(script); found !== null; found = pattern.exec(script)) {
    const [, comment, word, operator] = found;
    const text = word ?? operator;
    if (text !== undefined)
      tokens.push({ text, isWord: text === word, start: found.index, end: pattern.lastIndex });
    if (comment !== undefined)
      comments.push({ program: undefined, launchers: [], words: [comment], isProse: true });
    if (word !== undefined) {
      if (words.length === 0) start = found.index;
      words.push(word);
      if (mayNameDocument(line, word)) line += ` ${word}`;
    }
    if (operator === "\n") {
      const document = hereDocument(line, script.slice(pattern.lastIndex));
      if (document !== "") documents.push(document);
      pattern.lastIndex += document.length;
      line = "";
    }
    if (operator !== undefined) endCall(operator === "|&" ? "|" : operator, found.index);
  }
  endCall("", script.length);
  return { text: script, tokens, calls, comments };
}

/** Whether a command must follow this operator. */
export function isJoining(operator: string | undefined): boolean {
  return operator === "&&" || operator === "||" || operator === "|" || operator === "|&";
}

/** Its strings count as arguments. Plain words outside them are code, which a traceback names. */
function callsInOtherLanguage(script: string): readonly Call[] {
  const call = { program: plainName(interpreterOf(script)?.program), launchers: [] };
  const strings = script.match(/("""|'''|`)[^]*?\1|".*"|'.*'/g) ?? [];
  return [
    { ...call, words: script.match(/"[^\s"]*"|'[^\s']*'/g) ?? [] },
    { ...call, words: strings, hasSentences: true },
    { ...call, words: [script], isProse: true },
  ];
}

/** A `<<` is text in quotes, a shift in arithmetic, and over when its substitution is. */
function mayNameDocument(line: string, word: string): boolean {
  const isOpenSubstitution = /^[^']*\$\((?!\()/.test(word) && !/\n\s*\)"?$/.test(word);
  return /^[\d&]?<</.test(word) || /<<-?$/.test(line) || isOpenSubstitution;
}

/** The start of `rest` that belongs to the last here-document of `line`. */
function hereDocument(line: string, rest: string): string {
  const mark = [...line.matchAll(/(?<!<)<<-? ?['"\\]?([A-Za-z_]\w*)/g)].at(-1)?.[1];
  if (mark === undefined) return "";
  const end = new RegExp(String.raw`^\t*${mark}$`, "m").exec(rest);
  return end === null ? rest : rest.slice(0, end.index + end[0].length);
}

function callOf(words: readonly string[], documents: readonly string[], isPiped: boolean): Call {
  const writesToLog = !isPiped && words.every((word) => !/^[\d&]?>(?!&[12]$)/.test(word));
  // After a launcher's option, nothing tells the option's value from the program.
  const isLauncher = (word: string, at: number) =>
    launcher.test(plainName(word) ?? word) && words[at + 1]?.startsWith("-") === false;
  const start = words.findIndex((word, at) => !assignment.test(word) && !isLauncher(word, at));
  const program = plainName(words[start]);
  const before = start === -1 ? words : words.slice(0, start);
  const after = start === -1 ? [] : words.slice(program === undefined ? start : start + 1);
  return {
    program,
    launchers: before.filter((word) => !assignment.test(word)).map(programName),
    words: [...before.filter((word) => assignment.test(word)), ...after, ...documents],
    isProse: writesToLog && (program === "echo" || program === "printf"),
  };
}

function plainName(word = ""): string | undefined {
  const path = word.replaceAll(/['"]/g, "");
  return plainProgram.test(path) ? programName(path) : undefined;
}

/** The program that does the script's work. Undefined if it is not a plain word. */
export function mainProgram(calls: readonly Call[]): string | undefined {
  const isPreparation = ({ program, words }: Call): boolean =>
    program === undefined
      ? words.every((word) => assignment.test(word) || word.startsWith("#"))
      : setup.test(program);
  const program = calls.find((call) => !isPreparation(call))?.program;
  return program === undefined || keyword.test(program) ? undefined : program;
}

const onlyVariable = /^"?\$\{?(\w+)\}?"?$/;

/** Like `callsIn`, but a variable that is run as code, as in `eval "$X"`, stands for its value. */
export function expandedCalls(
  script: string,
  variables: Readonly<Record<string, string>>,
  isShell = true,
): readonly Call[] {
  return callsIn(script, isShell).flatMap((call) => {
    const { program, words } = call;
    const code = program === undefined || program === "eval" ? words[0] : afterDashC(call);
    const name = onlyVariable.exec(code ?? "")?.[1];
    const value =
      name !== undefined && Object.hasOwn(variables, name) ? variables[name] : undefined;
    if (name === undefined || value === undefined) return [call];
    const { [name]: _expanded, ...others } = variables;
    return [...expandedCalls(value, others), call];
  });
}

function afterDashC({ program = "", words }: Call): string | undefined {
  return program.endsWith("sh") && words[0] === "-c" ? words[1] : undefined;
}
