import { isVariableName, nameAdvice } from "../task-type/variable.ts";

/** The file in a task's directory that `$BLANKET_OUTPUT` names. */
export const resultFileName = "blanket.output";

export type ResultReading =
  | {
      readonly kind: "result";
      readonly result: Readonly<Record<string, string>>;
      readonly warning?: string;
    }
  | { readonly kind: "problem"; readonly reason: string };

export const secretInResult =
  "warning: its result contained a secret, so dependents get *** in its place; give them the secret itself";

const quotedCharsMax = 60;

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
