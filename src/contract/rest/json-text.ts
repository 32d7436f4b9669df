import { BlanketError } from "../../core/errors.ts";

/**
 * Parses a request body. `example` is a valid body to show in the error message.
 *
 * @throws BODY_MALFORMED
 */
export function parseJson(text: string, example: string): unknown {
  if (text.trim() === "") {
    throw emptyBody(example);
  }
  try {
    // A form field arrives already decoded, with the byte order mark of the file it came from.
    return JSON.parse(text.replace(/^\uFEFF/, ""));
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : "parse error";
    throw new BlanketError(
      "BODY_MALFORMED",
      `the body is not JSON (${why.replaceAll(/\s+/g, " ")}); send JSON, such as ${example}.`,
      {},
      cause,
    );
  }
}

export function emptyBody(example: string): BlanketError {
  return new BlanketError("BODY_MALFORMED", `the body is empty; send JSON, such as ${example}.`);
}
