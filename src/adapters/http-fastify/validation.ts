import { TypeBoxValidatorCompiler } from "@fastify/type-provider-typebox";
import type { FastifyInstance } from "fastify";
import type { TSchema } from "typebox";
import type { TLocalizedValidationError } from "typebox/error";

import { queryValues } from "../../contract/rest/query-values.ts";
import { describeValidationError } from "../../contract/rest/validation-error.ts";
import { lazyValidator } from "../../contract/schema/compiled-once.ts";
import { BlanketError } from "../../core/errors.ts";

/**
 * Keeps Fastify from loading Ajv and fast-json-stringify, which scripts/bundle.ts leaves out.
 * TypeBox validates requests, and no route gives Fastify a response schema.
 */
export const withoutDefaultCompilers = {
  compilersFactory: { buildValidator: noCompiler, buildSerializer: noCompiler },
};

function noCompiler(): never {
  throw new BlanketError("INTERNAL", "a route needs one of Fastify's default schema compilers");
}

/**
 * Validates queries against their TypeBox schemas, after `queryValues` has converted numbers and
 * booleans. The compiler's own conversion turns 1.5 into 1 and "" into 0, so the query is passed as
 * a body, which it does not convert. An empty query, the common case, skips validation.
 */
export function validateQueries(app: FastifyInstance): void {
  app.setValidatorCompiler<TSchema>((route) => {
    let validate: ReturnType<typeof TypeBoxValidatorCompiler> | undefined;
    const mayBeEmpty = !("required" in route.schema);
    return (query: Readonly<Record<string, unknown>>) => {
      if (mayBeEmpty && Object.keys(query).length === 0) return { value: query };
      const values = queryValues(route.schema, query);
      validate ??= TypeBoxValidatorCompiler({ ...route, httpPart: "body" });
      const result = validate(values) as {
        readonly value?: unknown;
        readonly error?: readonly TLocalizedValidationError[];
      };
      if (result.error === undefined) return { value: result.value };
      const what = "query parameter";
      const { sentence, field } = describeValidationError(route.schema, result.error, query, what);
      return { error: new BlanketError("QUERY_INVALID", sentence, { field }) };
    };
  });
}

/** Returns a validator for decoded bodies. It throws FIELD_INVALID or BODY_MALFORMED. */
export function createBodyCheck<const S extends TSchema>(schema: S) {
  const shape = lazyValidator(schema);
  return (body: unknown) => {
    if (shape().Check(body)) return body;
    const { sentence, field } = describeValidationError(
      schema,
      shape().Errors(body),
      body,
      "field",
    );
    if (field === undefined) throw new BlanketError("BODY_MALFORMED", sentence);
    throw new BlanketError("FIELD_INVALID", sentence, { field });
  };
}
