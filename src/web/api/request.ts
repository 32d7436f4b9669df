import {
  type Answer,
  type Call,
  type Endpoint,
  endpoint,
  type RouteKey,
} from "../../client/api/endpoint.ts";
import { BlanketError, type ErrorCode, type ErrorDetails } from "../../core/errors.ts";
import { askForToken, token } from "./token.ts";
import { apiUrl } from "./urls.ts";

export interface RequestOptions {
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal | undefined;
  readonly withoutToken?: true;
  /** The request is completed even if the tab is closed. */
  readonly outlivesPage?: true;
}

/**
 * Returns a successful response. `body` is sent as JSON, unless it is a blob.
 * @throws the node's error, or NODE_UNREACHABLE
 */
export async function open(
  { method, path }: Endpoint,
  options: RequestOptions = {},
  body?: unknown,
): Promise<Response> {
  const { signal = null } = options;
  const isJson = body !== undefined && !(body instanceof Blob);
  const sent = options.withoutToken ? undefined : token.peek();
  const headers = {
    ...(sent !== undefined && { authorization: `Bearer ${sent}` }),
    ...(isJson && { "content-type": "application/json" }),
    ...options.headers,
  };
  const content = isJson ? JSON.stringify(body) : (body ?? null);
  const response = await fetch(apiUrl(path), {
    method,
    headers,
    body: content,
    signal,
    cache: "no-store",
    keepalive: options.outlivesPage === true,
  }).catch((error: unknown) => {
    throw signal?.aborted ? error : unreachable("The node does not respond.");
  });
  if (response.ok) return response;
  if (response.status === 401 && sent === token.peek()) askForToken();
  throw await errorOf(response);
}

/**
 * Calls a route that returns JSON: `api("PUT /pool/:name/limit", { name }, { limit })`.
 * @throws the errors of `open`
 */
export async function api<K extends RouteKey>(
  key: K,
  ...call: Call<K, RequestOptions, Blob>
): Promise<Answer<K>> {
  const [params, body, options] = call;
  return (await open(endpoint(key, params), options, body)).json();
}

async function errorOf(response: Response): Promise<BlanketError> {
  const body = (await response.json().catch(() => undefined)) as
    | { readonly code?: ErrorCode; readonly error?: string; readonly details?: ErrorDetails }
    | undefined;
  if (body?.code !== undefined) return new BlanketError(body.code, body.error ?? "", body.details);
  return unreachable(`A proxy in front of the node returned ${response.status}.`);
}

function unreachable(message: string): BlanketError {
  return new BlanketError("NODE_UNREACHABLE", message);
}

/** The message of any error, starting with a capital letter unless it starts with a name or id. */
export function messageOf(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  return message.replace(
    /^(the|an?|no|this|only|too|cannot|unknown) /,
    (word) => word.charAt(0).toUpperCase() + word.slice(1),
  );
}
