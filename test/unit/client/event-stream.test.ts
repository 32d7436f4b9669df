/**
 * Goal: a log is followed for as long as its task is silent, however often the connection breaks.
 * Method: connections that each live for 20 s of a clock that the test sets.
 */
import { IncomingMessage } from "node:http";
import { Socket } from "node:net";

import { expect, onTestFinished, test, vi } from "vitest";

import type { Http } from "../../../src/client/http.ts";
import { followLog } from "../../../src/client/log.ts";

test("connections that have lived are no failed tries", async () => {
  let now = 0;
  vi.spyOn(performance, "now").mockImplementation(() => now);
  onTestFinished(() => void vi.restoreAllMocks());
  let opened = 0;
  const open = async () => {
    opened += 1;
    const response = new IncomingMessage(new Socket());
    response.push(opened > 10 ? 'event: end\ndata: {"state":"SUCCESS"}\n\n' : ":\n\n");
    response.push(null);
    return response.once("end", () => (now += 20_000));
  };
  const http: Pick<Http, "open"> = { open };
  const items = followLog(http as Http, "0e", { stream: "both" });
  expect((await items.next()).value).toEqual({ kind: "end", state: "SUCCESS" });
});
