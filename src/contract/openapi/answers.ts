import type { ErrorCode } from "../../core/errors.ts";
import { httpStatus } from "../rest/http-status.ts";
import type { Route } from "../routes/route.ts";
import { ErrorAnswer } from "../routes/shared.ts";
import type { Components } from "./components.ts";
import { errorCodesOf } from "./error-codes.ts";
import { exampleOf } from "./example.ts";
import type { JsonSchema } from "./json-schema.ts";

/** An answer of one status. */
export interface Answer {
  readonly description: string;
  readonly headers?: Readonly<Record<string, AnswerHeader>>;
  /** By media type; absent where there is no body. */
  readonly content?: Readonly<Record<string, Content>>;
}

/** A body of one media type. */
export interface Content {
  readonly schema: JsonSchema;
  readonly example?: unknown;
}

interface AnswerHeader {
  readonly description: string;
  readonly schema: JsonSchema;
}

/** What each status means, where its schema does not say it. */
const phrases: Readonly<Record<number, string>> = {
  200: "Done.",
  201: "Made.",
  202: "Taken in, but not decided yet.",
  204: "Nothing to say.",
  400: "Malformed.",
  401: "A token is missing or no good.",
  403: "Not allowed.",
  404: "There is no such thing.",
  409: "Not possible in its state.",
  412: "Changed meanwhile.",
  413: "Too large.",
  416: "Outside the file.",
  421: "The `Host` is none of this node's names.",
  422: "Well-formed, and yet impossible.",
  429: "A limit is reached.",
  500: "A fault of Blanket, which the node's log describes.",
  503: "Not possible right now.",
  504: "The time to wait has passed.",
};

/** Every answer of a route, by status. */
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

/** A union of JSON and text has a media type for each: see `Route.answers`. */
function contentOf(schema: JsonSchema, components: Components): Readonly<Record<string, Content>> {
  const isMixed = schema.anyOf?.some(({ contentMediaType }) => contentMediaType !== undefined);
  const parts = isMixed === true ? (schema.anyOf ?? []) : [schema];
  return Object.fromEntries(
    parts.map((part) => [
      part.contentMediaType ?? "application/json",
      { schema: components.refer(part), example: exampleOf(part) },
    ]),
  );
}

function refusal(status: number, codes: readonly ErrorCode[], components: Components): Answer {
  const schema = components.refer(ErrorAnswer as JsonSchema);
  const retryAfter = { description: "Seconds.", schema: { type: "integer" } };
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
