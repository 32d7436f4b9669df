// A script runs as in the user's own bash, but succeeds only if none of its commands failed
// unchecked, and its background jobs have ended. @see docs/shell.md

import { commandInComment } from "../older-data/typed-comment.ts";
import { isJoining, type PlacedCall, type SplitScript, splitScript } from "./command-words.ts";
import type { Environment } from "./environment.ts";
import { hasShebang, scriptOf } from "./shebang.ts";
import { isSimpleJob, killsOf } from "./shell-kills.ts";
import { evalOfVariable, withProbes } from "./shell-probes.ts";
import { scanShell } from "./shell-scan.ts";
import { type ScriptTraits, shellCode } from "./shell-traps.ts";
import { quoteWord } from "./template.ts";

/** Has the shell code, which keeps that out of `ps` and out of bash's own messages. */
const codeVariable = "BLANKET_SHELL_CHECKS";

/** Lets the DEBUG trap see the last pipeline of a script or an `eval`, and keeps the status. */
const tail = "\n\n{ blanket_pass; } 2>/dev/null";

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
  const main = splitScript(script);
  const names = script.matchAll(evalOfVariable);
  const evaluated = new Map(
    Array.from(names, ([, , name = ""]) => [name, splitScript(given[name] ?? "")]),
  );
  const scripts = [main, ...evaluated.values()];
  const traits = traitsOf(scripts, isOwnVerdict);
  const isNeeded = traits.isWatched || traits.hasJobs;
  if (!isNeeded || !scripts.every(isComplete)) return { command, variables: {} };

  const replaced = [...evaluated].filter(
    ([name, { text }]) =>
      name === itemVariable ||
      (text.length <= evaluatedLengthMax && keepsValue(name, script, traits)),
  );
  const prepared = withProbes(
    main,
    traits,
    replaced.map(([name]) => name),
  );
  const isInVariable = script !== command;
  const code = [
    `unset ${codeVariable}; blanket_tail=${quoteWord(tail)}`,
    ...(isInVariable ? replacement("script", script, prepared) : []),
    ...replaced.flatMap(([name, one]) => evaluatedCode(name, one, traits)),
    shellCode(traits),
  ];
  const body = isInVariable ? evalScript : prepared + tail;
  return {
    command: `${opening} ${body}\n\n{ blanket_end; } 3>&2 2>/dev/null`,
    variables: { [codeVariable]: code.join("\n") },
  };
}

/** On the script's first line, so that the shell's messages keep their line numbers. */
const opening = `blanket_pass() { return; }; blanket_mark() { return; }; blanket_end() { return; }; blanket_base=$LINENO; eval "\${BASH_VERSION:+$${codeVariable}}";`;

/** A list of commands has its item in this variable. */
const itemVariable = "BLANKET_ITEM";

/** The checks hold another variable's code twice, and must themselves fit into one. */
const evaluatedLengthMax = 8_000;

/** Whether the script only evaluates the variable, and so cannot have changed it. */
function keepsValue(name: string, script: string, { hasCalls }: ScriptTraits): boolean {
  const mentions = script.match(new RegExp(String.raw`\beval\b|\b${name}\b`, "g")) ?? [];
  return !hasCalls && mentions.length === 2;
}

/** The task may get another value than the given one, such as a secret of the same name. */
function evaluatedCode(name: string, script: SplitScript, traits: ScriptTraits): readonly string[] {
  const guard = name === itemVariable ? "" : `[[ \${${name}-} != ${quoteWord(script.text)} ]] || `;
  const settings = replacement(`code_${name}`, script.text, withProbes(script, traits));
  return settings.map((setting) => guard + setting);
}

/** The variable keeps its value, because the script may read it. */
function replacement(setting: string, value: string, prepared: string): readonly string[] {
  return prepared === value ? [] : [`blanket_${setting}=${quoteWord(prepared)}`];
}

const evalScript = 'eval "${blanket_script-$DEFAULT_COMMAND}${blanket_tail-}"';

const readsStatus = /\$\{?\?|\bPIPESTATUS\b|\btrap\b[^\n]*\b(?:ERR|DEBUG|RETURN)\b/;
const endsByExit = /(?:^|[;\n])\s*exit(?:[ \t]+[^\s;&|]+)?[;\s]*$/;
const singleAmpersand = /(?<![&|<>;])&(?![&>])/;
/** A subshell that ends with a loop keeps its pid. */
const subshellJob = /(?<!\bdone[;\s]*)\)[^\n;()]*(?<![&|<>])&(?![&>])/;
const substitution = /\$\((?!\()|[<>]\(|`/;
const functionOrSource = /\(\s*\)|\b(?:function|source)\b|(?:^|[\s;&|({])\.\s/;
const wordAfterPipe = /(?<!\|)\|(?!\|)&?[\s\\]*("[^"\s]*"|[^\s;&|()`"']*)/g;

/** Text in quotes counts too, because it may be a substitution. */
function traitsOf(scripts: readonly SplitScript[], isOwnVerdict: boolean): ScriptTraits {
  const calls = scripts.flatMap((script) => script.calls);
  const uncommented = scripts.map(({ text }) => text.replaceAll(/^[ \t]*#.*$/gm, "").trim());
  const text = uncommented.join("\n");
  const hasJobs = /\bcoproc\b/.test(text) || singleAmpersand.test(text);
  const isList = calls.slice(1).some(({ before }) => before !== "&&" && before !== "||");
  const mayHideFailure = isList || hasJobs || substitution.test(text);
  const judgesItself =
    scripts.some((script) => hasShebang(script.text)) ||
    readsStatus.test(text) ||
    uncommented.some((one) => endsByExit.test(one));
  const hasCalls = functionOrSource.test(text);
  const kills = killsOf(calls, hasCalls);
  return {
    isWatched: mayHideFailure && !isOwnVerdict && !judgesItself,
    hasJobs,
    signals: hasJobs ? stopSignals(text) : [],
    killsSubshells: kills.reachesCompoundJob && (subshellJob.test(text) || calls.some(isListJob)),
    killable: kills.jobs,
    exits: /\bexit\b/.test(text),
    hasCalls,
    piped: [...text.matchAll(wordAfterPipe)].map(([, word = ""]) => word),
    started: calls.filter(isSimpleJob).map(({ first }) => first),
    linesBefore: commandInComment(scripts[0]?.text ?? "") === undefined ? 0 : 1,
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

/** Whether a line after the script would not become a part of its last command. */
function isComplete({ text, calls }: SplitScript): boolean {
  const [place] = scanShell(`${text}\n\n\0`, "bash");
  const isOpen = isJoining(calls.at(-1)?.after) || /(?<!\\)\\$/.test(text);
  return (place === "word" || place === "unknown") && !isOpen;
}
