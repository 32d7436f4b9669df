/**
 * Goal: a download wakes the machine that has its files once, waits for it, and can be stopped.
 * Method: a server plays the node. test/faults/wake.test.ts has real ones.
 */
import { expect, onTestFinished, test, vi } from "vitest";

import { connectWaking } from "../../../src/cli/connect/waking.ts";
import { eventually } from "../../support/eventually.ts";
import { serveWith } from "../../support/odd-server.ts";

async function start({ mayWake = true, isNeeded = true } = {}) {
  const otter = { name: "otter", state: "left" };
  const seen = { wakes: 0, said: "" };
  const { url } = await serveWith(({ method, url: path }, reply) => {
    const send = (status, body) => reply.writeHead(status).end(JSON.stringify(body));
    if (path === "/node/") return send(200, [otter]);
    if (method === "PUT") {
      seen.wakes += 1;
      return mayWake ? send(202, {}) : send(403, { error: "read only", code: "SCOPE_MISSING" });
    }
    if (otter.state === "alive") return send(200, []);
    return send(503, { error: "away", code: "NODE_AWAY", details: { wakeable: "otter" } });
  });
  const stderr = vi.spyOn(process.stderr, "write").mockImplementation((text) => {
    seen.said += String(text);
    return true;
  });
  const client = connectWaking({ url }, () => isNeeded);
  onTestFinished(() => {
    stderr.mockRestore();
    client.close();
  });
  return { otter, seen, client };
}

test("requests share one wake, and go on when the machine is back", async () => {
  const { otter, seen, client } = await start();
  const reading = Promise.all([client.steps("a"), client.steps("b")]);
  await eventually("it says so", () => seen.said.includes("otter is asleep; waking it"));
  otter.state = "alive";
  expect(await reading).toEqual([[], []]);
  expect(seen.wakes).toBe(1);
});

test("a wake that is refused is reported once, and leaves the first error", async () => {
  const { seen, client } = await start({ mayWake: false });
  for (const id of ["a", "b"])
    await expect(client.steps(id)).rejects.toMatchObject({ code: "NODE_AWAY" });
  expect(seen).toEqual({ wakes: 1, said: expect.stringContaining("was not woken") });
});

test("a caller that can do without the machine wakes nothing", async () => {
  const { seen, client } = await start({ isNeeded: false });
  await expect(client.steps("a")).rejects.toMatchObject({ code: "NODE_AWAY" });
  expect(seen.wakes).toBe(0);
});

test("closing the client ends the wait", async () => {
  const { seen, client } = await start();
  const reading = client.steps("a");
  await eventually("it waits", () => seen.said !== "");
  client.close();
  await expect(reading).rejects.toBeInstanceOf(Error);
});
