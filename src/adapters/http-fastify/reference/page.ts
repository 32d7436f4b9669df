import type { OpenapiDocument } from "../../../contract/openapi/document.ts";
import { frame } from "./frame.ts";
import { html, type Html } from "./html.ts";
import { operationSection, type PlacedOperation } from "./operation.ts";
import { schemaTable } from "./schema-table.ts";
import { sectionsOf, type Section } from "./sections.ts";

export { pageHeaders } from "./frame.ts";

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
  const sections = sectionsOf(placed);
  return frame(
    `${info.title} ${info.version} REST API`,
    html`${sections.map(({ title, anchor }) => html`<a href="#${anchor}">${title}</a>`)}
      <a href="#schemas">Schemas</a>`,
    html`<h1>REST API</h1>
      <p>
        ${info.description} This reference is also available as OpenAPI 3.1:
        <a href="openapi.json">openapi.json</a>.
      </p>
      ${sections.map(routeSection)}
      <h2 id="schemas">Schemas</h2>
      ${Object.entries(components.schemas).map(
        ([name, schema]) =>
          html`<section class="card schema" id="${name}">
            <h3>${name}</h3>
            ${schemaTable(schema)}
          </section>`,
      )}`,
  );
}

/** The page at the node's address. `base` is the path before its links, without a final slash. */
export function renderRootPage(base: string, hasWebUi: boolean): string {
  const webUi = hasWebUi
    ? html`<p><a href="${base}/ui/">Open the web UI</a> to see tasks, schedules and nodes.</p>`
    : html`<p>The web UI is off. To turn it on, run this on the node's machine, then reload:</p>
        <pre>blanket web install</pre>`;
  const main = html`<h1>This is a Blanket node</h1>
    <h2>Web UI</h2>
    ${webUi}
    <h2>REST API</h2>
    <p>
      Read the <a href="${base}/docs">API reference</a>, or generate a client from
      <a href="${base}/openapi.json">openapi.json</a>.
    </p>`;
  return frame("Blanket", html``, main).markup;
}

function routeSection({ title, anchor, operations }: Section): Html {
  return html`<h2 id="${anchor}">${title}</h2>
    <div class="card">${operations.map((each) => operationSection(each, someHost))}</div>`;
}
