import { limits } from "../limits.ts";
import { isVariableName, nameAdvice } from "../task-type/variable.ts";

/** The file in a task's directory that `$BLANKET_OUTPUT` names. */
export const resultFileName = "blanket.output";

export type ResultReading =
  | {
      readonly kind: "result";
      readonly result: Readonly<Record<string, string>>;
    }
  | {
      readonly kind: "problem";
      readonly reason: string;
      /** Set if the file has a secret, and must get this text instead. */
      readonly masked?: string;
    };

export const resultIsNoFile = "$BLANKET_OUTPUT is not a regular file; write NAME=value lines to it";

/** Repeats a Python call's result file in base64. Its client reads the file if this is absent. */
const pickleStart = "PICKLE=";

const quotedCharsMax = 60;

/** It is no result, so the attempt also fails if a crash makes its node read the file again. */
const maskedNotice = "# Blanket has masked a secret in this file.";

/** Parses `NAME=value` lines. Blank lines are skipped, and the last value of a name wins. */
export function parseResult(text: string): ResultReading {
  const values = new Map<string, string>();
  for (const [index, line] of text.split(/\r?\n/).entries()) {
    if (line.trim() === "") continue;
    const fault = lineFault(line);
    if (fault !== undefined) {
      const quoted = JSON.stringify(line.slice(0, quotedCharsMax));
      return {
        kind: "problem",
        reason: `line ${index + 1} of $BLANKET_OUTPUT, ${quoted}, ${fault}`,
      };
    }
    const equals = line.indexOf("=");
    values.set(line.slice(0, equals), line.slice(equals + 1));
  }
  return { kind: "result", result: Object.fromEntries(values) };
}

function lineFault(line: string): string | undefined {
  const equals = line.indexOf("=");
  if (equals < 0) return "is not NAME=value; write each value on one line";
  if (!isVariableName(line.slice(0, equals))) return `has an invalid name; ${nameAdvice}`;
  return line.includes("\0") ? "contains a NUL byte; pass binary data in outputs" : undefined;
}

export function resultProblem(reason: string): ResultReading {
  return { kind: "problem", reason };
}

/** `content` can end anywhere after the limit. */
export function readResultFile(content: Uint8Array, mask: (text: string) => string): ResultReading {
  const { resultBytesMax } = limits;
  const bytes = content.subarray(0, resultBytesMax);
  const lines = new TextDecoder().decode(bytes).split("\n");
  if (content.length > resultBytesMax) {
    return resultProblem(
      `line ${lines.length} of $BLANKET_OUTPUT exceeds the file's limit of ${resultBytesMax} bytes; pass large data in outputs`,
    );
  }
  if (!isUtf8(bytes)) {
    const line = lines.findIndex((each) => each.includes("\uFFFD")) + 1;
    return resultProblem(
      `line ${line} of $BLANKET_OUTPUT is not UTF-8; pass binary data in outputs`,
    );
  }
  const kept = lines.map((line) =>
    line.startsWith(pickleStart) && mask(line) !== line ? "" : line,
  );
  // A secret may span lines.
  const masked = mask(kept.join("\n")).split("\n");
  const changed = kept.findIndex((line, index) => line !== masked[index]);
  if (changed === -1) return parseResult(kept.join("\n"));
  return {
    kind: "problem",
    reason: `line ${changed + 1} of $BLANKET_OUTPUT contains a secret; leave it out, and give dependents the secret itself`,
    masked: [maskedNotice, ...masked].join("\n"),
  };
}

function isUtf8(bytes: Uint8Array): boolean {
  try {
    new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
}

/** The reason is part of the task's record, so it names only a few patterns. */
const patternsNamedMax = 3;
const patternCharsMax = 100;

export function describeUnmatched(patterns: readonly string[], cwd?: string): string {
  const named = patterns
    .slice(0, patternsNamedMax)
    .map((pattern) => JSON.stringify(pattern.slice(0, patternCharsMax)));
  const more = patterns.length > named.length ? ` and ${patterns.length - named.length} more` : "";
  const advice =
    cwd === undefined
      ? "create it in the task's directory, or fix outputs"
      : "outputs are relative to the task's directory, not to cwd, so write it to $BLANKET_APP_TASK_RESULTS_DIRECTORY";
  return `no file matches the ${patterns.length === 1 ? "output" : "outputs"} ${named.join(", ")}${more}; ${advice}`;
}
