import { errorKinds, type ErrorCode, type ErrorKind } from "../../core/errors.ts";

/**
 * `usage`, `failed` and `unreachable` are CLI errors. If one reaches REST, this node or a peer is
 * at fault, never the caller.
 *
 * @see docs/errors.md
 */
const statusOfKind: Readonly<Record<ErrorKind, number>> = {
  malformed: 400,
  unacceptable: 422,
  unknown: 404,
  conflict: 409,
  gone: 410,
  unauthenticated: 401,
  outdated: 412,
  forbidden: 403,
  misdirected: 421,
  "too-large": 413,
  unsatisfiable: 416,
  "too-many": 429,
  unavailable: 503,
  timeout: 504,
  internal: 500,
  usage: 500,
  failed: 500,
  unreachable: 502,
};

export function httpStatus(code: ErrorCode): number {
  return statusOfKind[errorKinds[code]];
}
