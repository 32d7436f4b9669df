import { didYouMean } from "../did-you-mean.ts";
import { limits } from "../limits.ts";

const namePattern = /^[A-Za-z0-9_][A-Za-z0-9_.-]*$/;

/** Advice for error messages about an invalid type name. */
export const typeNameAdvice = `use at most ${limits.typeNameBytesMax} letters, digits, "_", "-" and ".", and do not start with "-" or "."`;

/**
 * The name is also the stem of a file name, so the rules exclude path traversal, hidden files and
 * names that look like command-line options.
 */
export function isTypeName(text: string): boolean {
  return text.length <= limits.typeNameBytesMax && namePattern.test(text);
}

/** The error message for a type that is not among a node's `names`. */
export function noSuchType(
  name: string,
  names: readonly string[],
  directories: readonly string[],
): string {
  const suggestion = didYouMean(name, names);
  const end = suggestion === undefined ? "." : `; did you mean ${suggestion}?`;
  const searched =
    directories.length === 0
      ? ""
      : ` The node looked for ${name}.toml in ${directories.join(", ")}.`;
  return `there is no task type ${name}${end}${searched} \`blanket ls types\` lists all types.`;
}
