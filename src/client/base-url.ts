import { BlanketError } from "../core/errors.ts";

export const defaultUrl = "http://127.0.0.1:8773";

const scheme = /^[a-z][a-z0-9+.-]*:\/\//i;

/** A comma before an `@` is part of a password, unless a scheme begins another address first. */
export function splitAddresses(text: string): readonly [string, ...string[]] {
  const parts = text.split(/,(?!(?:(?!:\/\/).)*@)/s).map((part) => part.trim());
  const [first = "", ...others] = new Set(parts.filter((part) => part !== ""));
  return [first, ...others];
}

/** Like `parseBaseUrl`, but keeps the credentials. @throws COMMAND_INVALID */
export function fullAddress(text: string): string {
  return parse(text).href.replace(/\/+$/, "");
}

/**
 * Normalizes a node address: defaults to `http://`, and strips trailing slashes and credentials.
 * The result is safe to print.
 *
 * @throws COMMAND_INVALID
 */
export function parseBaseUrl(text: string): string {
  const { protocol, origin, pathname } = parse(text);
  if (protocol === "ssh:") return fullAddress(text);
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
  const { protocol, username, password } = parse(text);
  if (protocol === "ssh:" || username + password === "") return undefined;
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

/** ssh may put the user and the host into a shell command, such as its ProxyCommand. */
const sshAddress =
  /^ssh:\/\/(?:\w(?:[\w.-]|%40)*@)?(?:\w[\w.-]*|\[[\da-f:]+\])(?::[1-9]\d*)?(?:\/([1-9]\d*))?\/?$/;

function parseSsh(text: string): URL {
  const url = URL.parse(text);
  const match = sshAddress.exec(url?.href ?? "");
  if (url !== null && match !== null && Number(match[1] ?? 0) <= 65_535) return url;
  const shown = /:.*:.*@/s.test(text) ? withoutCredentials(text) : text;
  throw new BlanketError(
    "COMMAND_INVALID",
    `${JSON.stringify(shown)} is not a valid node address; use ssh://USER@HOST, to which you can add :SSH_PORT and /NODE_PORT.`,
    { url: shown },
  );
}

function parse(text: string): URL {
  if (/^ssh:\/\//i.test(text)) return parseSsh(text);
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
