import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";

import { limits } from "../../../src/core/limits.ts";
import { hookSecret, hookTable, signed } from "../../support/hooks.ts";
import { type LiveRest, startLiveRest } from "../../support/live-rest.ts";
import { serveRest } from "../../support/rest.ts";

let live: LiveRest;
beforeAll(async () => {
  live = await startLiveRest();
  const toml = `command = "true"${hookTable()}${hookTable("plain", "token")}`;
  await live.ask("PUT", "/secret/GIT_HOOK", { body: JSON.stringify({ value: hookSecret }) });
  await live.ask("PUT", "/task_type/job", { body: JSON.stringify({ toml }) });
});
afterAll(() => live.stop());

const proxied = { host: "hooks.example.org", "x-forwarded-for": "192.0.2.7" };
const ping = signed({ zen: "Calm.", hook_id: 1 });
const latest = async () => (await live.ask("GET", "/hook/")).json()[1].deliveries[0];

async function serve(options: object) {
  const served = await serveRest({ ...live.world, control: live.world.engine.control }, options);
  onTestFinished(() => served.stop());
  return ({ body, headers }) =>
    served.ask("POST", "/hook/push", { body, headers: { ...headers, ...proxied } });
}

test.each(["application/json", "multipart/form-data; boundary=a", "odd"])(
  "the signature covers the exact bytes of a body of the type %s",
  async (type) => {
    const { body, headers } = signed(`[{"a": "é"},\r\n{"type": "${type}"}]\r\n`);
    const request = { body, headers: { ...headers, "content-type": type } };
    expect((await live.ask("POST", "/hook/push", request)).status).toBe(201);
    expect((await live.ask("POST", "/hook/push", request)).status).toBe(200);
  },
);

test("a query is ignored, and deliveries are counted by outcome", async () => {
  expect((await live.ask("POST", "/hook/push?source=github&wait=x", ping)).status).toBe(200);
  expect(live.world.metrics.counted("hook_deliveries_total", ["push", "ignored"])).toBe(1);
});

test("a hook's bearer token opens nothing else, and only an id makes a duplicate", async () => {
  const authorization = `Bearer ${Buffer.from(hookSecret).toString("latin1")}`;
  const send = async (text: string, id = {}) => {
    const request = { body: Buffer.from(text), headers: { authorization, ...id } };
    return (await live.ask("POST", "/hook/plain", request)).json();
  };
  const id = { "idempotency-key": "1" };
  const results = [await send(""), await send(""), await send("a", id), await send("b", id)];
  expect(results.map(({ outcome }) => outcome).join()).toBe("started,started,started,duplicate");
  expect(results[3].reason).toContain("another payload");
  expect((await live.ask("GET", "/hook/", { headers: { authorization } })).status).toBe(401);
});

describe.each([{}, { isOnlyForHooks: true }])("behind a proxy, with %j", (options) => {
  test("wrong signatures from the sender's address do not lock it out", async () => {
    const send = await serve({ ...options, requestsPerSecondMax: 1 });
    for (let i = 0; i < 12; i += 1) expect((await send(signed("", "wrong"))).status).toBe(401);
    expect((await send(ping)).status).toBe(200);
  });

  test("a body that is too large is refused and listed", async () => {
    const send = await serve(options);
    const largest = ping.body.toString().padEnd(limits.hookBodyBytesMax);
    expect((await send(signed(largest))).status).toBe(200);
    const headers = { "content-length": `${largest.length + 1}` };
    expect((await send({ body: "", headers })).status).toBe(413);
    expect((await latest()).reason).toContain("larger than");
  });

  test("a read-only node refuses", async () => {
    const send = await serve({ ...options, readOnly: true });
    expect((await send(signed("a"))).json().code).toBe("API_READ_ONLY");
    expect((await latest()).reason).toContain("read-only");
  });
});
