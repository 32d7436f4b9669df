// The JSON Schemas that `blanket schema` prints. They derive from those that validate the files.

import { allocationSchema } from "../config/allocations.ts";
import { channelSchemas } from "../config/channels.ts";
import { configFileSchema } from "../config/config-file.ts";
import { pluginSchema } from "../config/plugins.ts";
import { type JsonSchema, mapSchemas } from "../openapi/json-schema.ts";
import { taskTypeSchema } from "../task-type/schema.ts";
import { stepSchema } from "../task-type/step-schema.ts";
import type { SchemaNode } from "./relax.ts";
import { switchWords } from "./text-checks.ts";

export function typeFileSchema(): object {
  return {
    ...documentOf("Blanket task type", taskTypeSchema, { steps: stepSchema }),
    oneOf: [{ required: ["command"] }, { required: ["steps"] }],
  };
}

export function nodeConfigSchema(): object {
  const anyOf = Object.entries(channelSchemas).map(([kind, schema]) => ({
    ...schema,
    properties: { ...schema.properties, kind: { ...schema.properties.kind, enum: [kind] } },
  }));
  return documentOf("Blanket node configuration", configFileSchema, {
    channels: { anyOf },
    plugins: pluginSchema,
    allocations: allocationSchema,
  });
}

/** `named` has the schemas of tables such as `[steps.NAME]`, which are validated one by one. */
function documentOf(title: string, root: object, named: Readonly<Record<string, object>>): object {
  const properties = { ...(root as JsonSchema).properties };
  for (const [key, additionalProperties] of Object.entries(named))
    properties[key] = { ...properties[key], additionalProperties };
  // Editors have this draft built in, so they download nothing.
  const $schema = "http://json-schema.org/draft-07/schema#";
  return { $schema, title, ...standard({ ...root, properties }) };
}

/** Replaces Blanket's own annotations, and the links into the manual. */
function standard(node: JsonSchema & Pick<SchemaNode, "holds"> & { unset?: string }): JsonSchema {
  const { holds, unset, ...rest } = node;
  const description = [node.description, unset && `Default: ${unset}.`]
    .join(" ")
    .replaceAll(/\[([^[\]]+)\]\([^)]+\)/g, "$1")
    .trim();
  return {
    ...mapSchemas(rest, standard),
    ...(description && { description }),
    ...otherForms(node),
  };
}

/** The keywords that also admit what `relax` converts. */
function otherForms({ type = [], items, holds, enum: choices }: SchemaNode): object {
  const or = (...others: readonly string[]) => ({ type: [type, others].flat() });
  if (items?.type === "array" || items?.type === "object") return {};
  if (items !== undefined) return items.type === "integer" ? or("string", "integer") : or("string");
  if (holds === "address") return or("integer");
  if (holds === "size") return or("string");
  if (type === "integer") return { ...or("string"), pattern: String.raw`^\s*-?\d+\s*$` };
  if (type === "boolean") {
    const pattern = inAnyCase(Object.values(switchWords).flat());
    return { ...or("string", "integer"), pattern, minimum: 0, maximum: 1 };
  }
  if (choices === undefined) return {};
  const anyOf = [{ enum: choices }, { type: "string", pattern: inAnyCase(choices) }];
  return { enum: undefined, anyOf };
}

/** A pattern in JSON Schema takes no flags. */
function inAnyCase(words: readonly unknown[]): string {
  const any = words.join("|").replaceAll(/[a-z]/g, (one) => `[${one}${one.toUpperCase()}]`);
  return String.raw`^\s*(${any})\s*$`;
}
