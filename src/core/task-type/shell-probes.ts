// Inserts probes into a script: commands that change nothing, at the places where bash would run
// no trap. @see docs/decisions/0031-shell-verdict.md

import { limits } from "../limits.ts";
import { commandInComment } from "../older-data/typed-comment.ts";
import type { PlacedCall, SplitScript } from "./command-words.ts";
import { outlineOf, type Span } from "./shell-outline.ts";
import { scanShell } from "./shell-scan.ts";
import type { ScriptTraits } from "./shell-traps.ts";
import { quoteWord } from "./template.ts";

/** Captures the quote, if any, and the variable's name. */
export const evalOfVariable = /\beval ("?)\$\{?(\w+)\}?\1(?=[ \t]*(?:[;&|)\n]|$))/g;

interface Insertion {
  readonly at: number;
  readonly text: string;
}

/** Its parts are inserted together or not at all. */
type Probe = readonly Insertion[];

/** The variable `blanket_code_NAME` has the probed code of each variable in `replaced`. */
export function withProbes(
  script: SplitScript,
  traits: ScriptTraits,
  replaced: readonly string[] = [],
): string {
  const { text, calls } = script;
  if (!traits.isWatched) return text;
  const { commands, redirections } = outlineOf(script);
  const marks = [
    ...redirections.flatMap((span) => redirectionProbes(text, span)),
    ...expansionProbes(text, commands, traits.hasCalls),
  ];
  const probes = [
    ...calls
      .filter((call) => !isInPattern(text, call))
      .flatMap((call) => callInsertions(text, call, traits.killable.has(call)))
      .map((insertion) => [insertion]),
    ...marks.slice(0, marksMax(text)),
  ];
  const safe = safeInsertions(text, probes.flat());
  const insertions = probes.filter((probe) => probe.every((part) => safe.has(part))).flat();
  return replaced.reduce(
    (code, name) =>
      code.replaceAll(`eval "$${name}"`, () => `eval "\${blanket_code_${name}-$${name}}"`),
    inserted(text, insertions),
  );
}

/** Upper bounds for one probe that calls `blanket_mark`, and for the code of the traps. */
const markBytes = 160;
const trapBytes = 24 * 1_024;

/** The script must still fit into one variable. */
function marksMax(script: string): number {
  const scriptBytes = new TextEncoder().encode(quoteWord(script)).length;
  return Math.max(0, (limits.commandBytesMax - trapBytes - scriptBytes) / markBytes);
}

function inOrder(insertions: readonly Insertion[]): readonly Insertion[] {
  return insertions.toSorted((a, b) => a.at - b.at);
}

function inserted(script: string, insertions: readonly Insertion[]): string {
  const sorted = inOrder(insertions);
  const parts = sorted.map(({ at, text }, n) => script.slice(sorted[n - 1]?.at ?? 0, at) + text);
  return parts.join("") + script.slice(sorted.at(-1)?.at ?? 0);
}

/** The scanner knows more of the grammar, such as arithmetic. It gives up at `$[` and `${ `. */
function safeInsertions(script: string, insertions: readonly Insertion[]): ReadonlySet<Insertion> {
  const holes = insertions.map(({ at, text }) => ({
    at,
    text: text.startsWith("\n") ? "\n\0" : " \0 ",
  }));
  const scanned = inserted(script, holes)
    .replaceAll(/\$\[([^[\]\n]*)\]/g, "$$(($1))")
    .replaceAll("${ ", "${_");
  const places = scanShell(scanned, "bash");
  return new Set(inOrder(insertions).filter((_, n) => places[n] === "word"));
}

/** In `done|ok)` of a `case`, or in `[[ $x =~ (a & b) ]]`, the operators are part of a pattern. */
function isInPattern(script: string, { start, end }: PlacedCall): boolean {
  const lineStart = script.lastIndexOf("\n", end - 1) + 1;
  const line = script.slice(lineStart, end);
  const isInTest = line.lastIndexOf("[[") > line.lastIndexOf("]]");
  return (
    isInTest || /^done(?:\s*\|\s*(?:"[^"]*"|'[^']*'|[^\s|()"'])+)+\s*\)/.test(script.slice(start))
  );
}

/** They use none of our functions, because the script may export a function that has them. */
const doNothing = '{ : "${_-}"; } 2>/dev/null';
const keepStatus = "(exit $?) 2>/dev/null";

function callInsertions(script: string, call: PlacedCall, isKillable: boolean): Insertion[] {
  const { first, before, after, start, end } = call;
  const isJob = after === "&";
  const isLoopInSubshell = first === "done" && (isJob || after === "|");
  const insertions = [];
  const [evaluation] = script.slice(start, end).matchAll(evalOfVariable);
  // Bash forgets PIPESTATUS when `eval` returns. A space would extend the end of a here-document.
  if (evaluation && call.program === "eval") {
    const at = start + evaluation.index + evaluation[0].length;
    // Without code, `eval` succeeds. The tail alone would keep the status from before it.
    const tail = `"\${${evaluation[2]}:+\${blanket_tail-}}"`;
    insertions.push({ at, text: evaluation[1] ? tail : ` ${tail}` });
  }
  // Such a loop runs no EXIT trap.
  if (isLoopInSubshell) insertions.push({ at: start, text: `${keepStatus} && ${doNothing}; ` });
  // Bash has no statuses for a pipeline in the background. With `&&`, a subshell runs it.
  if (isJob && before === "|" && !isKillable)
    insertions.push({ at: end, text: ` && ${doNothing} || ${keepStatus} ` });
  // The next command may be a subshell that replaces `$!`.
  if (isJob) insertions.push({ at: end + 1, text: ` ${doNothing};` });
  return insertions;
}

/** It keeps `$?` and `$_`. The `&&` hides that status from `set -e` and the ERR trap. */
function mark(words: string): string {
  return `{ blanket_mark ${words} "\${_-}" && : "\${_-}"; } 2>/dev/null`;
}

const harmlessRedirection = /<<<?-?|<\s+<\(|[<>]+\s*(?:\/dev\/null\b|&[12]\b)/g;

/**
 * Before version 5.1, bash runs no trap if the redirection of a compound command fails. It makes
 * them from left to right, so a last one is then left out. Ours are both `2>&2`.
 */
function redirectionProbes(script: string, { start, end }: Span): readonly Probe[] {
  if (!/[<>]/.test(script.slice(start, end).replaceAll(harmlessRedirection, ""))) return [];
  const first = { at: start, text: ' 2>&"$((1+(blanket_shut=1)))" ' };
  const last = { at: end, text: ` 2>&"$((2+(blanket_shut=0)))"; ${mark("opened")}` };
  return [[first, last]];
}

/** Arithmetic, more than a name in `${…}`, or an assignment to an element or to a constant. */
const fallible = /\$\(\(|\$\[|\$\{(?![A-Za-z_]\w*\})|\]\+?=|\b(?:E?UID|PPID|SHELLOPTS)=/;
/** With these, any pattern or assignment may fail. */
const strictness = /\b(?:failglob|readonly|(?:declare|typeset) -\w*[ir])/;

/**
 * After an error in an expansion, bash runs no trap, and skips the rest of the top-level command.
 * That includes a mark at its end. A check before the next command notices that.
 */
function expansionProbes(script: string, commands: readonly Span[], hasCalls: boolean): Probe[] {
  const mayAllFail = hasCalls || strictness.test(script);
  let line = commandInComment(script) === undefined ? 1 : 0;
  return commands.flatMap(({ start, end }, n) => {
    line += script.slice(commands[n - 1]?.start ?? 0, start).split("\n").length - 1;
    const command = script.slice(start, end);
    const next = commands[n + 1];
    if (!mayAllFail && !fallible.test(command)) return [];
    const separator = /(?<!\\)(?:\\\\)*[;&]$/.test(command) ? "" : ";";
    const atEnd = { at: end, text: `${separator} ${mark(`end ${line}`)}` };
    const check = mark(`next ${line}`);
    const atNext = next
      ? { at: next.start, text: `${check}; ` }
      : { at: script.length, text: `\n${check}` };
    return [[atEnd, atNext]];
  });
}
