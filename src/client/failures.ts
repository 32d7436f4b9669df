import { BlanketError, errorKinds, type ErrorCode, type ErrorDetails } from "../core/errors.ts";

const askAgain = "try again, or choose another node with -u or BLANKET_URL";
const lookFirst = "the node may have accepted the task, so check `blanket ps` before you try again";

/** `cause` is the socket error. `advice` is shown if the node may have received the request. */
export function unreachable(url: string, cause: unknown, advice = askAgain): BlanketError {
  const code = systemCode(cause);
  const details = { url, reason: code };
  return new BlanketError("NODE_UNREACHABLE", sentence(url, code, advice), details, cause);
}

/** For a request that creates a task: warns that a retry could create a duplicate. */
export function perhapsTaken(url: string, error: unknown): unknown {
  const isUnheard =
    error instanceof BlanketError &&
    error.code === "NODE_UNREACHABLE" &&
    error.details["reason"] !== "NOT_BLANKET";
  return isUnheard ? unreachable(url, error.cause, lookFirst) : error;
}

export function notBlanket(url: string, cause?: unknown): BlanketError {
  return new BlanketError(
    "NODE_UNREACHABLE",
    `the server at ${url} is not a Blanket node; set the node's address with -u or BLANKET_URL.`,
    { url, reason: "NOT_BLANKET" },
    cause,
  );
}

/** Converts an HTTP error response. */
export function answeredError(url: string, status: number, text: string): BlanketError {
  const answer = parseAnswer(text);
  if (answer === undefined) {
    return notBlanket(url, new Error(`status ${status}: ${text.slice(0, 200)}`));
  }
  const { error, code, details } = answer;
  return new BlanketError(isKnown(code) ? code : codeOfStatus(status), error, details);
}

/** True for a transient error: the node is restarting, or its store or the network is down. */
export function mayPass(error: unknown): boolean {
  if (!(error instanceof BlanketError)) return false;
  if (error.code === "NODE_STOPPING" || error.code === "STORE_UNAVAILABLE") return true;
  const reason = error.details["reason"];
  return error.code === "NODE_UNREACHABLE" && reason !== "NOT_BLANKET" && reason !== "ENOTFOUND";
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

function sentence(url: string, code: string, advice: string): string {
  switch (code) {
    case "ECONNREFUSED":
      return `cannot connect to ${url}. Start a node with \`blanket node\`, or choose another with -u or BLANKET_URL.`;
    case "ENOTFOUND":
    case "EAI_AGAIN":
      return `cannot resolve the host name in ${url}; check -u or BLANKET_URL.`;
    case "TIMEOUT":
    case "ETIMEDOUT":
      return `the request to ${url} timed out; ${advice}.`;
    case "ECONNRESET":
    case "EPIPE":
      return `the connection to ${url} was lost; ${advice}.`;
    case "DEPTH_ZERO_SELF_SIGNED_CERT":
    case "SELF_SIGNED_CERT_IN_CHAIN":
    case "UNABLE_TO_GET_ISSUER_CERT_LOCALLY":
    case "UNABLE_TO_VERIFY_LEAF_SIGNATURE":
      return `the certificate of ${url} is not trusted; pass its CA certificate with --ca FILE or BLANKET_CA.`;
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
