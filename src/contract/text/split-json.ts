/** The text of one value. It may be invalid: the splitter finds only where values start and end. */
export interface JsonPiece {
  readonly text: string;
  /** The line on which it starts, from 1. */
  readonly line: number;
  /** Its position in the enclosing array, from 1. Undefined outside an array. */
  readonly item: number | undefined;
}

export interface JsonSplitter {
  /** Returns the values that the chunk completes. */
  push(chunk: string): readonly JsonPiece[];
  /** Returns the last value, and the line of an array that was never closed. */
  end(): { readonly pieces: readonly JsonPiece[]; readonly unclosedLine: number | undefined };
  /** The incomplete value, so that the caller can bound its size. */
  pending(): JsonPiece | undefined;
}

interface Open {
  text: string;
  readonly line: number;
  readonly item: number | undefined;
  /** Where its first line's text starts. */
  readonly indent: number;
  readonly isObject: boolean;
  /** Its first line has only `{`. */
  isPretty: boolean;
  depth: number;
  quoting: "none" | "string" | "escape";
  /** The last character outside white space. */
  last: string;
}

/**
 * Splits a stream into JSON values: one per line, pretty-printed one after another, or as the items
 * of an array. A line with an unclosed object does not swallow the objects on the following lines.
 */
export function createJsonSplitter(): JsonSplitter {
  const pieces: JsonPiece[] = [];
  let open: Open | undefined;
  let array: { readonly line: number; items: number } | undefined;
  let [line, indent, isLineStart, previous] = [1, 0, true, ""];

  function finish(): void {
    if (open !== undefined) pieces.push(pieceOf(open));
    open = undefined;
  }

  function take(character: string): void {
    if (character === "\n" || character === "\r") return breakLine(character);
    if (open !== undefined && open.quoting !== "none") return quoted(open, character);
    // A byte order mark is left between values when files are concatenated.
    if (character === " " || character === "\t" || character === "\uFEFF") {
      if (isLineStart) indent += 1;
      if (open !== undefined) open.text += character;
      return;
    }
    const place = { isInArray: array !== undefined, indent: isLineStart ? indent : Infinity };
    if (open !== undefined && endsBefore(open, character, place)) finish();
    isLineStart = false;
    open ??= between(character);
    if (open !== undefined) append(open, character);
  }

  function breakLine(character: string): void {
    if (character === "\n" && previous === "\r") return;
    [line, indent, isLineStart] = [line + 1, 0, true];
    if (open === undefined) return;
    open.isPretty ||= open.line === line - 1 && open.text.trim() === "{";
    open.quoting = "none";
    if (open.depth <= 0 || !open.isObject) finish();
    else open.text += "\n";
  }

  /** Handles a character outside any value, and returns the value that it starts. */
  function between(character: string): Open | undefined {
    if (character === ",") return undefined;
    if (character === (array === undefined ? "[" : "]")) {
      array = array === undefined ? { line, items: 0 } : undefined;
      return undefined;
    }
    if (array !== undefined) array.items += 1;
    const place = { line, indent, item: array?.items };
    const isObject = character === "{";
    return { ...place, isObject, text: "", isPretty: false, depth: 0, quoting: "none", last: "" };
  }

  return {
    push(chunk) {
      for (const character of chunk) {
        take(character);
        previous = character;
      }
      return pieces.splice(0);
    },
    end() {
      finish();
      return { pieces: pieces.splice(0), unclosedLine: array?.line };
    },
    pending: () => open && { text: open.text, line: open.line, item: open.item },
  };
}

/** `indent` is infinite unless the character is the first on its line. */
function endsBefore(
  value: Open,
  character: string,
  place: { readonly isInArray: boolean; readonly indent: number },
): boolean {
  if (value.depth <= 0 && place.isInArray && ",]".includes(character)) return true;
  if (character !== "{") return false;
  if (value.depth <= 0) return value.isObject && value.depth === 0 && "},".includes(value.last);
  const isNested = value.isPretty && ":[,".includes(value.last);
  return place.indent <= value.indent && !isNested;
}

function pieceOf({ text, line, item }: Open): JsonPiece {
  const trimmed = text.trimEnd();
  return { text: trimmed.endsWith("},") ? trimmed.slice(0, -1) : trimmed, line, item };
}

function quoted(open: Open, character: string): void {
  open.text += character;
  if (open.quoting === "escape") open.quoting = "string";
  else if (character === "\\") open.quoting = "escape";
  else if (character === '"') open.quoting = "none";
}

function append(open: Open, character: string): void {
  open.text += character;
  open.last = character;
  if (character === '"') open.quoting = "string";
  else if (character === "{" || character === "[") open.depth += 1;
  else if (character === "}" || character === "]") open.depth -= 1;
}
