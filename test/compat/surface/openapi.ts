import { input, merge, offer, type Interface } from "./compare.ts";
import { describeSchema, type Schema, type SchemaOptions } from "./json-schema.ts";

export interface OpenApi {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

export interface Operation {
  readonly operationId: string;
  readonly parameters?: readonly Parameter[];
  readonly requestBody?: Body & { readonly required?: boolean };
  readonly responses: Readonly<Record<string, Body & { readonly headers?: object }>>;
}

interface Parameter {
  readonly name: string;
  readonly in: string;
  readonly required?: boolean;
  readonly schema: Schema;
}

interface Body {
  readonly content?: Readonly<Record<string, { readonly schema?: Schema }>>;
}

export function describeOpenApi({ paths, components: { schemas } }: OpenApi): Interface {
  const operations = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) =>
      describeOperation(`${method.toUpperCase()} ${path}`, operation, schemas),
    ),
  );
  // Generated clients name their types after the schemas.
  return merge([offer(...Object.keys(schemas).map((name) => `schema ${name}`)), ...operations]);
}

function describeOperation(
  route: string,
  { operationId, parameters = [], requestBody, responses }: Operation,
  named: OpenApi["components"]["schemas"],
): Interface {
  const parts = [offer(route, `${route} operationId ${operationId}`)];
  for (const parameter of parameters) {
    const line = `${route} ${parameter.in} ${parameter.name}`;
    parts.push(input(route, line, parameter.required === true));
    parts.push(describeSchema(line, parameter.schema, { direction: "input", named }));
  }
  if (requestBody !== undefined) {
    parts.push(input(route, `${route} body`, requestBody.required === true));
    parts.push(describeBody(`${route} body`, requestBody, { direction: "input", named }));
  }
  for (const [status, response] of Object.entries(responses)) {
    const line = `${route} ${status}`;
    const headers = Object.keys(response.headers ?? {}).map((name) => `${line} header ${name}`);
    parts.push(offer(line, ...headers));
    parts.push(describeBody(line, response, { direction: "output", named }));
  }
  return merge(parts);
}

function describeBody(line: string, { content = {} }: Body, options: SchemaOptions): Interface {
  return merge(
    Object.entries(content).map(([mediaType, { schema = {} }]) =>
      describeSchema(`${line} ${mediaType} $`, schema, options),
    ),
  );
}
