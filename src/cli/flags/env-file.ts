import { readBytes } from "../../config/read-text.ts";
import { decodeText } from "../../core/decode-text.ts";
import { BlanketError } from "../../core/errors.ts";
import { isVariableName, nameAdvice } from "../../core/task-type/variable.ts";
import { createScope, type Refuse, type Scope, type WrittenValue } from "./env-values.ts";

type Variables = Readonly<Record<string, string>>;

interface EnvFile {
  readonly file: string;
  readonly bytes: Uint8Array;
}

/** @throws COMMAND_INVALID */
export function readEnvFiles(paths: readonly string[] = []): Variables {
  return parseEnvFiles(paths.map((file) => ({ file, bytes: read(file) })));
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
 * Reads dotenv files as if they were one. Errors never quote the line, which may hold a secret.
 *
 * @see docs/input.md#environment-files
 * @throws COMMAND_INVALID
 */
export function parseEnvFiles(files: readonly EnvFile[]): Variables {
  const scope = createScope();
  for (const file of files) assignAll(file, scope);
  return scope.variables();
}

function assignAll({ file, bytes }: EnvFile, scope: Scope): void {
  const invalid = (line: number, message: string) =>
    new BlanketError("COMMAND_INVALID", `line ${line} of ${file} ${message}`, { file, line });
  const decoded = decodeText(bytes);
  if (decoded.problem !== undefined) {
    throw new BlanketError("COMMAND_INVALID", `${file} ${decoded.problem}`, { file });
  }
  const text = decoded.text.replaceAll(/\r\n?/g, "\n");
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
    scope.assign(key, writtenValue(groups, refuse), refuse);
  }
}

function writtenValue(
  { isExported, quoted, rest = "" }: Partial<Variables>,
  refuse: Refuse,
): WrittenValue {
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
  if (quoted === undefined) return { text: bare, quotes: "none" };
  return { text: quoted.slice(1, -1), quotes: quoted.startsWith("'") ? "single" : "double" };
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
