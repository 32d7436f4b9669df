/**
 * Goal: events reach browsers and programs in the form that they read by themselves, and a reader
 * can go on from any id that it was given.
 * Method: real requests against a fake product that tells what a test wants.
 */
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import type { EventPosition } from "../../../src/core/events/position.ts";
import { eventually } from "../../support/eventually.ts";
import { startRest, type Rest } from "../../support/rest.ts";

let rest: Rest;
beforeAll(async () => {
  rest = await startRest();
});
afterAll(() => rest.stop());

const position: EventPosition = [
  { node: "Ab3dEf9h", boot: 3, number: 17 },
  { node: "x", boot: 1, number: 0 },
];
const id = "Ab3dEf9h.3.17~x.1.0";

async function firstOf(path: string, wanted: string, lastId?: string): Promise<string> {
  const headers = lastId === undefined ? {} : { "last-event-id": lastId };
  const answer = await rest.open("GET", path, { headers });
  let got = "";
  answer.on("data", (chunk: Buffer) => (got += chunk.toString()));
  await eventually(`the stream says ${wanted}`, () => got.includes(wanted));
  answer.destroy();
  await eventually("the stream is let go", () => rest.control.open === 0);
  return got;
}

describe("GET /events", () => {
  it("sends named events with an id, and an id alone in a silence", async () => {
    const event = { event: "node:dead", node: "otter", at: "2026-11-24T10:00:00.000Z" } as const;
    rest.control.happened = [
      { kind: "idle", position },
      { kind: "event", event, position },
    ];
    expect(await firstOf("/events", "otter")).toBe(
      `id: ${id}\n\nevent: node:dead\nid: ${id}\ndata: ${JSON.stringify(event)}\n\n`,
    );
  });

  it("takes an id back, and names of events or what they begin with", async () => {
    await firstOf("/events?types=node,task:ended", "otter", id);
    expect(rest.control.eventWishes.at(-1)).toEqual({
      names: ["node:joined", "node:suspect", "node:dead", "node:left", "node:waking", "task:ended"],
      behind: position,
    });
  });

  it.each(["17", "a.b.c", `${id}.1`, `${id}~`, "a.1.9999999999999999"])(
    "refuses the id %s",
    async (given) => {
      const answer = await rest.ask("GET", "/events", { headers: { "last-event-id": given } });
      expect([answer.status, answer.json()]).toMatchObject([400, { code: "QUERY_INVALID" }]);
    },
  );

  it("refuses events that there are not, with advice", async () => {
    const answer = await rest.ask("GET", "/events?types=task:endet");
    expect(answer.json()).toMatchObject({
      error: 'unknown event "task:endet"; did you mean task:ended?',
    });
  });
});

it("ends a stream once its token is no longer valid", async () => {
  const { control, clock } = rest;
  control.bearers.set("ci", { kind: "token", name: "ci", scope: "read" });
  control.happened = [{ kind: "idle", position }];
  const headers = { authorization: "Bearer ci" };
  const answer = (await rest.open("GET", "/events", { headers })).resume();
  clock.advance(5_000);
  expect((await rest.ask("GET", "/whoami")).status).toBe(200);
  expect(control.open).toBe(1);
  control.bearers.delete("ci");
  clock.advance(1_000);
  await eventually("the stream ends", () => answer.complete);
});
