import type { ErrorCode } from "../../core/errors.ts";
import type { Route } from "../rest/route.ts";

/** Errors that any route can return. */
const everywhere: readonly ErrorCode[] = [
  "TOKEN_REQUIRED",
  "TOKEN_INVALID",
  "SCOPE_EXCEEDED",
  "REQUESTS_TOO_MANY",
  "NODE_SYNCING",
  "ORIGIN_FOREIGN",
  "HOST_FOREIGN",
  "NODE_STOPPING",
  "STORE_UNAVAILABLE",
  "INTERNAL",
];

/** Errors from resolving the id in a path, by path prefix. */
const searches: Readonly<Record<string, readonly ErrorCode[]>> = {
  "/task/:id": ["TASK_UNKNOWN", "ID_AMBIGUOUS", "RECORD_DAMAGED"],
  "/results/:id": ["TASK_UNKNOWN", "ID_AMBIGUOUS", "RECORD_DAMAGED"],
  "/worker/:id": ["WORKER_UNKNOWN", "ID_AMBIGUOUS"],
  "/node/:id": ["NODE_UNKNOWN"],
  "/token/:id": ["TOKEN_UNKNOWN", "ID_AMBIGUOUS"],
};

/** All error codes of a route: those implied by its definition and those that it lists. */
export function errorCodesOf(route: Route): readonly ErrorCode[] {
  const { path, method, body, errors = [] } = route;
  const subject = path.split("/", 3).join("/");
  const codes: readonly ErrorCode[] = [
    "QUERY_INVALID",
    // An ignored body is still read, so it can still be too large or truncated.
    ...(method === "GET" ? [] : (["BODY_MALFORMED", "BODY_TOO_LARGE", "API_READ_ONLY"] as const)),
    ...(body === undefined || "contentMediaType" in body ? [] : (["FIELD_INVALID"] as const)),
    ...(searches[subject] ?? []),
    ...(route.refusesAnybody ? (["CALLER_FOREIGN"] as const) : []),
    ...errors,
    ...(errors.includes("TASK_UNDECIDED") ? (["RECORD_TOO_LARGE"] as const) : []),
    ...(isConditional(route, subject) ? (["TASK_CHANGED"] as const) : []),
    ...everywhere,
  ];
  return [...new Set(codes)];
}

/** `If-Match` applies to every change of a task, and to downloads of single files. */
function isConditional({ method, answers }: Route, subject: string): boolean {
  return method === "GET" ? 206 in answers : subject === "/task/:id" || subject === "/results/:id";
}
