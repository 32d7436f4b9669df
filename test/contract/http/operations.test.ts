/**
 * Goal: no operation is without a test of how it takes what is right, wrong and at the edge, and
 * none answers who may not ask. Method: the OpenAPI document says which operations there are; the
 * table beside this file has the cases, which are put to a live engine in its order; every answer
 * has to be as described.
 */
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import type { OpenapiDocument } from "../../../src/contract/openapi/document.ts";
import type { ErrorCode } from "../../../src/core/errors.ts";
import { readDescription, type DescribedOperation } from "../../support/description.ts";
import { hookSecret, hookTable } from "../../support/hooks.ts";
import { offeredStates, startLiveRest, type LiveRest } from "../../support/live-rest.ts";
import type { Case } from "./case.ts";
import { exampleData } from "./data-cases.ts";
import { operationCases } from "./operation-cases.ts";

let live: LiveRest;
let described: ReturnType<typeof readDescription>;
beforeAll(async () => {
  live = await startLiveRest({ knowsBadger: true });
  await live.ask("PUT", "/secret/GIT_HOOK", bodyOf({ value: hookSecret }));
  await live.ask("PUT", "/task_type/hooked", bodyOf({ toml: `command = "true"${hookTable()}` }));
  await live.ask("PUT", `/blob/${exampleData.manifest}`, bodyOf(exampleData.packed));
  live.world.data.results.set("model", Buffer.from("weights"));
  const document = (await live.ask("GET", "/openapi.json")).json() as OpenapiDocument;
  described = readDescription(document);
});
afterAll(() => live.stop());

/** Who may not ask, by the headers that they send, and what each of them is told. */
const strangers: readonly [headers: Readonly<Record<string, string>>, ErrorCode][] = [
  [{ origin: "http://evil.example" }, "ORIGIN_FOREIGN"],
  [{ "sec-fetch-site": "cross-site" }, "ORIGIN_FOREIGN"],
  [{ host: "evil.example" }, "HOST_FOREIGN"],
  [{ "x-forwarded-for": "192.0.2.7" }, "TOKEN_REQUIRED"],
  [{ authorization: "Bearer guessed" }, "TOKEN_INVALID"],
];

it("has cases for every operation of the document, and for no other", () => {
  const names = described.operations.map(({ name }) => name);
  expect(Object.keys(operationCases).toSorted()).toEqual(names.toSorted());
});

describe.each(Object.entries(operationCases))("%s", (name, cases) => {
  it.each(Object.entries(cases))("takes what is %s", async (_kind, asked: Case) => {
    const [path, expected, body, headers] = asked;
    const answer = await live.ask(methodOf(name), await withTask(path), {
      ...bodyOf(await withTaskField(body)),
      headers,
    });
    const code = answer.status < 400 ? answer.status : (answer.json() as { code: unknown }).code;
    expect(code, answer.text).toBe(expected);
    expect(described.faultOf(operationOf(name).operation, answer)).toBeUndefined();
  });

  it("answers no stranger", async () => {
    const { operation } = operationOf(name);
    for (const [headers, usual] of strangers) {
      // A hook takes any host name, and asks for a signature instead of a token.
      const isHook = name === "POST /hook/{name}";
      const code = isHook && usual !== "ORIGIN_FOREIGN" ? "SIGNATURE_INVALID" : usual;
      // Who only reads how REST is used needs no token.
      if (code === "TOKEN_REQUIRED" && operation.security.length === 0) continue;
      const answer = await live.ask(methodOf(name), cases.right[0], { headers });
      expect(answer.json()).toMatchObject({ code });
      expect(described.faultOf(operation, answer)).toBeUndefined();
    }
  });
});

function operationOf(name: string): DescribedOperation {
  const found = described.operations.find((operation) => operation.name === name);
  if (found === undefined) throw new Error(`${name} is not in the document`);
  return found;
}

function methodOf(name: string): string {
  return name.split(" ", 1)[0] ?? "";
}

function bodyOf(body: unknown): { readonly body?: string | Uint8Array } {
  if (body === undefined) return {};
  const isRaw = typeof body === "string" || body instanceof Uint8Array;
  return { body: isRaw ? body : JSON.stringify(body) };
}

/** The path with a task of the state that it names. */
async function withTask(path: string): Promise<string> {
  const state = offeredStates.find((offered) => path.split(/[/?]/).includes(offered));
  return state === undefined ? path : path.replace(state, await live.taskIn(state));
}

async function withTaskField(body: unknown): Promise<unknown> {
  const state = offeredStates.find((offered) => offered === (body as { task?: unknown })?.task);
  return state === undefined ? body : { ...(body as object), task: await live.taskIn(state) };
}
