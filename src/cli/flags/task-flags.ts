import type { NewTask } from "../../client/submit.ts";
import { readSecrets } from "../../client/task-secrets.ts";
import { BlanketError } from "../../core/errors.ts";
import { readEnvFiles } from "./env-file.ts";
import type { FlagTable, GivenFlags } from "./flag-table.ts";
import { invalidFlag, readList } from "./read-flag.ts";
import { userFieldFlags, readUserFields } from "./user-fields.ts";

export const gitignoreFlags = {
  gitignore: {
    kind: "switch",
    summary: "Leave what Git ignores out of every uploaded directory.",
  },
  "no-gitignore": {
    kind: "switch",
    summary: "Also upload what Git ignores, except .git and untracked .env files.",
  },
} as const satisfies FlagTable;

export const envFileFlag = {
  "env-file": {
    kind: "texts",
    value: "FILE",
    summary:
      "Set the variables of a dotenv file; repeatable. A value can use the variables of earlier lines. Later files override earlier ones, and -e overrides them all.",
  },
} as const satisfies FlagTable;

/** The flags that `run` and `submit` share. */
export const newTaskFlags = {
  env: {
    kind: "texts",
    char: "e",
    value: "NAME=VALUE",
    summary:
      "Set an environment variable; repeatable. A bare NAME copies the value from your environment. A JSON object sets several variables.",
  },
  ...envFileFlag,
  secret: {
    kind: "texts",
    value: "NAME",
    summary:
      "Pass this variable of your environment as a secret, which is stored encrypted and masked in logs; repeatable.",
  },
  file: {
    kind: "texts",
    char: "f",
    value: "PATH[:DEST]",
    summary:
      "Upload a file or directory to the task's directory; repeatable. DEST defaults to its name. `-f .` uploads the contents of the current directory, without .git, .env and what Git ignores. Directories honour .blanketignore.",
  },
  ...gitignoreFlags,
  key: {
    kind: "text",
    value: "KEY",
    summary:
      "Idempotency key. Submitting the same key again returns the first task, so the command can safely retry after a network error.",
  },
  ...userFieldFlags,
} as const satisfies FlagTable;

/** Returns the fields of a submission, except for its type. @throws COMMAND_INVALID */
export function readNewTask(
  flags: GivenFlags<typeof newTaskFlags> & { readonly tags?: readonly string[] | undefined },
): Omit<NewTask, "type"> {
  const { env = [], key, tags } = flags;
  return {
    environment: { ...readEnvFiles(flags["env-file"]), ...readVariables(env, process.env) },
    ...readSecretFlag(flags.secret),
    ...(key === undefined ? {} : { key }),
    ...(tags === undefined ? {} : { tags: readList(tags) }),
    ...readUserFields(flags, Date.now()),
  };
}

/** @throws COMMAND_INVALID */
export function readSecretFlag(names: readonly string[] | undefined): Pick<NewTask, "secrets"> {
  if (names === undefined) return {};
  return { secrets: readSecrets(names, process.env, invalidSecret) };
}

/** Unlike `invalidFlag`, it does not quote the argument. */
function invalidSecret(problem: string): BlanketError {
  return new BlanketError("COMMAND_INVALID", `--secret: ${problem}`, { flag: "--secret" });
}

/**
 * Parses `-e` values: `NAME=VALUE`, a bare `NAME` (copied from `environment`), or a JSON object,
 * which the original Blanket accepts. Later values override earlier ones.
 *
 * @throws COMMAND_INVALID
 */
export function readVariables(
  words: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): Readonly<Record<string, unknown>> {
  const variables: Record<string, unknown> = {};
  for (const word of words) Object.assign(variables, readVariable(word, environment));
  return variables;
}

function readVariable(
  word: string,
  environment: Readonly<Record<string, string | undefined>>,
): object {
  if (word.trimStart().startsWith("{")) return readJsonObject(word);
  const equals = word.indexOf("=");
  if (equals > 0) return { [word.slice(0, equals)]: word.slice(equals + 1) };
  const value = environment[word];
  if (equals < 0 && value !== undefined) return { [word]: value };
  const advice =
    equals === 0
      ? "use NAME=VALUE"
      : "use NAME=VALUE, or the name of an exported environment variable";
  throw invalidFlag("-e", word, advice);
}

function readJsonObject(word: string): object {
  try {
    return JSON.parse(word) as object;
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : "parse error";
    throw new BlanketError(
      "COMMAND_INVALID",
      `-e starts with { but is not valid JSON (${why}); use -e '{"NAME": "VALUE"}' or -e NAME=VALUE.`,
      {},
      cause,
    );
  }
}
