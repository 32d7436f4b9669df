// The node and the client advise people at a shell. An agent has only tools and their arguments.

import { BlanketError } from "../../core/errors.ts";

const sendAsFile = "put large content into a file or a data set, and pass it in files or data.";

/** Replaces the advice that follows the semicolon. */
const adviceByCode: Partial<Record<BlanketError["code"], string>> = {
  SPEC_TOO_LARGE: sendAsFile,
  BODY_TOO_LARGE: sendAsFile,
};

const argumentsByFlag: Readonly<Record<string, string>> = {
  "-f": "files",
  "--checkpoint": "checkpointPaths",
  "--cwd": "cwd",
  "--data": "data",
  "--each": "each",
  "--group": "group",
  "--image": "image",
  "--kill-grace": "killGrace",
  "--matrix": "matrix",
  "--max-parallel": "maxParallel",
  "--preemptible": "preemptible",
  "--sort": "sort",
  "--timeout": "timeout",
};

/** Advice that does not apply, or that has a tool. */
const phrases: readonly (readonly [pattern: RegExp, replacement: string])[] = [
  [/, and leave out --here|--here, /g, ""],
  [/pass -e (\w+)=VALUE, or set it in the task's `environment`/g, "set $1 in variables"],
  [
    /to send a path, name it with -f/g,
    "name a path in files to send it, unless it is a .env file or .git",
  ],
  [/ To send what \S+ points to, add -f .*\.$/gm, ""],
  [/send them with --no-gitignore, or /g, ""],
  [/create it with (?=`blanket data put)/g, "call cluster for the names, or create it with "],
  [/`blanket ls types`/g, "the tool types"],
  [/`blanket (?:data ls|ls gpus)`/g, "the tool cluster"],
  [/`?blanket ps --group (\w+)`?/g, "list with the group $1"],
  [/`blanket ps -a` lists/g, "Call list to see"],
  [/`blanket (show|why|logs)`/g, "the tool $1"],
  [/`?blanket (show|why|logs|cancel) ([\da-f-]{8,})`?/g, "$1 with the id $2"],
];

const userNote = "You have no tool for that `blanket` command, so ask the user to run it.";

/** `own` is what the agent has sent. A flag in it belongs to the agent's program, and stays. */
export function forAgent(message: string, own = ""): string {
  let text = message;
  for (const [pattern, replacement] of phrases) text = text.replaceAll(pattern, replacement);
  // The flags of a command for the user stay too.
  const command = /`blanket [^`]*`|(?<=: +|^ +)blanket .*/gm;
  const commandOrFlag = new RegExp(`${command.source}|(?<=^|[ (])--?[a-z][a-z-]*`, "gm");
  const ownWords = new Set(own.match(/[\w-]+/g));
  text = text.replaceAll(commandOrFlag, (found) =>
    ownWords.has(found) ? found : (argumentsByFlag[found] ?? found),
  );
  return command.test(text) ? `${text.trimEnd()}\n${userNote}` : text;
}

export function errorText(error: unknown, given: object): string {
  if (!(error instanceof BlanketError)) return String(error);
  const { code, message } = error;
  const advice = adviceByCode[code];
  if (advice !== undefined) return `${code}: ${message.split("; ", 1)[0]}; ${advice}`;
  return `${code}: ${forAgent(message, JSON.stringify(given))}`;
}
