import { isUntrusted } from "../core/certificate.ts";
import { BlanketError, errorKinds, type ErrorCode, type ErrorDetails } from "../core/errors.ts";

/** Ends the message of every failure after which the node may have received the request. */
const askAgain = "try again, or choose another node with -u or BLANKET_URL";
const lookFirst = "the node may have accepted the task, so check `blanket ps` before you try again";
const passCa = "pass its CA certificate with --ca FILE or BLANKET_CA";

/** `cause` is the socket error. */
export function unreachable(url: string, cause: unknown): BlanketError {
  const code = systemCode(cause);
  const details = { url, reason: code };
  return new BlanketError("NODE_UNREACHABLE", sentence(url, code), details, cause);
}

/** For a request that creates a task: warns that a retry could create a duplicate. */
export function perhapsTaken(error: unknown): unknown {
  if (!(error instanceof BlanketError) || error.code !== "NODE_UNREACHABLE") return error;
  if (!error.message.endsWith(`${askAgain}.`)) return error;
  const message = `${error.message.slice(0, -askAgain.length - 1)}${lookFirst}.`;
  return new BlanketError(error.code, message, error.details, error.cause);
}

/** `complaint` is what ssh printed before the connection ended. */
export function sshError(url: string, complaint: string, cause: unknown): BlanketError {
  const failure = (reason: string, message: string) =>
    new BlanketError("NODE_UNREACHABLE", message, { url, reason, ssh: complaint }, cause);
  const cannot = `cannot reach ${url} (${complaint})`;
  if (/open failed|forwarding (?:request )?failed/.test(complaint)) {
    return failure(
      "SSH_FAILED",
      `${cannot}; check that a node runs there, and that sshd allows TCP forwarding. If the node's port is not 8773, add /PORT to the address.`,
    );
  }
  // Repeating a refused login could get the user banned.
  const isRefused = /Permission denied|authentication failures|Host key|not known|not found/.test(
    complaint,
  );
  if (isRefused || /connect to host|resolve hostname/.test(complaint)) {
    return failure(
      isRefused ? "SSH_REFUSED" : "SSH_FAILED",
      `${cannot}; check that ssh can log in there. BLANKET_SSH sets its options.`,
    );
  }
  if (complaint === "") return unreachable(url, cause);
  return failure(
    systemCode(cause),
    `the connection to ${url} was lost (${complaint}); ${askAgain}.`,
  );
}

/** The result is transient if the failure of any node is. */
export function noneAnswers(failures: readonly { url: string; error: unknown }[]): BlanketError {
  const each = failures.map(({ url, error }) => {
    const { reason = systemCode(error), ssh = reason } =
      error instanceof BlanketError ? error.details : {};
    return { url, reason, text: `${url} (${String(ssh)})`, isPassing: mayPass(error) };
  });
  const { url, reason } = each.find(({ isPassing }) => isPassing) ?? each[0] ?? {};
  const advice = each.some((one) => isUntrusted(one.reason))
    ? `a certificate is not trusted, so ${passCa}`
    : "check the addresses, and that a node is running";
  return new BlanketError(
    "NODE_UNREACHABLE",
    `no node answers: ${each.map(({ text }) => text).join(", ")}; ${advice}.`,
    { url, reason },
  );
}

export function notBlanket(url: string, cause?: unknown): BlanketError {
  return new BlanketError(
    "NODE_UNREACHABLE",
    `the server at ${url} is not a Blanket node; set the node's address with -u or BLANKET_URL.`,
    { url, reason: "NOT_BLANKET" },
    cause,
  );
}

/** Converts an HTTP error response. `location` is the target of a redirect. */
export function answeredError(
  url: string,
  status: number,
  text: string,
  location?: string,
): BlanketError {
  const answer = parseAnswer(text);
  if (answer === undefined) return foreignStatus(url, status, location);
  const { error, code, details } = answer;
  return new BlanketError(isKnown(code) ? code : codeOfStatus(status), error, details);
}

/** Explains a status that came without a node's error body, usually from a proxy. */
function foreignStatus(url: string, status: number, location?: string): BlanketError {
  const phrase = process.getBuiltinModule("node:http").STATUS_CODES[status];
  const named = phrase === undefined ? `${status}` : `${status} ${phrase}`;
  const isGateway = status >= 502 && status <= 504;
  const details = { url, status, reason: isGateway ? "BAD_GATEWAY" : "NOT_BLANKET" };
  if (isGateway) {
    const message = `a proxy returned ${named} because the node at ${url} is not responding; ${askAgain}.`;
    return new BlanketError("NODE_UNREACHABLE", message, details);
  }
  const [code, advice] = adviceFor(url, status, location);
  return new BlanketError(code, `the server at ${url} returned ${named}${advice}.`, details);
}

function adviceFor(url: string, status: number, location = ""): readonly [ErrorCode, string] {
  const target = location === "" ? null : URL.parse(location, `${url}/`);
  if (status >= 300 && status < 400 && target !== null) {
    const shown = `${target.protocol}//${target.host}${target.pathname}`;
    const advice = ` and redirects to ${shown}; Blanket does not follow redirects, so set the node's final address with -u or BLANKET_URL`;
    return ["NODE_UNREACHABLE", advice];
  }
  if (status >= 500) {
    return [
      "NODE_UNREACHABLE",
      `, which is not from a Blanket node (see the proxy's error log); ${askAgain}`,
    ];
  }
  return (
    proxyRefusals[status] ?? [
      "NODE_UNREACHABLE",
      ", so it is not a Blanket node; check the address and its path in -u or BLANKET_URL",
    ]
  );
}

const proxyRefusals: Readonly<Record<number, readonly [ErrorCode, string]>> = {
  401: [
    "TOKEN_REQUIRED",
    " because a proxy wants its own login; put USER:PASSWORD@ before the host in BLANKET_URL, and pass no token, which would replace it",
  ],
  403: ["CALLER_FOREIGN", " because a proxy blocks this request; check the proxy's access rules"],
  407: [
    "TOKEN_REQUIRED",
    " because your proxy wants a login; put USER:PASSWORD@ before the host in HTTP_PROXY or HTTPS_PROXY",
  ],
  413: [
    "BODY_TOO_LARGE",
    " because a proxy limits the size of requests; raise that limit (client_max_body_size in nginx)",
  ],
  429: ["REQUESTS_TOO_MANY", " because a proxy limits the request rate; try again later"],
};

/** Converts a failure to get through a forward proxy. Returns undefined for any other error. */
export function proxyError(url: string, proxy: string, error: Error): BlanketError | undefined {
  const first: unknown = error instanceof AggregateError ? error.errors[0] : error;
  const { syscall, statusCode } = first as {
    readonly syscall?: string;
    readonly statusCode?: number;
  };
  if (statusCode !== undefined) return tunnelRefused(url, proxy, statusCode);
  const reason = systemCode(error);
  const isProxy =
    syscall === "connect" || syscall === "getaddrinfo" || reason === "ERR_PROXY_TUNNEL";
  const isUnknownCa = proxy.startsWith("https:") && isUntrusted(reason);
  if (!isProxy && !isUnknownCa) return undefined;
  const advice = isUnknownCa
    ? "a certificate is not trusted, so pass the proxy's CA in SSL_CERT_FILE, or the node's with --ca"
    : "check HTTP_PROXY and HTTPS_PROXY, or add the node's host to NO_PROXY";
  const { origin } = new URL(proxy);
  return new BlanketError(
    "NODE_UNREACHABLE",
    `cannot reach ${url} through the proxy ${origin} (${reason}); ${advice}.`,
    { url, reason, proxy: origin },
    error,
  );
}

function tunnelRefused(url: string, proxy: string, status: number): BlanketError {
  // tinyproxy answers a wrong password with 401.
  if (status === 401) return foreignStatus(url, 407);
  if (![403, 405, 501].includes(status)) return foreignStatus(url, status);
  const { origin } = new URL(proxy);
  const { port, protocol } = new URL(url);
  const wanted = port || (protocol === "http:" ? "80" : "443");
  return new BlanketError(
    "CALLER_FOREIGN",
    `the proxy ${origin} refused a tunnel to ${url} (${status}); have it allow CONNECT to port ${wanted} (ConnectPort in tinyproxy, SSL_ports in Squid), or add the node's host to NO_PROXY.`,
    { url, status, reason: "TUNNEL_REFUSED", proxy: origin },
  );
}

/** True for a transient error: the node is restarting, or its store or the network is down. */
export function mayPass(error: unknown): boolean {
  if (!(error instanceof BlanketError)) return false;
  if (error.code === "NODE_STOPPING" || error.code === "STORE_UNAVAILABLE") return true;
  const isLasting = ["NOT_BLANKET", "ENOTFOUND", "SSH_REFUSED"].includes(
    String(error.details["reason"]),
  );
  return error.code === "NODE_UNREACHABLE" && !isLasting;
}

export function isUnavailable(error: unknown): boolean {
  return error instanceof BlanketError && errorKinds[error.code] === "unavailable";
}

/** Like `mayPass`, but also true if the node answers and cannot reach another that it needs. */
export function isOutage(error: unknown): boolean {
  return mayPass(error) || isUnavailable(error);
}

/** Returns the delay for a short rate limit. Retrying is safe, because the node did nothing. */
export function shortWaitMs({ code, details }: BlanketError): number | undefined {
  const seconds = details["retryAfterSeconds"];
  const isShort = code === "REQUESTS_TOO_MANY" && typeof seconds === "number" && seconds <= 2;
  return isShort ? seconds * 1_000 : undefined;
}

interface ErrorAnswer {
  readonly error: string;
  readonly code: string;
  readonly details: ErrorDetails;
}

function parseAnswer(text: string): ErrorAnswer | undefined {
  try {
    const value = JSON.parse(text) as Partial<ErrorAnswer> | null;
    const { error, code, details } = value ?? {};
    if (typeof error !== "string" || typeof code !== "string") return undefined;
    return { error, code, details: details ?? {} };
  } catch {
    return undefined;
  }
}

function isKnown(code: string): code is ErrorCode {
  return Object.hasOwn(errorKinds, code);
}

/** Maps a code that only a newer node knows to a known code of the same kind. */
function codeOfStatus(status: number): ErrorCode {
  if (status === 404) return "ROUTE_UNKNOWN";
  if (status === 401) return "TOKEN_REQUIRED";
  if (status === 403) return "SCOPE_EXCEEDED";
  if (status === 409) return "TRANSITION_ILLEGAL";
  if (status === 413) return "BODY_TOO_LARGE";
  if (status === 429) return "REQUESTS_TOO_MANY";
  if (status === 503) return "STORE_UNAVAILABLE";
  if (status === 504) return "WAIT_TIMEOUT";
  return status < 500 ? "FIELD_INVALID" : "INTERNAL";
}

function sentence(url: string, code: string): string {
  if (isUntrusted(code)) return `the certificate of ${url} is not trusted; ${passCa}.`;
  switch (code) {
    case "ECONNREFUSED":
      return `cannot connect to ${url}. Start a node with \`blanket node\`, or choose another with -u or BLANKET_URL.`;
    case "ENOTFOUND":
    case "EAI_AGAIN":
      return `cannot resolve the host name in ${url}; check -u or BLANKET_URL.`;
    case "TIMEOUT":
    case "ETIMEDOUT":
      return `the request to ${url} timed out; ${askAgain}.`;
    case "ECONNRESET":
    case "EPIPE":
      return `the connection to ${url} was lost; ${askAgain}.`;
    case "ERR_TLS_CERT_ALTNAME_INVALID":
      return `the certificate of ${url} does not match the host name; connect with a name that the certificate lists, or replace the certificate.`;
    default:
      return `the request to ${url} failed (${code}); choose another node with -u or BLANKET_URL.`;
  }
}

/** A host with several addresses fails with an AggregateError. */
function systemCode(error: unknown): string {
  if (error instanceof AggregateError && error.errors.length > 0) {
    return systemCode(error.errors[0]);
  }
  return error instanceof Error && "code" in error ? String(error.code) : "error";
}

export function hasCode(error: unknown, ...codes: readonly ErrorCode[]): error is BlanketError {
  return error instanceof BlanketError && codes.includes(error.code);
}
