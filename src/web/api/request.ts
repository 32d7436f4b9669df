import { BlanketError, type ErrorCode, type ErrorDetails } from "../../core/errors.ts";
import { askForToken, token } from "./token.ts";
import { apiUrl } from "./urls.ts";

export interface RequestOptions {
  readonly method?: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** Sent as JSON, unless it is a form or a blob. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
}

/** Returns a successful response. @throws the node's error, or NODE_UNREACHABLE */
export async function open(path: string, options: RequestOptions = {}): Promise<Response> {
  const { method = "GET", body, signal = null } = options;
  const isJson = body !== undefined && !(body instanceof FormData || body instanceof Blob);
  const sent = token.peek();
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
  }).catch((error: unknown) => {
    throw signal?.aborted ? error : unreachable("The node does not respond.");
  });
  if (response.ok) return response;
  if (response.status === 401 && sent === token.peek()) askForToken();
  throw await errorOf(response);
}

/** Calls a REST route that returns JSON. @throws the errors of `open` */
export async function request<T>(path: string, options?: RequestOptions): Promise<T> {
  return (await (await open(path, options)).json()) as T;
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
