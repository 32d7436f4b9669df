import { BlanketError } from "../core/errors.ts";

export const defaultUrl = "http://127.0.0.1:8773";

/**
 * Normalizes a node address: defaults to `http://` and strips trailing slashes.
 *
 * @throws COMMAND_INVALID
 */
export function parseBaseUrl(text: string): string {
  const whole = /^[a-z][a-z0-9+.-]*:\/\//i.test(text) ? text : `http://${text}`;
  const url = URL.parse(whole);
  const isPlain = url !== null && url.search === "" && url.hash === "";
  if (isPlain && (url.protocol === "http:" || url.protocol === "https:")) {
    return url.href.replace(/\/+$/, "");
  }
  throw new BlanketError(
    "COMMAND_INVALID",
    `${JSON.stringify(text)} is not a valid node address; use http://HOST:PORT, such as ${defaultUrl}.`,
    { url: text },
  );
}
