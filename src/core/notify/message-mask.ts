// What a message must not quote: the arguments of a command, and hidden values. It does not guess
// which argument is a password. @see docs/notifications-reference.md#what-a-message-leaves-out

import { formsToMask, maskText } from "../log/masker.ts";
import type { Call } from "../task-type/command-words.ts";
import { hiddenValues, masked, maskValue } from "../task-type/mask.ts";
import { plainLog } from "./message.ts";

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

/** A shorter argument, such as `root` or `-v`, occurs in other text by chance. */
const argumentCharactersMin = 6;

/** Masking one character would garble the text, and hide nothing. */
function isMaskable(value: string): boolean {
  return value.trim().length > 1;
}

function isLong({ length }: string): boolean {
  return length >= argumentCharactersMin;
}

/** `env` prints the command of `blanket run`. */
const commandSetting = "DEFAULT_COMMAND=";
const chunk = /[^\s'"`]+/g;
const atom = /[\p{L}\p{N}_.-]+/gu;

export function createMessageMask({ calls, variables, sealed, secrets }: Sensitive): MessageMask {
  const programs = new Set(calls.flatMap(({ program }) => program ?? []));
  const pieces = calls.map((call) => ({ call, all: new Set(call.words.flatMap(piecesOf)) }));
  // A message names the program anyway.
  const isInProgram = (piece: string) => [...programs].some((program) => program.includes(piece));
  const everywhere = [
    ...[...hiddenValues(variables), ...hiddenValues(sealed), ...secrets].flatMap(formsToMask),
    ...Object.values(sealed).filter(isLong).flatMap(formsToMask),
    ...pieces.flatMap(({ call, all }) =>
      [...all].filter((piece) => isLong(piece) && !isProse(call, piece) && !isInProgram(piece)),
    ),
  ].filter(isMaskable);
  const shortSealed = new Set(Object.values(sealed));

  function text(given: string): string {
    const present = everywhere.filter((value) => given.includes(value));
    return maskWords(maskText(given, present), (word) => shortSealed.has(word));
  }

  /** A line that names a program may repeat its call, so its short arguments go too. */
  function maskLine(line: string): string {
    if (line.startsWith(commandSetting)) return commandSetting + masked;
    const [trace, traced = ""] = /^\++ (?:\S*\/)?(\S+)/.exec(line) ?? [];
    if (trace !== undefined && programs.has(traced))
      return trace === line ? line : `${trace} ${masked}`;
    const named = new Set(line.match(atom));
    const quoted = pieces.filter(
      ({ call }) => trace !== undefined || named.has(call.program ?? ""),
    );
    const isArgument = (word: string) =>
      !programs.has(word) && quoted.some(({ all }) => all.has(word));
    return maskWords(line, isArgument).replace(
      // As `env` prints it. The variable may be the node's, or come from a file that the job read.
      /^((?:\++ )?(?:export |declare -x )?(\w+)=)(.+)/,
      (_line, start: string, name: string, value: string) => start + maskValue(name, value),
    );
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

function maskWords(text: string, isHidden: (word: string) => boolean): string {
  const shown = (word: string) => (isMaskable(word) && isHidden(word) ? masked : word);
  return text.replaceAll(chunk, shown).replaceAll(atom, shown);
}

/** Its plain words are the job's own explanation, such as `echo "backup failed" >&2`. */
function isProse(call: Call, piece: string): boolean {
  return call.isProse === true && /^[^\p{L}\p{N}]*\p{L}+(?:\\n|[^\p{L}\p{N}])*$/u.test(piece);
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
