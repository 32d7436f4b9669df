// What a message must not quote: the arguments of a command, and hidden values. It does not guess
// which argument is a password. @see docs/notifications-reference.md#what-a-message-leaves-out

import { limits } from "../limits.ts";
import { formsToMask, maskText } from "../log/masker.ts";
import { scriptVariable, typedVariable } from "../task-type/command-variables.ts";
import type { Call } from "../task-type/command-words.ts";
import { hiddenValues, masked, maskValue } from "../task-type/mask.ts";
import { oneLine, plainLog } from "./message.ts";

type Environment = Readonly<Record<string, string>>;

export interface Sensitive {
  readonly calls: readonly Call[];
  /** Only those that views hide are masked. */
  readonly variables: Environment;
  readonly sealed: Environment;
  readonly secrets: readonly string[];
}

export interface MessageMask {
  /** For Blanket's own sentences, in which a short word is not an argument. */
  text(text: string): string;
  log(log: string): string;
}

/** A shorter argument, such as `root` or `-v`, occurs inside other words by chance. */
const argumentCharactersMin = 6;

/** Masking one character would garble the text, and hide nothing. */
function isMaskable(value: string): boolean {
  return value.trim().length > 1;
}

function isLong({ length }: string): boolean {
  return length >= argumentCharactersMin;
}

function isShort(value: string): boolean {
  return isMaskable(value) && !isLong(value);
}

/** `env` prints the command of `blanket run`. */
const commandSettings = [`${scriptVariable}=`, `${typedVariable}=`];
const chunk = /[^\s'"`]+/g;
const atom = /[\p{L}\p{N}_.-]+/gu;

export function createMessageMask({ calls, variables, sealed, secrets }: Sensitive): MessageMask {
  const programs = new Set(calls.flatMap(({ program }) => program ?? []));
  // A message names the program anyway.
  const isInProgram = (piece: string) => [...programs].some((program) => program.includes(piece));
  const pieces = calls.flatMap((call) =>
    call.words.flatMap(piecesOf).filter((piece) => !isProse(call, piece) && !isInProgram(piece)),
  );
  const everywhere = [
    ...[...hiddenValues(variables), ...hiddenValues(sealed), ...secrets].flatMap(formsToMask),
    ...Object.values(sealed).filter(isLong).flatMap(formsToMask),
    ...new Set(pieces.filter(isLong)),
  ].filter(isMaskable);
  const maskShortSealed = createWordMask(Object.values(sealed).filter(isShort));
  const maskShortArguments = createWordMask(pieces.filter(isShort));

  function text(given: string): string {
    const present = everywhere.filter((value) => given.includes(value));
    return maskShortSealed(maskText(given, present));
  }

  function maskLine(line: string): string {
    const setting = commandSettings.find((start) => line.startsWith(start));
    if (setting !== undefined) return setting + masked;
    const [trace, traced = ""] = /^\++ (?:\S*\/)?(\S+)/.exec(line) ?? [];
    if (trace !== undefined && programs.has(traced))
      return trace === line ? line : `${trace} ${masked}`;
    const shown = line.replace(
      // As `env` prints it. The variable may be the node's, or come from a file that the job read.
      /^((?:\++ )?(?:export |declare -x )?(\w+)=)(.+)/,
      (_line, start: string, name: string, value: string) => start + maskValue(name, value),
    );
    return maskShortArguments(shown);
  }

  return {
    text,
    log(log) {
      // The end of a value that a cut has split would match nothing.
      const whole = log.replaceAll(/^(\[cut: .*\]\n)\S*/gm, "$1");
      // A value may contain control characters, or colours may split it.
      return text(plainLog(text(whole)))
        .split("\n")
        .map(maskLine)
        .join("\n");
    },
  };
}

/** A receiver's text as one short line, without the channel's secrets and invisible characters. */
export function receiverReason(given: string, secrets: readonly string[]): string {
  const long = secrets.filter(isLong).flatMap(formsToMask);
  const maskShort = createWordMask(secrets.filter(isShort));
  // A value may contain control characters, or they may split it.
  const visible = plainLog(maskText(given, long).replaceAll("\r", "\n")).replaceAll(/\p{Cf}/gu, "");
  return oneLine(maskShort(maskText(visible, long)), limits.receiverReasonCharactersMax);
}

/** Masks each word, unless it is a part of a longer run of letters, or of digits. */
function createWordMask(words: readonly string[]): (text: string) => string {
  if (words.length === 0) return (text) => text;
  const patterns = [...new Set(words)]
    .toSorted((a, b) => b.length - a.length)
    .map((word) => word.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`));
  const edge = String.raw`(?!(?<=\p{L})\p{L}|(?<=\p{N})\p{N})`;
  const found = new RegExp(`${edge}(?:${patterns.join("|")})${edge}`, "gu");
  return (text) => text.replaceAll(found, masked);
}

/** Its plain words are the job's own explanation, such as `echo "backup failed" >&2`. */
function isProse(call: Call, piece: string): boolean {
  const mayBeProse = call.isProse === true || (call.hasSentences === true && !isLong(piece));
  return mayBeProse && /^[^\p{L}\p{N}]*\p{L}+(?:\\n|[^\p{L}\p{N}])*$/u.test(piece);
}

/**
 * The forms in which a program may repeat a word: whole, each part between spaces, quotes or
 * punctuation, and the value of `-pVALUE`, `--name=VALUE` and `user:VALUE`.
 */
function piecesOf(word: string): readonly string[] {
  const unquoted = word.replaceAll(/\\(.)|['"]/g, "$1");
  // The name of a variable is not its value.
  const chunks = [word, unquoted].flatMap(
    (form) => form.replaceAll(/\$\{\w+\}|(?<!\w)\$[A-Z_]+\b/g, " ").match(chunk) ?? [],
  );
  const values = chunks.flatMap((each) => [
    each,
    each.replace(/^-[^-]/, ""),
    each.slice(each.indexOf("=") + 1),
    each.slice(each.indexOf(":") + 1),
  ]);
  return values.flatMap((value) => [value, ...(value.match(atom) ?? [])]);
}
