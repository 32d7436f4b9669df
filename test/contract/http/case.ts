import type { ErrorCode } from "../../../src/core/errors.ts";

/**
 * What is asked, and what comes: a status, or the code of a refusal. In paths and in a body's
 * `task`, SUCCESS, RUNNING and what else live-rest.ts offers stand for the id of a new task in that
 * state.
 * A body is sent as JSON, but text and bytes as they are.
 */
export type Case = readonly [
  path: string,
  expected: number | ErrorCode,
  body?: unknown,
  headers?: Readonly<Record<string, string>>,
];

/** Of each operation: asked well, asked wrongly, and at the edge of what it takes. */
export interface OperationCases {
  /** A refusal only if the operation needs a second live node or a one-time code. */
  readonly right: Case;
  readonly wrong: Case;
  readonly boundary: Case;
  /** Where what it takes or answers has another form too. */
  readonly other?: Case;
  /** Parameters that are valid only apart. */
  readonly combined?: Case;
}

/** Where there is nothing to say but the path. */
export function justAsked(path: string): Readonly<Record<string, OperationCases>> {
  return {
    [`GET ${path}`]: {
      right: [path, 200],
      wrong: [`${path}?verbose=1`, "QUERY_INVALID"],
      boundary: [path.endsWith("/") ? path.slice(0, -1) : `${path}/`, 200],
    },
  };
}
