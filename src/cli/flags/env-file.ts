import { readBytes } from "../../config/read-text.ts";
import { decodeText } from "../../core/decode-text.ts";
import { BlanketError } from "../../core/errors.ts";
import { isVariableName, nameAdvice } from "../../core/task-type/variable.ts";

type Variables = Readonly<Record<string, string>>;

/** Later files override earlier ones. @throws COMMAND_INVALID */
export function readEnvFiles(paths: readonly string[] = []): Variables {
  return Object.fromEntries(
    paths.flatMap((path) => Object.entries(parseEnvFile(read(path), path))),
  );
}

function read(path: string): Uint8Array {
  try {
    return readBytes(path, (why) => `--env-file is ${JSON.stringify(path)}, which ${why}.`);
  } catch (cause) {
    if (!(cause instanceof BlanketError)) throw cause;
    throw new BlanketError("COMMAND_INVALID", cause.message, { flag: "--env-file" }, cause);
  }
}

/**
 * Reads a dotenv file. Errors never quote the line, which may hold a secret.
 *
 * @see docs/input.md#environment-files
 * @throws COMMAND_INVALID
 */
export function parseEnvFile(bytes: Uint8Array, file: string): Variables {
  const invalid = (line: number, message: string) =>
    new BlanketError("COMMAND_INVALID", `line ${line} of ${file} ${message}`, { file, line });
  const decoded = decodeText(bytes);
  if (decoded.problem !== undefined) {
    throw new BlanketError("COMMAND_INVALID", `${file} ${decoded.problem}`, { file });
  }
  const text = decoded.text.replaceAll(/\r\n?/g, "\n");
  const variables: Record<string, string> = {};
  // A blank line, a comment or an assignment. Only a quoted value continues past its line.
  const entries = text.matchAll(
    /[^\S\n]*(?:#[^\n]*|(?<isExported>export[ \t]+(?![ \t=]))?(?<name>[^=\n]*)(?:=(?:[^\S\n]*(?<quoted>'[^']*'|"(?:[^"\\]|\\.)*"))?(?<rest>[^\n]*))?)(?:\n|$)/gs,
  );
  for (const { groups = {}, index } of entries) {
    const { name, rest } = groups;
    if (!name && rest === undefined) continue;
    const refuse = (message: string): never => {
      throw invalid(text.slice(0, index).split("\n").length, `${message}.`);
    };
    if (rest === undefined) return refuse("has no =; write NAME=VALUE, or start a comment with #");
    const key = name?.trimEnd() ?? "";
    if (!isVariableName(key)) refuse(`has an invalid name; ${nameAdvice}`);
    const value = valueOf(groups, refuse);
    variables[key] = value;
  }
  return variables;
}

type Refuse = (message: string) => never;

function valueOf({ isExported, quoted, rest = "" }: Partial<Variables>, refuse: Refuse): string {
  const bare = rest.replace(/\s#.*/s, "").trim();
  if (quoted !== undefined && bare !== "")
    refuse("has text after its closing quote; check that the quotes match");
  if (/^["']/.test(bare)) refuse("has a quote that is never closed; close it");
  if (/^(?:[`“”„‘’]|\$')/.test(bare)) refuse(`has an unsupported kind of quote; use ' or "`);
  if (endsInQuotes(bare, rest))
    refuse("has a # that may not start a comment; quote the whole value");
  if (/\s\\$/.test(bare)) refuse("ends with a backslash; to continue a value, put it in quotes");
  if (bare.includes("\uFEFF"))
    refuse("has a byte order mark, as if two files were joined; add a line break before it");
  if (isExported && /\s\w+=/.test(bare))
    refuse("may set several variables; put each on its own line, or quote the value");
  return quoted === undefined ? bare : unquoted(quoted, refuse);
}

/**
 * Whether the comment would cut a value such as `--title="issue #1"`. An apostrophe is no quote.
 */
function endsInQuotes(bare: string, whole: string): boolean {
  const parts = whole.trimStart().matchAll(/(?<=[\s=:,([{])(?:"[^"]*"|'[^']*')/g);
  return [...parts].some(
    ({ index, 0: part }) => index < bare.length && index + part.length > bare.length,
  );
}

const escapes: Variables = { n: "\n", r: "\r", '"': '"', "\\": "\\", $: "$" };

/** Programs disagree about other backslashes, and the one in "C:\new" is not meant as an escape. */
function unquoted(quoted: string, refuse: Refuse): string {
  const inner = quoted.slice(1, -1);
  if (quoted.startsWith("'")) return inner;
  const unclear = () =>
    refuse("has an ambiguous backslash in double quotes; double it, or use single quotes");
  if (/^[a-z]:\\[nr]/i.test(inner)) unclear();
  return inner.replaceAll(/\\(.)/gs, (_, letter: string) => escapes[letter] ?? unclear());
}
