/** Goal: no answer goes to the wrong task, and a response that was cut never looks whole. */
import * as fc from "fast-check";
import { expect, it } from "vitest";

import { readAhead } from "../../../src/client/files/read-ahead.ts";
import type { ResultRequests } from "../../../src/client/files/results.ts";
import { BlanketError } from "../../../src/core/errors.ts";

type Respond = (whole: string) => AsyncIterable<Uint8Array>;

async function archivesOf(count: number, respond: Respond) {
  const readMany: ResultRequests["readMany"] = async (_route, { tasks }) =>
    respond(tasks.map(({ id }) => `${JSON.stringify({ id, archive: `of ${id}` })}\n`).join(""));
  const ids = ReadableStream.from(Array.from({ length: count }, (_, n) => String(n)));
  const answered = readAhead({ readMany }, ids, {
    route: "POST /results/archives",
    options: {},
    readsOf: (id) => [{ id }],
  });
  return Array.fromAsync(answered, ([, [answer]]) => answer?.archive);
}

it("takes one request for each thousand tasks", async () => {
  let requests = 0;
  const archives = await archivesOf(2_500, (whole) => {
    requests += 1;
    return ReadableStream.from([Buffer.from(whole)]);
  });
  expect([requests, archives.length, archives.at(-1)]).toEqual([3, 2_500, "of 2499"]);
});

it("gives each task its whole answer or none, wherever the responses end", () =>
  fc.assert(
    fc.asyncProperty(fc.array(fc.nat(300)), fc.boolean(), async (cuts, isBroken) => {
      const left = [...cuts];
      const archives = await archivesOf(10, async function* (whole) {
        yield Buffer.from(whole.slice(0, left.pop()));
        if (isBroken) throw new Error("aborted");
      });
      expect(archives).toEqual(Array.from({ length: 10 }, (_, n) => archives[n] && `of ${n}`));
      // A response with any whole line is continued.
      if (cuts.every((cut) => cut > 30)) expect(archives.slice(0, 9)).not.toContain(undefined);
    }),
    { seed: 1 },
  ));

it("leaves all tasks to their own requests if the node lacks the route", async () => {
  const archives = await archivesOf(2, () => {
    throw new BlanketError("ROUTE_UNKNOWN", "unknown route.");
  });
  expect(archives).toEqual([undefined, undefined]);
});
