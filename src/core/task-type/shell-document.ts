/** A here-document whose operator has been parsed. */
export interface HereDocument {
  /** The line that ends it. */
  readonly delimiter: string;
  /** The delimiter was quoted, so the body is not expanded. */
  readonly literal: boolean;
  /** `<<-`: leading tabs are ignored. */
  readonly stripsTabs: boolean;
  /** Its nesting depth in substitutions; 1 is the top level. */
  readonly level: number;
}

/** Parses the delimiter after `<<`. Returns undefined if shells may disagree about it. */
export function readDelimiter(
  text: string,
  from: number,
  level: number,
): { readonly document: HereDocument; readonly end: number } | undefined {
  const operator = /(-?)[ \t]*/y;
  operator.lastIndex = from;
  const [skipped = "", dash] = operator.exec(text) ?? [];
  const wordFrom = from + skipped.length;
  const word = /(?:[^\s;&|<>()'"\\$`\0]|'[^'\n\0]*'|"[^"\n\\$`\0]*"|\\[^\n\0])+/y;
  word.lastIndex = wordFrom;
  const written = word.exec(text)?.[0];
  if (written === undefined || written.startsWith("#")) return undefined;
  const end = wordFrom + written.length;
  // The word must end here. A quote or substitution that the pattern left over is ambiguous.
  if (!/^[\s;&|<>()]?$/.test(text.slice(end, end + 1))) return undefined;
  const delimiter = unquoted(written);
  const literal = delimiter !== written;
  if (delimiter === "") return undefined;
  return { document: { delimiter, literal, stripsTabs: dash === "-", level }, end };
}

/**
 * Returns the offset after the consecutive bodies that start at `from`, or undefined if shells may
 * disagree about it. An unterminated body extends to the end of the text.
 */
export function skipDocuments(
  text: string,
  from: number,
  documents: readonly HereDocument[],
): number | undefined {
  let at: number | undefined = from;
  for (const document of documents) {
    at = skipBody(text, at, document);
    if (at === undefined) return undefined;
  }
  return at;
}

function skipBody(text: string, from: number, document: HereDocument): number | undefined {
  let continued = false;
  for (let at = from; at < text.length;) {
    const newline = text.indexOf("\n", at);
    const next = newline < 0 ? text.length : newline + 1;
    const whole = text.slice(at, newline < 0 ? text.length : newline);
    const line = document.stripsTabs ? whole.replace(/^\t+/, "") : whole;
    if (line === document.delimiter) return continued ? undefined : next;
    if (isAmbiguous(line, document)) return undefined;
    continued = !document.literal && /(?:^|[^\\])(?:\\\\)*\\$/.test(line);
    at = next;
  }
  return text.length;
}

/** Whether the line may end the body in one shell but not in another. */
function isAmbiguous(line: string, document: HereDocument): boolean {
  if (document.level > 1 && line.startsWith(document.delimiter)) return true;
  return !document.literal && /\$[({]|`/.test(line) && !isBalanced(line);
}

function isBalanced(line: string): boolean {
  const count = (character: string) => line.split(character).length;
  return count("(") === count(")") && count("{") === count("}") && count("`") % 2 === 1;
}

/** A shell word without its quotes and backslashes. Nothing is expanded. */
export function unquoted(word: string): string {
  return word.replaceAll(/'([^']*)'|"([^"]*)"|\\(.)/g, "$1$2$3");
}
