import type { ErrorCode } from "../../core/errors.ts";
import { httpStatus } from "../rest/http-status.ts";
import type { Route } from "../rest/route.ts";
import { ErrorAnswer } from "../routes/shared.ts";
import type { Components } from "./components.ts";
import { errorCodesOf } from "./error-codes.ts";
import { exampleOf } from "./example.ts";
import type { JsonSchema } from "./json-schema.ts";

/** An OpenAPI response object. */
export interface Answer {
  readonly description: string;
  readonly headers?: Readonly<Record<string, AnswerHeader>>;
  /** By media type; absent if there is no body. */
  readonly content?: Readonly<Record<string, Content>>;
}

export interface Content {
  readonly schema: JsonSchema;
  readonly example?: unknown;
}

interface AnswerHeader {
  readonly description: string;
  readonly schema: JsonSchema;
}

/** Default descriptions, for responses whose schema has none. */
const phrases: Readonly<Record<number, string>> = {
  200: "Success.",
  201: "Created.",
  202: "Accepted, but not complete yet.",
  204: "No content.",
  207: "At least one task was rejected; each entry has its own status.",
  400: "The request is invalid.",
  401: "The access token is missing or invalid.",
  403: "The request is not allowed.",
  404: "Not found.",
  409: "The request conflicts with the current state.",
  412: "The task has changed since it was read.",
  413: "The request is too large.",
  416: "The range is outside the file.",
  421: "The `Host` header is not a name of this node.",
  422: "The task type is unknown or invalid.",
  429: "A limit has been reached.",
  500: "An internal error; see the node's log.",
  503: "Temporarily unavailable.",
  504: "The wait timed out.",
};

export function describeAnswers(
  route: Route,
  components: Components,
): Readonly<Record<string, Answer>> {
  const answers = Object.entries(route.answers).map(([status, schema]) => [
    status,
    success(Number(status), schema as JsonSchema, route.answerHeaders ?? {}, components),
  ]);
  const refusals = [...Map.groupBy(errorCodesOf(route), httpStatus)].map(([status, codes]) => [
    status,
    refusal(status, codes, components),
  ]);
  return Object.fromEntries([...answers, ...refusals]) as Readonly<Record<string, Answer>>;
}

function success(
  status: number,
  schema: JsonSchema,
  headers: Readonly<Record<string, string>>,
  components: Components,
): Answer {
  const said = Object.entries(headers).map(([name, description]) => [
    name,
    { description, schema: { type: "string" } },
  ]);
  return {
    description: schema.description ?? phrases[status] ?? "",
    ...(said.length === 0 ? {} : { headers: Object.fromEntries(said) }),
    ...(status === 204 ? {} : { content: contentOf(schema, components) }),
  };
}

/** A union of JSON and non-JSON bodies gets one entry per media type; see `Route.answers`. */
function contentOf(schema: JsonSchema, components: Components): Readonly<Record<string, Content>> {
  const isMixed = schema.anyOf?.some(({ contentMediaType }) => contentMediaType !== undefined);
  const parts = isMixed === true ? (schema.anyOf ?? []) : [schema];
  const entries = parts.map((part): [string, Content] => [
    part.contentMediaType ?? "application/json",
    { schema: components.refer(part), example: exampleOf(part) },
  ]);
  // openapi-python-client reads the first media type that it knows, and knows only this binary one.
  const binary = entries.find(([, content]) => content.schema.format === "binary")?.[1];
  return {
    ...(binary === undefined ? {} : { "application/octet-stream": binary }),
    ...Object.fromEntries(entries),
  };
}

function refusal(status: number, codes: readonly ErrorCode[], components: Components): Answer {
  const schema = components.refer(ErrorAnswer as JsonSchema);
  const retryAfter = {
    description: "Seconds to wait before retrying.",
    schema: { type: "integer" },
  };
  return {
    description: `${phrases[status] ?? ""} ${codes.map((code) => `\`${code}\``).join(", ")}`,
    ...(status === 429 || status === 503 ? { headers: { "Retry-After": retryAfter } } : {}),
    content: {
      "application/json": {
        schema: { ...schema, properties: { code: { enum: codes } } },
        example: { error: "what is wrong, and what to do next.", code: codes[0], details: {} },
      },
    },
  };
}
