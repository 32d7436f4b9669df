import type { JsonSchema } from "../../../contract/openapi/json-schema.ts";
import { html, prose, type Html } from "./html.ts";

/** A table of parameters or of an object's fields. */
export function fieldTable(
  head: string,
  fields: readonly {
    readonly name: string;
    readonly schema: JsonSchema;
    readonly note?: string;
    readonly description?: string;
  }[],
): Html {
  if (fields.length === 0) return html``;
  const rows = fields.map(
    ({ name, schema, note = "", description = schema.description ?? "" }) =>
      html`<tr>
        <td><code>${name}</code></td>
        <td>${typeText(schema)}${note}</td>
        <td>${prose(description)}</td>
      </tr>`,
  );
  return html`<table>
    <tr>
      <th>${head}</th>
      <th>type</th>
      <th>description</th>
    </tr>
    ${rows}
  </table>`;
}

/** A field table for an object, or a short description for any other schema. */
export function schemaTable(schema: JsonSchema): Html {
  const { properties = {}, required = [] } = schema;
  if (Object.keys(properties).length === 0) return html`<p>${typeText(schema)}</p>`;
  const fields = Object.entries(properties).map(([name, inner]) => ({
    name,
    schema: inner,
    note: required.includes(name) ? "" : ", optional",
  }));
  return fieldTable("field", fields);
}

/** A short description of a schema. A named schema becomes a link. */
export function typeText(schema: JsonSchema): Html {
  const { $ref, anyOf, items, type, properties } = schema;
  if ($ref !== undefined) {
    const name = $ref.slice($ref.lastIndexOf("/") + 1);
    return html`<a href="#${name}">${name}</a>`;
  }
  if (schema.allOf?.[0] !== undefined) return typeText(schema.allOf[0]);
  if (schema.contentMediaType === "application/octet-stream") return html`bytes`;
  if (schema.enum !== undefined) return html`${schema.enum.join(", ")}`;
  if (anyOf !== undefined) {
    return html`${anyOf.map((one, index) => html`${index === 0 ? "" : " or "}${typeText(one)}`)}`;
  }
  if (items !== undefined) return html`array of ${typeText(items)}`;
  if (properties !== undefined) return html`{ ${Object.keys(properties).join(", ")} }`;
  return html`${type ?? "any"}${boundsOf(schema)}`;
}

function boundsOf({ minimum, maximum }: JsonSchema): string {
  if (minimum !== undefined && maximum !== undefined) return ` (${minimum} to ${maximum})`;
  return minimum === undefined ? "" : ` (at least ${minimum})`;
}
