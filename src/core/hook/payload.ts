import { decodeText } from "../decode-text.ts";
import { BlanketError, orUndefined } from "../errors.ts";
import type { Environment } from "../task-type/environment.ts";
import type { Hook } from "../task-type/hook-table.ts";
import { maskValue } from "../task-type/mask.ts";
import type { HookRequest } from "./hook.ts";

export type PayloadReading =
  | { readonly kind: "ignored"; readonly reason: string }
  /** `unset` has the variables for which the payload has no value. */
  | { readonly kind: "task"; readonly environment: Environment; readonly unset: readonly string[] };

/** Decides what a verified delivery asks for. @throws BODY_MALFORMED, ENVIRONMENT_INVALID */
export function readPayload(hook: Hook, { headers, body }: HookRequest): PayloadReading {
  const document = parsePayload(body);
  if (hook.verify === "github" && isPing(headers, document)) {
    return { kind: "ignored", reason: "GitHub's ping starts no task" };
  }
  const conditions = Object.entries(hook.match);
  const exclusions = Object.entries(hook.matchNot ?? {});
  const variables = Object.entries(hook.variables);
  if (document === undefined && conditions.length + exclusions.length + variables.length > 0) {
    const message = `the hook ${hook.name} reads values from the body, which is not JSON; send JSON, or a form whose only field is payload.`;
    throw new BlanketError("BODY_MALFORMED", message);
  }
  for (const [pointer, accepted] of conditions) {
    const value = valueAt(document, pointer);
    if (accepted.some((each) => each === value)) continue;
    const wanted = accepted.map((each) => describe(pointer, each)).join(" or ");
    return { kind: "ignored", reason: `${pointer} is ${describe(pointer, value)}, not ${wanted}` };
  }
  for (const [pointer, excluded] of exclusions) {
    const value = valueAt(document, pointer);
    if (!excluded.some((each) => each === value)) continue;
    const reason = `${pointer} is ${describe(pointer, value)}, which match excludes`;
    return { kind: "ignored", reason };
  }
  const entries: [string, string][] = [];
  const unset: string[] = [];
  for (const [name, pointer] of variables) {
    const value = valueAt(document, pointer);
    if (value === undefined) unset.push(name);
    else entries.push([name, variableText(name, pointer, value)]);
  }
  return { kind: "task", environment: Object.fromEntries(entries), unset };
}

/** The header is not signed, so a replayed ping is recognized by its body. */
function isPing(headers: HookRequest["headers"], document: unknown): boolean {
  if (headers["x-github-event"] === "ping") return true;
  return ["/zen", "/hook_id"].every((pointer) => valueAt(document, pointer) !== undefined);
}

function variableText(name: string, pointer: string, value: unknown): string {
  const isText = typeof value === "string";
  if (isText && !value.includes("\0") && value.isWellFormed()) return value;
  const what = isText ? "text with a NUL or half a character" : describe(pointer, value);
  const message = `${pointer} is ${what}, which the variable ${name} cannot hold; read it from the file payload instead.`;
  throw new BlanketError("ENVIRONMENT_INVALID", message, { variable: name });
}

const quotedCharactersMax = 60;

function describe(pointer: string, value: unknown): string {
  if (value === undefined) return "missing";
  if (typeof value !== "string") return Array.isArray(value) ? "a list" : "an object";
  const shown = maskValue(pointer, value);
  const isLong = shown.length > quotedCharactersMax;
  return JSON.stringify(isLong ? `${shown.slice(0, quotedCharactersMax)}…` : shown);
}

const formStart = "payload=";

/**
 * The value of a form whose only field is `payload`. The content type is no guide: it is not
 * signed, and `curl -d` labels JSON as a form.
 */
export function formPayload(body: Uint8Array): string | undefined {
  if (String.fromCodePoint(...body.subarray(0, formStart.length)) !== formStart) return undefined;
  const { text, problem } = decodeText(body);
  if (problem !== undefined || text.includes("&")) return undefined;
  return orUndefined(() => decodeURIComponent(text.slice(formStart.length).replaceAll("+", " ")));
}

const payloadPart = /^content-disposition: *form-data;(?:.*;)? *name=("?)payload\1 *(?:;|$)/im;

/** The same for a multipart form (RFC 7578), whose first line has its boundary. */
function multipartPayload(text: string): string | undefined {
  const [delimiter] = /^--[^\r\n]{1,70}(?=\r\n)/.exec(text) ?? [];
  if (delimiter === undefined) return undefined;
  const [part = "", rest = ""] = text.split(`\r\n${delimiter}`, 2);
  const headEnd = part.indexOf("\r\n\r\n");
  const isOnlyPart = headEnd !== -1 && rest.startsWith("--");
  if (!isOnlyPart || !payloadPart.test(part.slice(0, headEnd))) return undefined;
  // An attached file may start with a byte order mark.
  return part.slice(headEnd).trimStart();
}

/** Undefined if the body is not JSON. */
function parsePayload(body: Uint8Array): unknown {
  const { text, problem } = decodeText(body);
  if (problem !== undefined) return undefined;
  const json = formPayload(body) ?? multipartPayload(text) ?? text;
  return orUndefined(() => JSON.parse(json, asWritten));
}

/** Keeps numbers and booleans as text, because a double would round an id above 2^53. */
function asWritten(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  return typeof value === "number" || typeof value === "boolean" ? context?.source : value;
}

/** RFC 6901, without the empty pointer for the whole document. */
export function isPointer(text: string): boolean {
  return text.startsWith("/") && !/~(?![01])/.test(text);
}

/** Undefined if the value is absent or null. */
function valueAt(document: unknown, pointer: string): unknown {
  let value = document;
  for (const token of pointer.split("/").slice(1)) {
    const key = token.replaceAll("~1", "/").replaceAll("~0", "~");
    if (typeof value !== "object" || value === null) return undefined;
    // The `length` of a list is not enumerable.
    const property = Object.getOwnPropertyDescriptor(value, key);
    value = property?.enumerable ? property.value : undefined;
  }
  return value ?? undefined;
}
