import { partName } from "../../../core/output/part-name.ts";
import { shellWord } from "../../../core/shell-word.ts";
import { executableType } from "../../../core/spec/file-reference.ts";
import { commandVariable, isCommand } from "../../task-form/form-type.ts";
import { options } from "../../task-form/options.ts";
import { bodyOf, type Submission } from "./submission.ts";

export interface Target {
  /** The root of the REST API, with a slash at its end. */
  readonly url: string;
  /** The command then reads an access token from `$BLANKET_TOKEN`. */
  readonly needsToken: boolean;
}

const lineCharactersMax = 60;

/**
 * The `blanket` command that makes the same task. It reads the uploads from the current directory.
 */
export function blanketCommand(submission: Submission, { url }: Target): string {
  const { type, environment, options: given, uploads } = submission;
  const command = environment[commandVariable] ?? "";
  const isArray = given.some(({ name }) => options[name].inside === "array");
  // `run` takes ::: for a habit from GNU parallel, and wants a placeholder for a list of items.
  const isRun =
    isCommand(type, commandVariable) &&
    command !== "" &&
    !command.includes(":::") &&
    (!isArray || command.includes("{"));
  const variables = Object.entries(environment).filter(
    ([name]) => !isRun || name !== commandVariable,
  );
  const valueOf = (name: string) => given.find((option) => option.name === name)?.words[0];
  // `--each` uploads its file itself, and so does `--stdin`, under a fixed name.
  const paths = new Set(
    uploads
      .map(({ path }) => path)
      .filter((path) => path !== valueOf("each") && path !== "blanket.stdin"),
  );
  const stdin = valueOf("stdin");
  return joined([
    isRun ? "blanket run" : `blanket submit ${shellWord(type)}`,
    ...(/^http:\/\/(?:127\.0\.0\.1|localhost):8773\/$/.test(url)
      ? []
      : [flag("--url", url.slice(0, -1))]),
    ...variables.map((pair) => flag("-e", pair.join("="))),
    ...Object.keys(submission.secrets ?? {}).map((name) => flag("--secret", name)),
    ...[...paths].map((path) => flag("-f", fileWord(path))),
    ...given.flatMap(({ name, value, words }) => {
      const long = `--${value === false ? "no-" : ""}${options[name].flag}`;
      return words.length === 0 || name === "stdin" ? long : words.map((word) => flag(long, word));
    }),
    ...(valueOf("gang") === undefined ? [] : ["--gang"]),
    ...(isRun ? [`-- ${shellWord(command)}`] : []),
    ...(stdin === undefined ? [] : [`< ${shellWord(stdin)}`]),
  ]);
}

/** Without a destination, an upload gets only the last part of its path. */
function fileWord(path: string): string {
  const local = path.startsWith("-") ? `./${path}` : path;
  return path.includes("/") ? `${local}:${path}` : local;
}

/** A value that starts with a dash would be read as the next flag. */
function flag(name: string, value: string): string {
  return `${name}${value.startsWith("-") ? "=" : " "}${shellWord(value)}`;
}

/**
 * Undefined if it would show a secret, or if a file's path has `=` or an escape such as `%22`,
 * which curl cannot put into the name of a part.
 */
export function curlCommand(
  submission: Submission,
  { url, needsToken }: Target,
): string | undefined {
  if (submission.secrets) return undefined;
  const json = JSON.stringify(bodyOf(submission));
  const parts = submission.uploads.filter((upload) => "content" in upload);
  if (parts.some(({ path }) => /=|%(?:22|0D|0A)/.test(path))) return undefined;
  return joined([
    `curl ${url.includes("[") ? "-g " : ""}${shellWord(`${url}task/`)}`,
    ...(needsToken ? ['-H "Authorization: Bearer $BLANKET_TOKEN"'] : []),
    // Unlike -F, --form-string gives no meaning to a semicolon.
    parts.length === 0 ? `-d ${shellWord(json)}` : `--form-string ${shellWord(`data=${json}`)}`,
    ...parts.map(({ path, executable }) => {
      const type = executable ? `;type=${executableType}` : "";
      return `-F ${shellWord(`${partName(path)}=@${curlFile(path)}${type}`)}`;
    }),
  ]);
}

/** curl reads `-` as stdin, and splits an unquoted file name at commas and semicolons. */
function curlFile(path: string): string {
  if (path === "-") return "./-";
  return /^[\w./-]+$/.test(path) ? path : `"${path.replaceAll(/["\\]/g, "\\$&")}"`;
}

function joined(parts: readonly string[]): string {
  const line = parts.join(" ");
  return line.length <= lineCharactersMax ? line : parts.join(" \\\n  ");
}
