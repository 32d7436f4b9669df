// Shell-style globs. Users supply them, so matching does not use regular expressions, whose
// backtracking can take exponential time.

/** Alternatives that the braces of one pattern may stand for. */
export const alternativesMax = 64;

/** Expands `{a,b}`. Undefined if there are more than `alternativesMax` results. */
export function expandBraces(pattern: string): readonly string[] | undefined {
  let results = [""];
  for (const [index, piece] of pattern.split(/\{([^{}]*)\}/).entries()) {
    const isGroup = index % 2 === 1;
    const literal = isGroup ? `{${piece}}` : piece;
    const choices = isGroup && piece.includes(",") ? piece.split(",") : [literal];
    if (results.length * choices.length > alternativesMax) return undefined;
    results = results.flatMap((start) => choices.map((choice) => start + choice));
  }
  return results;
}

/** Whether a pattern of `files_to_include` is more than a path. */
export function hasWildcard(pattern: string): boolean {
  return /[*?[\]{}!()]/.test(pattern);
}

/** Splits such a pattern at its first wildcard, or before its last name. `fixed` is not copied. */
export function splitInclude(pattern: string): { fixed: string[]; copied: string[] } {
  const parts = pattern.split("/");
  const firstWild = parts.findIndex(hasWildcard);
  return { fixed: parts.slice(0, firstWild), copied: parts.slice(firstWild) };
}

const tokenPattern = /\[[!^]?[^\]]+\]|./gsu;

/**
 * Makes a test for one file name from `*`, `?` and `[a-z]`. As in a shell, only a literal dot
 * matches a leading dot. A name always matches itself, even if it contains these characters.
 */
export function nameMatcher(glob: string): (name: string) => boolean {
  if (!/[*?[]/.test(glob)) return (name) => name === glob;
  const tokens = glob.match(tokenPattern) ?? [];
  return (name) =>
    name === glob ||
    ((glob.startsWith(".") || !name.startsWith(".")) && matches(tokens, Array.from(name)));
}

/** After a mismatch, only the latest `*` needs to take one more character. */
function matches(tokens: readonly string[], characters: readonly string[]): boolean {
  let [next, position, star, starEnd] = [0, 0, -1, 0];
  while (position < characters.length) {
    const token = tokens[next];
    if (token === "*") [star, starEnd, next] = [next, position, next + 1];
    else if (token !== undefined && accepts(token, characters[position] ?? "")) {
      [next, position] = [next + 1, position + 1];
    } else if (star >= 0) [next, position, starEnd] = [star + 1, starEnd + 1, starEnd + 1];
    else return false;
  }
  return tokens.slice(next).every((token) => token === "*");
}

function accepts(token: string, character: string): boolean {
  if (token.length < 3) return token === "?" || token === character;
  const isNegated = /^\[[!^]./su.test(token.slice(0, -1));
  const ranges = token.slice(isNegated ? 2 : 1, -1).matchAll(/(.)(?:-(.))?/gsu);
  const isListed = [...ranges].some(([, low = "", high = low]) => {
    return low <= character && character <= high;
  });
  return isListed !== isNegated;
}
