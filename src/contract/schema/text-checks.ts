import { BlanketError } from "../../core/errors.ts";
import { outputPatternProblem } from "../../core/input/output-patterns.ts";
import { exceedsBytes } from "../../core/input/text.ts";
import { limits } from "../../core/limits.ts";

const notInTag = /[\s,\p{Cc}]/u;

/** Splits at commas, trims each item and drops the empty ones. */
export function splitCommas(text: string): readonly string[] {
  return text
    .split(",")
    .map((part) => part.trim())
    .filter((part) => part !== "");
}

export const switchWords = { on: ["1", "true", "yes", "on"], off: ["0", "false", "no", "off"] };

/** Parses the usual spellings of true and false, in any case. */
export function parseSwitch(text: string): boolean | undefined {
  const word = text.trim().toLowerCase();
  if (switchWords.on.includes(word)) return true;
  return switchWords.off.includes(word) ? false : undefined;
}

/**
 * Parses an array or a comma-separated string of tags. Removes duplicates and keeps the order.
 *
 * @throws FIELD_INVALID
 */
export function parseTags(given: readonly string[] | string | undefined): readonly string[] {
  if (given === undefined) return [];
  const tags = [...new Set(typeof given === "string" ? splitCommas(given) : given)];
  if (tags.length > limits.tagsMax) {
    throw invalid("tags", `tags has ${tags.length} entries; the limit is ${limits.tagsMax}.`);
  }
  for (const tag of tags) {
    if (tag === "" || notInTag.test(tag)) {
      const named = JSON.stringify(tag.slice(0, 80));
      throw invalid(
        "tags",
        `the tag ${named} is invalid; a tag must be a non-empty string without spaces or commas.`,
      );
    }
    if (exceedsBytes(tag, limits.tagBytesMax)) {
      throw invalid("tags", `a tag is longer than ${limits.tagBytesMax} bytes; shorten it.`);
    }
  }
  return tags;
}

/** @throws FIELD_INVALID if it is too long or cannot be stored in an environment variable */
export function checkCheckpoint(
  text: string | undefined,
  files: readonly string[] | undefined,
): void {
  if (text === undefined && files === undefined) {
    throw invalid(
      "checkpoint",
      'checkpoint is missing; send {"checkpoint": "frame 1200"}, {"files": ["state.db"]} or both.',
    );
  }
  for (const path of files ?? []) {
    const problem = outputPatternProblem(path);
    if (problem === undefined) continue;
    throw invalid(
      "files",
      `the file ${JSON.stringify(path.slice(0, limits.valueCharactersMax))} ${problem}.`,
    );
  }
  if (text !== undefined) checkCheckpointText(text);
}

function checkCheckpointText(text: string): void {
  const { checkpointBytesMax } = limits;
  if (text.includes("\0") || /\p{Surrogate}/u.test(text)) {
    throw invalid(
      "checkpoint",
      "checkpoint contains a NUL or an unpaired surrogate; encode binary data as base64.",
    );
  }
  if (!exceedsBytes(text, checkpointBytesMax)) return;
  throw invalid(
    "checkpoint",
    `checkpoint is longer than ${checkpointBytesMax} bytes; store the data elsewhere and save only its location.`,
  );
}

/** The error for a body field that has the right type but an invalid value. */
export function invalid(field: string, sentence: string): BlanketError {
  return new BlanketError("FIELD_INVALID", sentence, { field });
}
