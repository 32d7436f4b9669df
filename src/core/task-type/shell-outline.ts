// Finds the top-level commands of a script, and its compound commands that have redirections.
// @see POSIX.1-2024, Shell Command Language, sections 2.9.3 to 2.9.5

import { isJoining, type SplitScript, type Token } from "./command-words.ts";

export interface Span {
  readonly start: number;
  readonly end: number;
}

export interface Outline {
  /** Bash reads and runs each as a whole. It ends with the first line that completes it. */
  readonly commands: readonly Span[];
  /** The words after a `done`, `fi`, `esac` or `}` whose failure nothing checks. */
  readonly redirections: readonly Span[];
}

/** An open compound command, or the script. */
interface Block {
  readonly closer: string;
  /** Failures in it do not count: it is a function's body, a condition, or follows a `!`. */
  readonly isExempt: boolean;
  isInCondition: boolean;
  isNegated: boolean;
  /** Those of the current pipeline, which `&&` or `||` may still check. */
  pending: Span[];
  readonly redirections: Span[];
}

interface Reader {
  readonly tokens: readonly Token[];
  readonly outer: Block[];
  block: Block;
  isAtCommand: boolean;
  /** A function has its name, and no body yet. */
  needsBody: boolean;
}

const closers = new Map([
  ["if", "fi"],
  ["case", "esac"],
  ["for", "done"],
  ["select", "done"],
  ["while", "done"],
  ["until", "done"],
  ["{", "}"],
  ["(", ")"],
  ["[[", "]]"],
]);
const closingWord = /^(?:fi|esac|done|\})$/;
const beforeCommand = /^(?:if|elif|while|until|then|else|do|time|[{!])$/;
/** Bash takes these for letters, but the tokens end at them. */
const oddSpace = /[^\S \t\n]/;

/** Empty unless all compound commands are properly nested. */
export function outlineOf(split: SplitScript): Outline {
  const none = { commands: [], redirections: [] };
  if (isMisread(split)) return none;
  const { tokens } = split;
  const script = blockOf("", false);
  const reader: Reader = { tokens, outer: [], block: script, isAtCommand: true, needsBody: false };
  const commands: Span[] = [];
  let current: Span | undefined;
  let last = "";
  for (const [at, token] of tokens.entries()) {
    if (token.text === "\n" && (isJoining(last) || reader.needsBody)) continue;
    if (!read(reader, token, at)) return none;
    if (token.text !== "\n") {
      current = { start: current?.start ?? token.start, end: token.end };
      last = token.text;
    } else if (reader.block === script && current !== undefined) {
      commands.push(current);
      current = undefined;
    }
  }
  if (reader.block !== script) return none;
  if (current !== undefined) commands.push(current);
  return { commands, redirections: [...script.redirections, ...script.pending] };
}

/** A word that seems to have an open quote runs to the end of the script's last line. */
function isMisread({ text, tokens }: SplitScript): boolean {
  const isOpen = tokens.some((token) => token.isWord && token.text.endsWith("\n"));
  const isCut = ({ start, end }: Token) => oddSpace.test(text.charAt(start - 1) + text.charAt(end));
  return isOpen || tokens.some(isCut);
}

function blockOf(closer: string, isExempt: boolean): Block {
  return {
    closer,
    isExempt,
    isInCondition: false,
    isNegated: false,
    pending: [],
    redirections: [],
  };
}

/** Returns false if the token cannot stand here. */
function read(reader: Reader, token: Token, at: number): boolean {
  if (reader.block.closer === "]]") return token.text !== "]]" || close(reader, at);
  return token.isWord ? readWord(reader, token.text, at) : readOperator(reader, token.text, at);
}

function readOperator(reader: Reader, operator: string, at: number): boolean {
  const { block, tokens } = reader;
  reader.isAtCommand = true;
  if (operator === "(") {
    if (tokens[at + 1]?.text === ")") reader.needsBody = true;
    else open(reader, ")");
  } else if (operator === ")") {
    if (tokens[at - 1]?.text === "(") return true;
    // In a `case`, it ends a pattern.
    return block.closer === ")" ? close(reader, at) : block.closer === "esac";
  } else if (operator !== "|" && operator !== "|&") {
    if (!isJoining(operator)) block.redirections.push(...block.pending);
    block.pending = [];
    block.isNegated = false;
  }
  return true;
}

function readWord(reader: Reader, word: string, at: number): boolean {
  if (!reader.isAtCommand) {
    // The body follows the name in `function NAME`.
    reader.isAtCommand = reader.needsBody;
    return true;
  }
  reader.isAtCommand = beforeCommand.test(word);
  if (word === reader.block.closer) return close(reader, at);
  // In a `case`, it may be a pattern.
  if (closingWord.test(word)) return reader.block.closer === "esac";
  const closer = closers.get(word);
  if (closer !== undefined) open(reader, closer);
  if (/^(?:if|elif|while|until)$/.test(word)) reader.block.isInCondition = true;
  if (word === "then" || word === "do") reader.block.isInCondition = false;
  if (word === "!") reader.block.isNegated = true;
  if (word === "function") reader.needsBody = true;
  return true;
}

function open(reader: Reader, closer: string): void {
  const { block, needsBody } = reader;
  reader.outer.push(block);
  reader.block = blockOf(closer, needsBody || block.isInCondition || block.isNegated);
  reader.needsBody = false;
}

function close(reader: Reader, at: number): boolean {
  const { isExempt, redirections, pending } = reader.block;
  const outer = reader.outer.pop();
  if (outer === undefined) return false;
  if (!isExempt) outer.pending.push(...redirections, ...pending, ...wordsAfter(reader.tokens, at));
  reader.block = outer;
  reader.isAtCommand = true;
  return true;
}

/** A job or a part of a pipeline has a process of its own, whose status is known. */
function wordsAfter(tokens: readonly Token[], at: number): readonly Span[] {
  const closer = tokens[at];
  if (closer === undefined || !closingWord.test(closer.text)) return [];
  if (!/^(?:\d*|&)[<>]/.test(tokens[at + 1]?.text ?? "")) return [];
  let last = at;
  while (tokens[last + 1]?.isWord) last += 1;
  const isLast = /^[;\n)]?$/.test(tokens[last + 1]?.text ?? "");
  return isLast ? [{ start: closer.end, end: tokens[last]?.end ?? closer.end }] : [];
}
