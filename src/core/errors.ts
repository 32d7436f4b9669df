/** The category of an error code. It determines the HTTP status and the CLI's exit code. */
export type ErrorKind =
  | "malformed"
  | "unacceptable"
  | "unknown"
  | "conflict"
  | "gone"
  | "unauthenticated"
  | "outdated"
  | "forbidden"
  | "misdirected"
  | "too-large"
  | "unsatisfiable"
  | "too-many"
  | "unavailable"
  | "timeout"
  | "usage"
  | "failed"
  | "unreachable"
  | "internal";

/** Every error code and its kind. Never reuse a retired code, such as BIND_INSECURE. */
export const errorKinds = {
  BODY_MALFORMED: "malformed",
  FIELD_INVALID: "malformed",
  QUERY_INVALID: "malformed",
  UPLOAD_INVALID: "malformed",
  ENVIRONMENT_INVALID: "malformed",
  VARIABLE_MISSING: "malformed",
  ID_AMBIGUOUS: "malformed",
  TYPE_UNKNOWN: "unacceptable",
  TYPE_INVALID: "unacceptable",
  TYPE_CLASH: "unacceptable",
  SECRET_MISSING: "unacceptable",
  TASK_UNKNOWN: "unknown",
  TYPE_NOT_FOUND: "unknown",
  WORKER_UNKNOWN: "unknown",
  NODE_UNKNOWN: "unknown",
  FILE_UNKNOWN: "unknown",
  TOKEN_UNKNOWN: "unknown",
  SECRET_UNKNOWN: "unknown",
  SCHEDULE_UNKNOWN: "unknown",
  CHANNEL_UNKNOWN: "unknown",
  POOL_UNKNOWN: "unknown",
  HOOK_UNKNOWN: "unknown",
  DATA_UNKNOWN: "unknown",
  ROUTE_UNKNOWN: "unknown",
  TRANSITION_ILLEGAL: "conflict",
  KEY_REUSED: "conflict",
  CLUSTER_FOREIGN: "conflict",
  TASK_GONE: "conflict",
  TOKEN_EXISTS: "conflict",
  SCHEDULE_EXISTS: "conflict",
  FEATURE_UNSUPPORTED: "conflict",
  STREAM_REFUSED: "conflict",
  DATA_IN_USE: "conflict",
  FILES_GONE: "gone",
  LINK_INVALID: "gone",
  TOKEN_REQUIRED: "unauthenticated",
  TOKEN_INVALID: "unauthenticated",
  SIGNATURE_INVALID: "unauthenticated",
  TASK_CHANGED: "outdated",
  ORIGIN_FOREIGN: "forbidden",
  CALLER_FOREIGN: "forbidden",
  SCOPE_EXCEEDED: "forbidden",
  API_READ_ONLY: "forbidden",
  HOST_FOREIGN: "misdirected",
  SPEC_TOO_LARGE: "too-large",
  RECORD_TOO_LARGE: "too-large",
  BODY_TOO_LARGE: "too-large",
  UPLOAD_TOO_LARGE: "too-large",
  RANGE_OUTSIDE: "unsatisfiable",
  QUEUE_FULL: "too-many",
  STREAMS_TOO_MANY: "too-many",
  REQUESTS_TOO_MANY: "too-many",
  STORE_UNAVAILABLE: "unavailable",
  KEEPER_UNAVAILABLE: "unavailable",
  PEER_UNREACHABLE: "unavailable",
  NODE_STOPPING: "unavailable",
  NODE_AWAY: "unavailable",
  NODE_SYNCING: "unavailable",
  TASK_UNDECIDED: "unavailable",
  DELIVERY_FAILED: "unavailable",
  HOOK_UNAVAILABLE: "unavailable",
  DATA_DAMAGED: "unavailable",
  WAIT_TIMEOUT: "timeout",
  RECORD_DAMAGED: "internal",
  INTERNAL: "internal",
  STORE_LOCKED: "usage",
  STORE_FOREIGN: "usage",
  STORE_NEWER: "usage",
  STORE_UNREADABLE: "usage",
  PORT_TAKEN: "usage",
  CONFIG_INVALID: "usage",
  COMMAND_INVALID: "usage",
  NAME_TAKEN: "usage",
  CLUSTER_FULL: "conflict",
  NODE_REMOVED: "conflict",
  ACCOUNTS_REQUIRED: "conflict",
  NOT_ISOLATED: "conflict",
  IDENTITY_OVER: "failed",
  TASK_FAILED: "failed",
  DOWNLOAD_FAILED: "failed",
  LOG_INCOMPLETE: "failed",
  RESULT_UNTRUSTED: "failed",
  INSTALL_FAILED: "failed",
  NODE_UNREACHABLE: "unreachable",
} as const satisfies Record<string, ErrorKind>;

export type ErrorCode = keyof typeof errorKinds;

/** Machine-readable details of an error. JSON values only. */
export type ErrorDetails = Readonly<Record<string, unknown>>;

/**
 * Blanket's only error class. `message` is one sentence that says what is wrong and what to do
 * next. Programs must match on `code`, never on the message.
 */
export class BlanketError extends Error {
  readonly code: ErrorCode;
  readonly details: ErrorDetails;

  constructor(code: ErrorCode, message: string, details: ErrorDetails = {}, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = "BlanketError";
    this.code = code;
    this.details = details;
  }
}

/** Throws INTERNAL unless `condition` holds. Use it for invariants, not to validate input. */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new BlanketError("INTERNAL", `This should never happen: ${message}.`);
}

/** The errno name, such as `ENOENT`, or `otherwise` if this is not a system error. */
export function errnoOf(error: unknown, otherwise = "unknown"): string {
  const code = error instanceof Error && "code" in error ? error.code : undefined;
  return typeof code === "string" ? code : otherwise;
}

/** For `catch`: gives undefined for these codes or errno names, and throws any other error. */
export function undefinedIf(
  ...codes: readonly (ErrorCode | "ENOENT" | "ENOTDIR" | "EPERM")[]
): (error: unknown) => undefined {
  return (error) => {
    if (!codes.some((code) => code === errnoOf(error))) throw error;
  };
}

/**
 * For a read whose failure, for any reason, only means that there is no answer, and for a write
 * that nothing depends on, such as that of a cache.
 */
export function orUndefined<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
