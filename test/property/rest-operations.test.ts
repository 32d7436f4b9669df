/**
 * Goal: whatever is asked of a route, the answer is one that its description has: never a fault of
 * the node, never silence. Method: requests made from the OpenAPI document, right ones and nearly
 * right ones, are put to a live engine one after the other, so that they meet what others have left
 * behind. BLANKET_RUNS says how many; a failure prints the shortest story that leads to it.
 *
 * @module-tag smoke
 */
import * as fc from "fast-check";
import { beforeAll, expect, it } from "vitest";

import type { OpenapiDocument } from "../../src/contract/openapi/document.ts";
import type { Parameter } from "../../src/contract/openapi/operation.ts";
import { exampleId } from "../../src/contract/routes/shared.ts";
import {
  readDescription,
  type DescribedOperation,
  type Description,
} from "../support/description.ts";
import { offeredStates, startLiveRest } from "../support/live-rest.ts";
import { startRest, type Asked } from "../support/rest.ts";
import { valueLike } from "../support/schema-arbitrary.ts";

/** Requests of one story; a new engine begins each. */
const storyLength = 40;
const stories = Math.ceil(Number(process.env["BLANKET_RUNS"] ?? 300) / (storyLength / 2));

let description: Description;
beforeAll(async () => {
  const rest = await startRest();
  const document = (await rest.ask("GET", "/openapi.json")).json() as OpenapiDocument;
  description = readDescription(document);
  await rest.stop();
});

it("is answered as described, by every route, whatever was asked before", async () => {
  const { operations } = description;
  const withBody = operations.filter(({ operation }) => operation.requestBody !== undefined);
  const anyOperation = fc.oneof(
    { arbitrary: fc.constantFrom(...operations), weight: 2 },
    { arbitrary: fc.constantFrom(...withBody), weight: 1 },
  );
  const length = { minLength: 1, maxLength: storyLength, size: "max" } as const;
  const story = fc.array(anyOperation.chain(requestTo), length);
  const unasked = new Set(operations.map(({ name }) => name));
  const property = fc.property(story, async (requests) => {
    const live = await startLiveRest({ leaseMs: 120_000 });
    try {
      const ids = new Map<string, string>();
      for (const state of offeredStates) ids.set(state, await live.taskIn(state));
      for (const { described, path, ...asked } of requests) {
        const filled = path.replace(/(?<=^\/\w+\/)[A-Z]+/, (state) => ids.get(state) ?? state);
        const answer = await live.ask(described.method, filled, asked);
        unasked.delete(described.name);
        const fault = description.faultOf(described.operation, answer);
        expect(fault, `${described.method} ${filled} ${String(asked.body)}`).toBeUndefined();
        expect(answer.status).not.toBe(500);
      }
      expect((await live.ask("GET", "/health/live")).status).toBe(200);
    } finally {
      await live.stop();
    }
  });
  // Chance alone leaves some out.
  const samples = operations.map((operation) => fc.sample(requestTo(operation), { numRuns: 1 }));
  const tour = (await Promise.all(samples)).flat();
  await fc.assert(property, { numRuns: stories + 1, examples: [[tour]] });
  expect([...unasked]).toEqual([]);
});

interface Request extends Asked {
  readonly described: DescribedOperation;
  readonly path: string;
}

function requestTo(described: DescribedOperation): fc.Arbitrary<Request> {
  const { parameters, requestBody } = described.operation;
  const inPlace = (place: Parameter["in"]) => parameters.filter((each) => each.in === place);
  const schema = requestBody?.content["application/json"]?.schema;
  const json = schema === undefined ? fc.jsonValue() : valueLike(description.whole(schema));
  return fc
    .record({
      path: fc.record(
        Object.fromEntries(inPlace("path").map((each) => [each.name, pathPart(each)])),
      ),
      query: textsOf(inPlace("query")),
      // The schema is that of whole tasks. `lists.test.ts` checks what `Prefer` leaves of them.
      headers: textsOf(inPlace("header").filter(({ name }) => name !== "Prefer")),
      type: fc.constantFrom(...contentTypes),
      body: fc.oneof(
        { arbitrary: json.map((value) => JSON.stringify(value)), weight: 8 },
        { arbitrary: fc.constant(undefined), weight: 2 },
        { arbitrary: fc.uint8Array({ maxLength: 200 }), weight: 1 },
      ),
    })
    .map(({ path, query, headers, type, body }) => {
      const filled = Object.entries(path).reduce(
        (text, [name, value]) => text.replace(`{${name}}`, () => value),
        described.path,
      );
      const asked = new URLSearchParams(query).toString();
      const sent = described.method === "GET" || body === undefined ? {} : { body };
      // Told always: Node's client sends the body of a DELETE as if it were the next request.
      const length = sent.body === undefined ? {} : { "content-length": `${sizeOf(sent.body)}` };
      return {
        described,
        path: asked === "" ? filled : `${filled}?${asked}`,
        headers: {
          ...sendable(headers),
          ...length,
          ...(type === "" ? {} : { "content-type": type }),
        },
        ...sent,
      };
    });
}

const contentTypes = [
  "",
  "application/json",
  "application/x-www-form-urlencoded",
  "text/plain; charset=utf-16",
  "multipart/form-data",
  "multipart/form-data; boundary=x",
  "application/json; charset=;;",
  "/",
];

/** Tasks of every state are there under the state's name, workers and nodes under their own. */
function pathPart({ example }: Parameter): fc.Arbitrary<string> {
  const isTask = example === exampleId.slice(0, 8);
  return fc.oneof(
    { arbitrary: fc.constantFrom(...(isTask ? offeredStates : [String(example)])), weight: 9 },
    { arbitrary: fc.string({ minLength: 1 }).map(encoded), weight: 1 },
  );
}

function textsOf(parameters: readonly Parameter[]): fc.Arbitrary<Record<string, string>> {
  const needed = parameters.filter(({ required }) => required);
  const textOf = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value));
  return fc
    .subarray([...parameters], { maxLength: Math.min(2, parameters.length) })
    .map((some) => new Set([...needed, ...some]))
    .chain((some) =>
      fc.record(
        Object.fromEntries(
          [...some].map(({ name, schema }) => [name, valueLike(schema).map(textOf)]),
        ),
      ),
    );
}

/** Bytes that may stand in a header: a client sends no others. */
function sendable(headers: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(headers).map(([name, value]) => [
      name,
      value.replaceAll(/[^\t\x20-\xFF]/g, "?"),
    ]),
  );
}

function sizeOf(body: string | Uint8Array): number {
  return typeof body === "string" ? Buffer.byteLength(body) : body.length;
}

function encoded(text: string): string {
  return encodeURIComponent(text.toWellFormed()).replace(/^\.+$/, "%2E");
}
