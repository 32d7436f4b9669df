import type { Static, TSchema } from "typebox";

import type { Scope } from "../../core/access/scope.ts";
import type { ErrorCode } from "../../core/errors.ts";

/**
 * A REST route. Validation, the handler and client types, and the OpenAPI document are all derived
 * from these definitions. Paths use the router's syntax (`:id`, a trailing `*`).
 *
 * A schema with a `title` becomes a named OpenAPI component. The first of its `examples` appears in
 * the document, and a test sends it to a node to check that it works.
 */
export interface Route {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  readonly path: string;
  /** One line for the API reference. */
  readonly summary: string;
  /** The required token scope. Defaults to `admin`, so that an omission never opens a route. */
  readonly scope?: Scope;
  /** Needs no access token, because it reveals nothing about the cluster or has its own secret. */
  readonly isOpen?: true;
  /**
   * Its handler checks the sender against a hook's secret. So any Host is accepted, `Authorization`
   * is not read as an access token, and the body arrives as bytes whatever its type.
   */
  readonly isHook?: true;
  /** A GET that opens a WebSocket. It is admitted and audited as a change. */
  readonly isWebSocket?: true;
  /** A POST that changes nothing. It has a body only because its list is too long for a URL. */
  readonly isReading?: true;
  /** A page for browsers: other sites may link to it, and the API reference omits it. */
  readonly isPage?: true;
  /** Callers on the node's machine need no token, whatever `local_access` is. */
  readonly isHealthCheck?: true;
  /** With `accounts`, a listed local user who presents no token may call it, whatever its scope. */
  readonly isForLogins?: true;
  /** A running task may call it on itself, using `BLANKET_TASK_TOKEN`. */
  readonly isForTasks?: true;
  /**
   * A token that is restricted to some task types may call it. A task in the path is checked for
   * the handler, which must reach all other tasks, types and uploads through `controlFor`.
   */
  readonly isForRestricted?: true;
  /**
   * With `accounts`, the task in the path may be another person's. The handler must read it through
   * `controlFor`, which leaves out what is private.
   */
  readonly isForOthers?: true;
  /**
   * A caller who may not change the task in the path is admitted with `request.refusal`. The
   * handler must keep them to what the task shares.
   */
  readonly isForGuests?: true;
  /**
   * `--insecure` does not open it to other machines, because it exposes secrets or grants access,
   * and that effect would outlast the flag.
   */
  readonly refusesAnybody?: true;
  /** An object with one string for each `:name` in the path. */
  readonly params?: TSchema;
  /** An object; unknown parameters are rejected. Absent if the route takes none. */
  readonly query?: TSchema;
  /** The route-specific request headers. */
  readonly headers?: TSchema;
  /**
   * The schema of a JSON body, or a `Type.String` with a media type for a raw body. Absent if the
   * body is ignored.
   */
  readonly body?: TSchema;
  /** The handler reads and validates the JSON body, because it accepts or reports more. */
  readonly hasOwnParser?: true;
  /** Without it, an empty body counts as `{}`. `query` takes the fields from the query instead. */
  readonly onEmptyBody?: "query" | "refuse";
  /** The body may also be multipart: the JSON in the part `data`, and files in other parts. */
  readonly takesFiles?: true;
  /**
   * Response schemas by status. A non-JSON response is a `Type.String` with a media type; a union
   * covers a response that can be either.
   */
  readonly answers: Readonly<Record<number, TSchema>>;
  /** Descriptions of the headers of successful responses, by name. */
  readonly answerHeaders?: Readonly<Record<string, string>>;
  /** Error codes in addition to those implied by the path and schemas. */
  readonly errors?: readonly ErrorCode[];
}

/** The type of one part of a route's requests, or unknown if the route has no such part. */
export type PartOf<R, Part extends "params" | "query" | "body"> =
  R extends Readonly<Record<Part, infer Schema extends TSchema>> ? Static<Schema> : unknown;

/** The type of a route's responses, or of the one with this status. */
export type AnswerOf<
  R extends Route,
  Status extends keyof R["answers"] = keyof R["answers"],
> = R["answers"][Status] extends infer Schema extends TSchema ? Static<Schema> : never;

/** A value that is sent as JSON: it may be readonly, and its optional fields may be undefined. */
export type Sent<T> = T extends object
  ? { readonly [Name in keyof T]: Sent<T[Name]> | (undefined extends T[Name] ? undefined : never) }
  : T;
