import { BlanketError } from "../core/errors.ts";

export const defaultUrl = "http://127.0.0.1:8773";

const scheme = /^[a-z][a-z0-9+.-]*:\/\//i;

/**
 * Normalizes a node address: defaults to `http://`, and strips trailing slashes and credentials.
 * The result is safe to print.
 *
 * @throws COMMAND_INVALID
 */
export function parseBaseUrl(text: string): string {
  const { origin, pathname } = parse(text);
  return origin + pathname.replace(/\/+$/, "");
}

/**
 * The `Authorization` header for a node: the token, or else the credentials in its address, which
 * are meant for a reverse proxy.
 *
 * @throws COMMAND_INVALID
 */
export function authorizationFor(text: string, token: string | undefined): string | undefined {
  if (token !== undefined) return `Bearer ${token}`;
  const { username, password } = parse(text);
  if (username === "" && password === "") return undefined;
  // Decodes to bytes, as curl does: they need not be UTF-8, and a lone % stands for itself.
  const bytes = `${username}:${password}`.replaceAll(/%([0-9a-f]{2})/gi, (_all, hex: string) =>
    String.fromCodePoint(Number.parseInt(hex, 16)),
  );
  return `Basic ${btoa(bytes)}`;
}

/** Masks everything that could be a password, in an address that may be invalid. */
export function withoutCredentials(text: string): string {
  const at = text.lastIndexOf("@");
  return at < 0 ? text : `${scheme.exec(text)?.[0] ?? ""}***${text.slice(at)}`;
}

function parse(text: string): URL {
  const url = URL.parse(scheme.test(text) ? text : `http://${text}`);
  // An unescaped slash in a password moves the rest of the password into the path.
  const isSplit = url?.pathname.includes("@") === true && /:.*@/s.test(text.replace(scheme, ""));
  const isPlain = url !== null && url.search + url.hash === "" && !isSplit;
  if (isPlain && (url.protocol === "http:" || url.protocol === "https:")) return url;
  const shown = withoutCredentials(text);
  const escape =
    shown === text ? "" : " Write / ? # in a password as %2F %3F %23, and @ in a path as %40.";
  throw new BlanketError(
    "COMMAND_INVALID",
    `${JSON.stringify(shown)} is not a valid node address; use http://HOST:PORT, such as ${defaultUrl}.${escape}`,
    { url: shown },
  );
}
