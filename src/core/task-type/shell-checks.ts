// A script runs as in the user's own bash, but succeeds only if none of its commands failed
// unchecked, and its background jobs have ended. @see docs/shell.md

import { type PlacedCall, splitScript } from "./command-words.ts";
import type { Environment } from "./environment.ts";
import { hasShebang, scriptOf, typedComment } from "./shebang.ts";
import { scanShell } from "./shell-scan.ts";
import { type ScriptTraits, shellCode } from "./shell-traps.ts";
import { quoteWord } from "./template.ts";

/** Has the shell code, which keeps that out of `ps` and out of bash's own messages. */
const codeVariable = "BLANKET_SHELL_CHECKS";

/** Lets the DEBUG trap see the last pipeline of a script or an `eval`, and keeps the status. */
const tail = "\n\n{ blanket_pass; } 2>/dev/null";

/** How a list of commands runs its items. */
const evalItem = 'eval "$BLANKET_ITEM"';

export interface Script {
  readonly command: string;
  /** The variables that `command` needs besides the task's own. */
  readonly variables: Environment;
}

/**
 * Adds the checks to a command for bash. Without bash it runs unchecked. With `isOwnVerdict`, only
 * its background jobs are checked.
 */
export function withChecks(command: string, given: Environment, isOwnVerdict: boolean): Script {
  const script = scriptOf(command, given);
  const item = script.includes(evalItem) ? (given["BLANKET_ITEM"] ?? "") : "";
  const evaluated = [...script.matchAll(evalOfVariable)].map(([, name = ""]) => given[name] ?? "");
  const scripts = [script, ...evaluated];
  const traits = traitsOf(scripts, isOwnVerdict);
  const isNeeded = traits.isWatched || traits.hasJobs;
  if (!isNeeded || !scripts.every(isComplete)) return { command, variables: {} };

  const prepare = (text: string) =>
    traits.isWatched ? withStops(text, killsJobs(script + item)) : text;
  const isInVariable = script !== command;
  const code = [
    `unset ${codeVariable}; blanket_tail=${quoteWord(tail)}`,
    ...(isInVariable ? replacement("script", script, prepare(script)) : []),
    ...replacement("item", item, prepare(item)),
    shellCode(traits),
  ];
  const body = isInVariable ? evalScript : prepare(script) + tail;
  return {
    command: `${opening} ${body}\n\n{ blanket_end; } 3>&2 2>/dev/null`,
    variables: { [codeVariable]: code.join("\n") },
  };
}

/** On the script's first line, so that the shell's messages keep their line numbers. */
const opening = `blanket_pass() { return; }; blanket_end() { return; }; blanket_base=$LINENO; eval "\${BASH_VERSION:+$${codeVariable}}";`;

/** The variable keeps its value, because the script may read it. */
function replacement(setting: string, value: string, prepared: string): readonly string[] {
  return prepared === value ? [] : [`blanket_${setting}=${quoteWord(prepared)}`];
}

const evalScript = 'eval "${blanket_script-$DEFAULT_COMMAND}${blanket_tail-}"';

const evalOfVariable = /\beval "?\$\{?(\w+)\}?"?(?=[ \t]*(?:[;&|)\n]|$))/g;
const readsStatus = /\$\{?\?|\bPIPESTATUS\b|\btrap\b[^\n]*\b(?:ERR|DEBUG|RETURN)\b/;
const endsByExit = /(?:^|[;\n])\s*exit(?:[ \t]+[^\s;&|]+)?[;\s]*$/;
const singleAmpersand = /(?<![&|<>;])&(?![&>])/;
const subshellJob = /\)[^\n;()]*(?<![&|<>])&(?![&>])/;
const substitution = /\$\((?!\()|[<>]\(|`/;
const functionOrSource = /\(\s*\)|\b(?:function|source)\b|(?:^|[\s;&|({])\.\s/;
const wordAfterPipe = /(?<!\|)\|(?!\|)&?[\s\\]*("[^"\s]*"|[^\s;&|()`"']*)/g;

/** Text in quotes counts too, because it may be a substitution. */
function traitsOf(scripts: readonly string[], isOwnVerdict: boolean): ScriptTraits {
  const calls = scripts.flatMap((script) => splitScript(script).calls);
  const texts = scripts.map((script) => script.replaceAll(/^[ \t]*#.*$/gm, "").trim());
  const text = texts.join("\n");
  const hasJobs = /\bcoproc\b/.test(text) || singleAmpersand.test(text);
  const isList = calls.slice(1).some(({ before }) => before !== "&&" && before !== "||");
  const mayHideFailure = isList || hasJobs || substitution.test(text);
  const judgesItself =
    scripts.some(hasShebang) || readsStatus.test(text) || texts.some((one) => endsByExit.test(one));
  return {
    isWatched: mayHideFailure && !isOwnVerdict && !judgesItself,
    hasJobs,
    signals: hasJobs ? stopSignals(text) : [],
    killsSubshells: killsJobs(text) && (subshellJob.test(text) || calls.some(isListJob)),
    exits: /\bexit\b/.test(text),
    hasCalls: functionOrSource.test(text),
    piped: [...text.matchAll(wordAfterPipe)].map(([, word = ""]) => word),
    started: calls.filter(isSimpleJob).map(({ first }) => first),
    linesBefore: scripts[0]?.startsWith(typedComment) ? 1 : 0,
  };
}

function isListJob({ before, after }: PlacedCall): boolean {
  return after === "&" && (before === "&&" || before === "||");
}

/** SIGKILL counts only if it is named, because the kernel sends it too. A coprocess just ends. */
function stopSignals(text: string): readonly string[] {
  if (!/\b(?:p?kill|killall|coproc)\b/.test(text)) return [];
  return ["1", "2", "15", ...(/-9\b|KILL\b/.test(text) ? ["9"] : [])];
}

/** Whether `kill` may get another job than a simple command, as in `monitor & pid=$!`. */
function killsJobs(text: string): boolean {
  const { calls } = splitScript(text);
  const pids = calls.flatMap(({ before, first }, at) => {
    const name = /^(\w+)="?\$!"?$/.exec(first)?.[1];
    return name ? { name, isSimple: before === "&" && isSimpleJob(calls[at - 1]) } : [];
  });
  const isMonitor = (word: string): boolean => {
    const own = pids.filter(({ name }) => name === word.replaceAll(/["${}]/g, ""));
    return own.length > 0 && own.every(({ isSimple }) => isSimple);
  };
  const isSafe = (word: string): boolean => /^(?:-\w+|[\d&]?>.*)$/.test(word) || isMonitor(word);
  return [...text.matchAll(/\bkill\b([^\n;|']*)/g)].some(
    ([, words = ""]) => !words.trim().split(/\s+/).every(isSafe),
  );
}

function isSimpleJob(call: PlacedCall | undefined): boolean {
  return (
    call?.after === "&" && !isJoining(call.before) && !/^(?:\}|done|fi|esac)?$/.test(call.first)
  );
}

function isJoining(operator: string | undefined): boolean {
  return operator === "&&" || operator === "||" || operator === "|";
}

/** Whether a line after the script would not become a part of its last command. */
function isComplete(script: string): boolean {
  const [place] = scanShell(`${script}\n\n\0`, "bash");
  const last = splitScript(script).calls.at(-1);
  const isOpen = isJoining(last?.after) || /(?<!\\)\\$/.test(script);
  return (place === "word" || place === "unknown") && !isOpen;
}

/** Adds commands that do nothing, at the places where the DEBUG trap would otherwise not run. */
function withStops(script: string, kills: boolean): string {
  const calls = splitScript(script).calls.filter((call) => !isInPattern(script, call));
  const stops = calls.flatMap((call) => stopsOf(script, call, kills));
  const parts = [0, ...stops.map(({ at }) => at)].map((from, n) =>
    script.slice(from, stops[n]?.at),
  );
  // The scanner knows more of the grammar, such as arithmetic.
  const places = scanShell(parts.join(" \0 "), "bash");
  return parts
    .map((part, n) => part + (places[n] === "word" ? (stops[n]?.text ?? "") : ""))
    .join("")
    .replaceAll(evalItem, () => 'eval "${blanket_item-$BLANKET_ITEM}"');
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
const doNothing = '{ : "$_"; } 2>/dev/null';
const keepStatus = "(exit $?) 2>/dev/null";

function stopsOf(script: string, call: PlacedCall, kills: boolean) {
  const { first, before, after, start, end } = call;
  const isJob = after === "&";
  const isLoopInSubshell = first === "done" && (isJob || after === "|");
  const stops = [];
  const evaluation = /\beval ("?)\$\{?\w+\}?\1(?=[ \t]*$)/.exec(script.slice(start, end));
  // Bash forgets PIPESTATUS when `eval` returns. A space would extend the end of a here-document.
  if (evaluation && call.program === "eval") {
    const at = start + evaluation.index + evaluation[0].length;
    stops.push({ at, text: `${evaluation[1] ? "" : " "}"\${blanket_tail-}"` });
  }
  // Such a loop runs no EXIT trap.
  if (isLoopInSubshell) stops.push({ at: start, text: `${keepStatus} && ${doNothing}; ` });
  // Bash has no statuses for a pipeline in the background. With `&&`, a subshell runs it.
  if (isJob && before === "|" && !kills)
    stops.push({ at: end, text: ` && ${doNothing} || ${keepStatus} ` });
  // The next command may be a subshell that replaces `$!`.
  if (isJob) stops.push({ at: end + 1, text: ` ${doNothing};` });
  return stops;
}
