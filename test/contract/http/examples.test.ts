/**
 * Goal: what the OpenAPI document shows is true. Method: a validator of the format reads it; each
 * of its examples is sent to a live engine, where the task that it names has ended, runs or waits,
 * and the answer is held against the document.
 */
import { Validator } from "@seriousme/openapi-schema-validator";
import { Compile } from "typebox/compile";
import { describe, expect, it } from "vitest";

import type { OpenapiDocument } from "../../../src/contract/openapi/document.ts";
import type { Parameter } from "../../../src/contract/openapi/operation.ts";
import { beginRestore } from "../../../src/contract/routes/backup.ts";
import { exampleId, exampleKey } from "../../../src/contract/routes/shared.ts";
import { readDescription, type DescribedOperation } from "../../support/description.ts";
import { offeredStates, startLiveRest, type LiveRest } from "../../support/live-rest.ts";
import { multipartBody, startRest, type Answer, type Asked } from "../../support/rest.ts";
import { exampleData } from "./data-cases.ts";

const rest = await startRest();
const document = (await rest.ask("GET", "/openapi.json")).json() as OpenapiDocument;
await rest.stop();
const { operations, whole, faultOf } = readDescription(document);

/**
 * Where one node is alone, all workers are idle, no command ends and no token was made, these are
 * in vain.
 */
const refusedHere: Readonly<Record<string, number>> = {
  "POST /task/": 504,
  "GET /task/": 404,
  "GET /failures": 404,
  "GET /sizes": 404,
  // No task here is a workflow run, so the example of `step` is refused.
  "GET /task/{id}/members": 400,
  // These requests are not upgrades. test/e2e/streams opens the WebSockets.
  "GET /task/{id}/attach": 400,
  "GET /task/{id}/exec": 400,
  "GET /task/{id}/forward": 400,
  "PUT /worker/{id}/resume": 409,
  "DELETE /node/{id}": 409,
  "POST /cluster/evacuation": 409,
  "POST /cluster/recovery": 409,
  "GET /node/{id}/evacuation": 409,
  "DELETE /token/{id}": 404,
  // The examples name no real manifest. data-cases.ts does.
  "POST /data/{name}/upload": 400,
  "PUT /data/{name}/upload/{manifest}": 400,
  // No task here has the name of the example.
  "POST /data/{name}/import": 404,
  "POST /token/redeem": 410,
  "DELETE /secret/{name}": 404,
  "DELETE /task_type/{name}": 404,
  "POST /hook/{name}": 404,
  "GET /export/definitions/{sha256}": 404,
  // No task here was restored.
  "PUT /restore/results/{task}/{attempt}": 409,
  "PUT /restore/data/{version}": 409,
};

describe("the OpenAPI document", () => {
  it("is one", async () => {
    expect(await new Validator().validate({ ...document })).toEqual({ valid: true });
  });

  it("describes every parameter, and names each operation once", () => {
    const parameters = operations.flatMap(({ name, operation }) =>
      operation.parameters.map((parameter) => ({ operation: name, ...parameter })),
    );
    expect(parameters.filter(({ description }) => description.length < 5)).toEqual([]);
    const ids = operations.map(({ operation }) => operation.operationId);
    expect(ids).toEqual([...new Set(ids)]);
  });

  it("shows answers that fit their schemas", () => {
    const shown = operations.flatMap(({ name, operation: { responses } }) =>
      Object.entries(responses).flatMap(([status, { content = {} }]) =>
        Object.entries(content).map(([type, body]) => ({
          name: `${name} ${status} ${type}`,
          body,
        })),
      ),
    );
    const wrong = shown.filter(({ body }) => !Compile(whole(body.schema)).Check(body.example));
    expect(wrong).toEqual([]);
  });
});

describe("the example of", { tags: "smoke" }, () => {
  it.each(operations)("$name is answered as described", async (described) => {
    const live = await startLiveRest();
    try {
      for (const request of examplesOf(described)) {
        const answer = await askInSomeState(live, described, request);
        // No task here is a pack. test/e2e/pack-items.test.ts reads items.
        const refusal = /[?&]item=/.test(request.path) ? 404 : refusedHere[described.name];
        const isFine = answer.status < 300 || answer.status === refusal;
        expect(isFine, answer.text).toBe(true);
      }
    } finally {
      await live.stop();
    }
  });

  it("a submission gets the id that the others name", async () => {
    const live = await startLiveRest();
    const body = JSON.stringify({ type: "bash_task", key: exampleKey });
    const answer = await live.ask("POST", "/task/", { body });
    await live.stop();
    expect(answer.json()).toMatchObject({ id: exampleId });
  });
});

interface ExampleRequest extends Asked {
  readonly path: string;
}

/** The operation with what it needs, and once more with each thing that it can take beside it. */
function examplesOf({ path, operation }: DescribedOperation): readonly ExampleRequest[] {
  const { parameters, requestBody } = operation;
  const {
    "application/json": json,
    "application/octet-stream": bytes,
    "multipart/form-data": form,
  } = requestBody?.content ?? {};
  const filled = parameters
    .filter((parameter) => parameter.in === "path")
    .reduce((text, { name, example }) => text.replace(`{${name}}`, String(example)), path);
  const asked = parameters.filter((parameter) => parameter.in === "query");
  const needed = asked.filter(({ required }) => required);
  const pathWith = (query: readonly Parameter[]) => {
    const pairs = query.map(({ name, example }) => [name, String(example)] as const);
    return `${filled}?${new URLSearchParams(Object.fromEntries(pairs)).toString()}`;
  };
  const sent = (json ?? bytes)?.example ?? "";
  const body = { body: typeof sent === "string" ? sent : JSON.stringify(sent) };
  const { data } = (form?.example ?? {}) as { readonly data?: unknown };
  return [
    { path: pathWith(needed), ...body },
    ...asked
      .filter(({ required }) => !required)
      .map((parameter) => ({ path: pathWith([...needed, parameter]), ...body })),
    ...parameters
      .filter((parameter) => parameter.in === "header")
      .map(({ name, example }) => ({
        path: pathWith(needed),
        headers: { [name]: String(example) },
        ...body,
      })),
    ...(form === undefined
      ? []
      : [{ path: filled, ...multipartBody([{ name: "data", content: JSON.stringify(data) }]) }]),
  ];
}

async function putExample(ask: LiveRest["ask"]): Promise<void> {
  const { manifest, packed, files } = exampleData;
  await ask("PUT", `/blob/${manifest}`, { body: packed });
  await ask("PUT", `/data/cats/upload/${manifest}`, { body: `${files[0].sha256} 0 8\nfrogs,5\n` });
  await ask("POST", "/data/cats/upload", { body: JSON.stringify({ manifest }) });
}

async function beginExampleRestore(ask: LiveRest["ask"], path: string): Promise<void> {
  const [header] = beginRestore.body.properties.header.examples;
  await ask("POST", "/restore", { body: JSON.stringify({ header, requires: [] }) });
  if (!path.startsWith("/restore/resume")) return;
  const body = JSON.stringify({ header, entries: [], isLast: true });
  await ask("POST", "/restore/entries", { body });
}

/** Not every task can be retried, and not every one paused: one of them has to do. */
async function askInSomeState(
  { ask, taskIn }: LiveRest,
  { method, operation }: DescribedOperation,
  { path, ...asked }: ExampleRequest,
): Promise<Answer> {
  const shown = `/${exampleId.slice(0, 8)}`;
  if (path.startsWith("/pool/db")) await ask("PUT", "/pool/db/limit", { body: '{"limit":2}' });
  if (path.startsWith("/data/cats")) await putExample(ask);
  if (path.startsWith("/schedule/backup") && method !== "PUT") {
    const body = JSON.stringify({
      when: "@daily",
      task: { type: "bash_task", environment: { DEFAULT_COMMAND: "make backup" } },
    });
    await ask("PUT", "/schedule/backup", { body });
  }
  if (asked.headers?.["If-None-Match"] !== undefined) await ask("DELETE", path);
  // A new source raises the revision, which the example of If-Match names.
  if (path.startsWith("/task_type/greet?source="))
    return ask(method, path.replace("greet", "other"), asked);
  if (path.startsWith("/restore/")) await beginExampleRestore(ask, path);
  let answer = undefined;
  for (const state of path.includes(shown) ? offeredStates : [undefined]) {
    const named = state === undefined ? shown : `/${await taskIn(state)}`;
    answer = await ask(method, path.replace(shown, named), asked);
    expect(faultOf(operation, answer)).toBeUndefined();
    if (answer.status < 300 || answer.text.includes("needs a WebSocket")) break;
  }
  if (answer === undefined) throw new Error("there are no states");
  return answer;
}
