import type { Answer } from "../../../contract/openapi/answers.ts";
import { accessToken, type Operation } from "../../../contract/openapi/operation.ts";
import { html, prose, type Html } from "./html.ts";
import { fieldTable, typeText } from "./schema-table.ts";

export interface PlacedOperation {
  readonly method: string;
  readonly path: string;
  readonly operation: Operation;
}

/** Renders an operation as a collapsible section. */
export function operationSection(placed: PlacedOperation, origin: string): Html {
  const { method, path, operation } = placed;
  const { operationId, summary, parameters, requestBody, responses, security } = operation;
  const [scope] = security.flatMap((way) => way[accessToken] ?? []);
  const bodies = Object.entries(requestBody?.content ?? {});
  const tables = (["path", "query", "header"] as const).map((place) =>
    fieldTable(
      place,
      parameters
        .filter((parameter) => parameter.in === place)
        .map((parameter) => ({ ...parameter, note: parameter.required ? "" : ", optional" })),
    ),
  );
  return html`<details id="${operationId}">
    <summary>
      <b class="${method.toLowerCase()}">${method}</b>
      <code>${path}</code>
      <span>${prose(summary)}</span>
    </summary>
    <div>
      <pre>${curlOf(placed, origin)}</pre>
      <p>
        Requests from other machines
        ${scope === undefined ? "need no access token" : html`need an access token with scope <code>${scope}</code>`}.
      </p>
      ${tables}${bodies.map(([type, { schema }]) => html`<p>Request body (<code>${type}</code>): ${typeText(schema)}</p>`)}
      <table>
        <tr>
          <th>status</th>
          <th>body</th>
          <th>description</th>
        </tr>
        ${Object.entries(responses).map(answerRow)}
      </table>
    </div>
  </details> `;
}

function answerRow([status, { description, content = {} }]: readonly [string, Answer]): Html {
  const bodies =
    Number(status) >= 400
      ? []
      : Object.entries(content).map(
          ([type, { schema }]) =>
            html`<div>${type === "application/json" ? typeText(schema) : type}</div>`,
        );
  return html`<tr>
    <td>${status}</td>
    <td>${bodies}</td>
    <td>${prose(description)}</td>
  </tr>`;
}

/** The operation's example as a curl command. */
function curlOf({ method, path, operation }: PlacedOperation, origin: string): string {
  const { parameters } = operation;
  const filled = parameters
    .filter((parameter) => parameter.in === "path")
    .reduce((text, { name, example }) => text.replace(`{${name}}`, String(example)), path);
  const asked = parameters
    .filter((parameter) => parameter.in === "query" && parameter.required)
    .map(({ name, example }) => `${name}=${String(example)}`);
  const url = asked.length === 0 ? origin + filled : `'${origin}${filled}?${asked.join("&")}'`;
  const verb = method === "GET" ? "" : `-X ${method} `;
  return `curl ${verb}${url}${dataOf(operation)}`;
}

function dataOf({ requestBody }: Operation): string {
  const { "application/json": json, "application/octet-stream": bytes } =
    requestBody?.content ?? {};
  if (bytes !== undefined) return " --data-binary @FILE";
  return json === undefined ? "" : ` -d '${JSON.stringify(json.example).replaceAll("'", "'\\''")}'`;
}
