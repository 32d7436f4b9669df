import type { Scope } from "../../core/access/scope.ts";
import type { Route } from "../rest/route.ts";
import { describeAnswers, type Answer, type Content } from "./answers.ts";
import type { Components } from "./components.ts";
import { exampleOf } from "./example.ts";
import type { JsonSchema } from "./json-schema.ts";

/** The name of the document's only security scheme. */
export const accessToken = "accessToken";

export interface Operation {
  readonly operationId: string;
  readonly tags: readonly string[];
  readonly summary: string;
  /** A token that is restricted to some task types may call it. */
  readonly "x-restricted-tokens"?: true;
  readonly parameters: readonly Parameter[];
  readonly requestBody?: {
    readonly required: boolean;
    readonly content: Readonly<Record<string, Content>>;
  };
  readonly responses: Readonly<Record<string, Answer>>;
  /**
   * The required token scope, with `{}` as the alternative for local callers, who need no token.
   * Empty for public routes.
   */
  readonly security: readonly { readonly [accessToken]?: readonly Scope[] }[];
}

export interface Parameter {
  readonly name: string;
  readonly in: "path" | "query" | "header";
  readonly description: string;
  readonly required: boolean;
  readonly schema: JsonSchema;
  readonly example: unknown;
}

export function describeOperation(route: Route, components: Components): Operation {
  return {
    operationId: operationId(route),
    tags: [groups[route.path.split("/", 2)[1] ?? ""] ?? "Operations"],
    summary: route.summary,
    ...(route.isForRestricted && { "x-restricted-tokens": true }),
    parameters: [
      ...parametersOf("path", route.params, components),
      ...parametersOf("query", route.query, components),
      ...parametersOf("header", route.headers, components),
    ],
    ...describeBody(route, components),
    responses: describeAnswers(route, components),
    security: route.isOpen === true ? [] : [{ [accessToken]: [route.scope ?? "admin"] }, {}],
  };
}

/** Section headings of the API reference, by the first path segment. */
const groups: Readonly<Record<string, string>> = {
  events: "Events",
  task: "Tasks",
  results: "Tasks",
  task_type: "Task types",
  hook: "Task types",
  worker: "Workers",
  node: "Nodes",
  cluster: "Nodes",
  token: "Access tokens",
};

/** The method name in generated clients: `PUT /task/:id/cancel` becomes `putTaskIdCancel`. */
function operationId({ method, path }: Route): string {
  const words = path.replace("*", "path").match(/[A-Za-z]+/g) ?? [];
  const capitalised = words.map((word) => word.charAt(0).toUpperCase() + word.slice(1));
  return method.toLowerCase() + capitalised.join("");
}

function parametersOf(
  place: Parameter["in"],
  schema: Route["params"],
  components: Components,
): readonly Parameter[] {
  const { properties = {}, required = [] } = (schema ?? {}) as JsonSchema;
  return Object.entries(properties).map(([name, inner]) => ({
    name: name === "*" ? "path" : name,
    in: place,
    description: inner.description ?? "",
    required: place === "path" || required.includes(name),
    schema: components.refer(inner),
    example: exampleOf(inner),
  }));
}

const bytesType = "application/octet-stream";

/**
 * Bytes in the notations of OpenAPI 3.0 and 3.1. openapi-python-client needs the first to generate
 * a file, and openapi-typescript needs the second to accept a Blob.
 */
const rawBytes: JsonSchema = {
  contentMediaType: bytesType,
  anyOf: [{ type: "string", format: "binary" }, { contentMediaType: bytesType }],
};

function describeBody(
  { body, takesFiles, query }: Route,
  components: Components,
): Pick<Operation, "requestBody"> {
  if (body === undefined) return {};
  const { anyOf, description, contentMediaType = "application/json" }: JsonSchema = body;
  // A multipart body holds a single item, even if the JSON body may be an array.
  const one: JsonSchema = anyOf?.[0] ?? body;
  // The body is optional if the query can supply all of its required fields.
  const { properties: asked = {} }: JsonSchema = query ?? {};
  const required = (one.required ?? []).some((name) => !(name in asked));
  const example = exampleOf(body, true);
  const form: JsonSchema = {
    type: "object",
    required: ["data"],
    properties: { data: components.refer(one) },
    // Restricts nothing. Without it, openapi-typescript demands that `data` is a file too.
    patternProperties: { "^data$": {} },
    additionalProperties: {
      type: "string",
      format: "binary",
      contentMediaType: bytesType,
      description: "A file. The part's name is its path in the task's directory.",
    },
  };
  return {
    requestBody: {
      required,
      content: {
        [contentMediaType]: {
          schema:
            contentMediaType === bytesType
              ? { ...rawBytes, description: description ?? "" }
              : components.refer(takesFiles === true ? wrapArrays(body) : body),
          example,
        },
        ...(takesFiles === true
          ? { "multipart/form-data": { schema: form, example: { data: example } } }
          : {}),
      },
    },
  };
}

/**
 * openapi-python-client picks between a JSON and a multipart body with `isinstance`, which throws
 * if the JSON may be a list. `allOf` accepts the same values, but generates a class.
 */
function wrapArrays(body: JsonSchema): JsonSchema {
  if (body.anyOf === undefined) return body;
  return {
    ...body,
    anyOf: body.anyOf.map((one) => (one.type === "array" ? { allOf: [one] } : one)),
  };
}
