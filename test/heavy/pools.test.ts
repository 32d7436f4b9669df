import { readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";

const total = 200;

test("200 tasks under a limit of 2 never run three at once, although a node is killed", async () => {
  const nodes = await startTestCluster(
    ["rabbit", "otter", "badger"].map((name) => ({ name, args: ["--slots", "2"] })),
  );
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.dispose()));
  });
  const [first, , victim] = nodes;
  const witness = join(first.dataDirectory, "witness");
  const command = `echo + >> ${witness}; sleep 0.05; echo - >> ${witness}`;
  const type = { command, on_lost: "rerun", concurrency: { limit: 2 } };
  expect((await first.request("PUT", "/task_type/db", type)).status).toBe(201);
  const count = async (query: string) =>
    Number(await (await first.request("GET", `/task/?${query}&count=true`)).json());

  for (let index = 0; index < total; index += 1) await nodes[index % 3].submit({ type: "db" });
  await eventually("the victim holds a permit", async () => {
    const { holders } = await (await first.request("GET", "/pool/db")).json();
    return holders.some(({ node }) => node === "badger");
  });
  await victim.kill("SIGKILL");
  expect(await count("states=SUCCESS")).toBeLessThan(total);
  await eventually("all succeed", async () => (await count("states=SUCCESS")) === total, 240_000);

  let running = 0;
  const marks = readFileSync(witness, "utf8").trim().split("\n");
  expect(Math.max(...marks.map((mark) => (running += mark === "+" ? 1 : -1)))).toBe(2);
  expect(marks.length).toBeGreaterThanOrEqual(2 * total);
});
