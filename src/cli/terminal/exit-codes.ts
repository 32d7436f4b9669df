import { errorKinds, type ErrorCode, type ErrorKind } from "../../core/errors.ts";

/** @see docs/cli.md */
const exitCodeOfKind: Readonly<Record<ErrorKind, number>> = {
  failed: 1,
  timeout: 1,
  unavailable: 1,
  internal: 1,
  "too-many": 1,
  usage: 2,
  malformed: 2,
  unacceptable: 2,
  "too-large": 2,
  unsatisfiable: 2,
  unreachable: 3,
  unknown: 4,
  gone: 4,
  conflict: 5,
  unauthenticated: 5,
  outdated: 5,
  forbidden: 5,
  misdirected: 5,
};

export function exitCode(code: ErrorCode): number {
  return exitCodeOfKind[errorKinds[code]];
}
