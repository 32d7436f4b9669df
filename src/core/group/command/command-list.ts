// A list whose items are command lines. Its comments are dropped at submission, and never when a
// stored list is read, because every node must find the same items in that.

import { type Environment, mergedEnvironment } from "../../task-type/environment.ts";
import { posixShellOf } from "../../task-type/executor.ts";
import { otherLanguageOf, scriptOf } from "../../task-type/shebang.ts";
import type { TaskType } from "../../task-type/task-type.ts";
import { terminatorOf } from "../item-text.ts";

/** `eval` is only a command at the start of one: `./model.py eval {}` takes a file. */
const evalWord = String.raw`(?:^|[;&|({]|-\w*c ')[ \t]*(?:(?:then|else|do|time)[ \t]+)?eval`;
const shellWords = String.raw`(?<![\w.-])(?:ba|da|k|z)?sh(?:[ \t]+-\w+)*?[ \t]+-\w*c`;
const itemWord = String.raw`"?\$(?:BLANKET_ITEM\b|\{BLANKET_ITEM\})|\{\{ *\.BLANKET_ITEM *\}\}`;
const runsItem = new RegExp(String.raw`(?:${evalWord}|${shellWords})[ \t]+(?:${itemWord})`);

/** Whether a shell script runs its item as a command line, as that of `blanket run -- {}` does. */
export function runsItemAsCommand(script: string): boolean {
  if (otherLanguageOf(script)) return false;
  return script.split("\n").some((line) => !isComment(line) && runsItem.test(line));
}

export function takesCommandLines(type: TaskType, environment: Environment): boolean {
  if (posixShellOf(type.executor) === undefined) return false;
  return runsItemAsCommand(scriptOf(type.command.source, mergedEnvironment(type, environment)));
}

/** An item may have several lines, and a comment ends with its own. */
export function isComment(item: string): boolean {
  return /^\s*#/.test(item) && item.split("\n").every((line) => /^\s*(?:#|$)/.test(line));
}

/** The text of a file of items, without those that are comments. */
export function withoutComments(text: string): string {
  const terminator = terminatorOf(text);
  const kept = text.split(terminator).filter((item) => item !== "" && !isComment(item));
  return kept.map((item) => item + terminator).join("");
}

export function describeComments(count: number): string {
  return `skipped ${count} ${count === 1 ? "comment" : "comments"} in the list of commands`;
}
