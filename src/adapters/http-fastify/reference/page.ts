import { createHash } from "node:crypto";

import type { OpenapiDocument } from "../../../contract/openapi/document.ts";
import { html, type Html } from "./html.ts";
import { operationSection, type PlacedOperation } from "./operation.ts";
import { schemaTable } from "./schema-table.ts";
import { style } from "./style.ts";

const styleHash = createHash("sha256").update(style).digest("base64");
/** Inserted as one value, because the CSP hash covers all whitespace between the tags. */
const styleElement: Html = { markup: `<style>${style}</style>` };

/** The content security policy allows only the page's inline style. */
export const pageHeaders = {
  "content-type": "text/html; charset=utf-8",
  "content-security-policy": `default-src 'none'; style-src 'sha256-${styleHash}'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'`,
  "referrer-policy": "no-referrer",
};

/** A placeholder in the examples, replaced by each request's Host. */
const someHost = "HOST:PORT";

/** Renders the page once. The returned function fills in the host. */
export function renderPage(document: OpenapiDocument): (host: string) => string {
  const page = pageOf(document).markup;
  return (host) => page.replaceAll(someHost, () => html`${host}`.markup);
}

function pageOf({ info, paths, components }: OpenapiDocument): Html {
  const placed = Object.entries(paths).flatMap(([path, operations]) =>
    Object.entries(operations).map(([method, operation]): PlacedOperation => ({
      method: method.toUpperCase(),
      path,
      operation,
    })),
  );
  const groups = [...Map.groupBy(placed, ({ operation }) => operation.tags[0] ?? "")];
  return html`<!doctype html>
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width" />
        <title>${info.title} ${info.version} REST API</title>
        ${styleElement}
      </head>
      <body>
        <h1>${info.title} ${info.version} REST API</h1>
        <p>
          ${info.description} This reference is also available as OpenAPI 3.1:
          <a href="openapi.json">openapi.json</a>.
        </p>
        ${groups.map(
          ([name, operations]) =>
            html`<h2>${name}</h2>
              ${operations.map((each) => operationSection(each, someHost))}`,
        )}
        <h2>Schemas</h2>
        ${Object.entries(components.schemas).map(
          ([name, schema]) =>
            html`<h3 id="${name}">${name}</h3>
              ${schemaTable(schema)}`,
        )}
      </body>
    </html> `;
}
