/** Rewrites the errors of oclif's parser, which span several paragraphs. */
import { BlanketError } from "../../core/errors.ts";
import type { Word } from "../flags/read-words.ts";
import type { Outline } from "../outline/outline.ts";

/** oclif does not export its error classes. */
interface ParseError {
  readonly message: string;
  /** Declarations of missing arguments, or unexpected arguments as typed. */
  readonly args?: readonly ({ readonly name: string } | string)[];
}

/** Returns any other error unchanged. */
export function usageError(
  error: unknown,
  id: string,
  outline: Outline,
  words: readonly Word[],
): unknown {
  if (!(error instanceof Error) || !("oclif" in error)) return error;
  const { message, args: [first] = [] } = error as ParseError;
  let sentence: string;
  if (first === undefined) sentence = firstLine(message);
  else if (typeof first === "string") sentence = surplus(first, id, outline);
  else sentence = `\`blanket ${id}\` requires ${required(outline)}${missing(id, outline, words)}.`;
  return new BlanketError("COMMAND_INVALID", sentence, {}, error);
}

function surplus(text: string, id: string, { args, flags, usage, examples }: Outline): string {
  const problem = `unexpected argument ${JSON.stringify(text)}`;
  if (id === "node" && /^(?:ls|list)$/.test(text)) return `${problem}; use \`blanket ls nodes\`.`;
  if (/^[A-Z_a-z]\w*=/.test(text) && flags.some(({ name }) => name === "env")) {
    return `${problem}; to set a variable, put -e before it.`;
  }
  if (id === "ps" && /^(?:last|[\da-f-]{4,})$/.test(text)) {
    return `${problem}; for one task, use \`blanket show ${text}\`.`;
  }
  if (id === "logs") {
    const step = /^[a-z][\w-]*$/i.test(text) && !/^[\da-f-]{4,}$/.test(text) ? text : "NAME";
    return `${problem}; pass one task, and for one step of a workflow add \`--step ${step}\`.`;
  }
  if (args.length > 0) return `${problem}; use \`blanket ${usage}\`.`;
  const example = examples.find((one) => one.startsWith(`blanket ${id} -`));
  const advice = example === undefined ? "no arguments" : `only flags, as in \`${example}\``;
  return `${problem}; \`blanket ${id}\` takes ${advice}.`;
}

/** Names them all, because the parser cannot know which one was left out. */
function required({ args }: Outline): string {
  const names = args.filter(({ isRequired }) => isRequired).map(({ name }) => name.toUpperCase());
  return names.join(" and ");
}

function missing(id: string, { examples }: Outline, words: readonly Word[]): string {
  const given = words.flatMap((word) => (word.kind === "flag" ? [word.flag.name] : []));
  if (id === "run" && given.includes("each")) {
    return "; add `-- COMMAND {}`, or `-- {}` to run each item as a command line";
  }
  if (id === "run" && given.includes("interactive")) {
    return " after --, as in `blanket run -it -- bash`; a word right after -t is a tag";
  }
  return `, as in \`${examples[0]}\``;
}

/** For a message such as "Flag --limit can only be specified once". */
function firstLine(message: string): string {
  const [line = ""] = message.split("\n");
  return `${line.replace(/^Flag /, "").replace(/\.$/, "")}.`;
}
