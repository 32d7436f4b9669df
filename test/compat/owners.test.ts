/** A node of 0.2.0 works beside tasks with owners, and never accepts a token with limits. */
import { userInfo } from "node:os";

import { expect, onTestFinished, test } from "vitest";

import { joinTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { type Build, current, releasesSince, startNode, withinMs } from "./support/builds.ts";
import { call, getText, script } from "./support/requests.ts";

test("a node of 0.2.0 keeps owners and actions, and rejects an `own` token", async () => {
  const environment = { BLANKET_NAME: "rabbit", BLANKET_SLOTS: "1" };
  let old = await startNode(releasesSince("0.2.0")[0] as Build, { environment });
  onTestFinished(() => old.dispose());
  const otter = await joinTestCluster(old, { name: "otter", args: ["--slots", "1"] });
  onTestFinished(() => otter.dispose());
  const owner = userInfo().username;

  // The first two members wait for each other, so they need both nodes.
  const meet = `cd '${await tempDirectory()}'; touch $BLANKET_ITEM; until [ $(ls | wc -l) -gt 1 ]; do sleep 0.1; done`;
  const array = await otter.submit(script(meet, { array: { range: "1-6" } }));
  for (const node of [old, otter]) await node.reaches(array.id, "SUCCESS");
  const members = await call(otter, "GET", `/task/?parent=${array.id}`);
  expect(new Set(members.map((task) => `${task.owner} ${task.node}`))).toEqual(
    new Set([`${owner} rabbit`, `${owner} otter`]),
  );
  const { id } = await otter.submit(script("true", { tags: ["nowhere"] }));
  await call(otter, "PUT", `/task/${id}/cancel`);
  await old.reaches(id, "STOPPED");
  for (const limit of [{ user: "one" }, { own: true }, { maxPriority: 0 }]) {
    const create = (node) => call(node, "POST", "/token/", { scope: "submit", ...limit });
    await expect(create(otter)).rejects.toThrow("FEATURE_UNSUPPORTED");
    await expect(create(old)).rejects.toThrow("returned 400");
  }

  await old.kill("SIGTERM");
  const firstLog = old.output();
  const request = { name: "student", scope: "submit", own: true };
  const { token } = await eventually("the token is created", () =>
    call(otter, "POST", "/token/", request).catch(() => false),
  );
  const headers = { authorization: `Bearer ${token}` };
  const status = async () => (await fetch(`${old.url}/task/`, { headers })).status;
  old = await old.restart();
  const hasToken = async () => (await getText(old, "/token/")).includes("student");
  await eventually("rabbit has the token", hasToken, withinMs);
  expect(await status()).toBe(401);
  expect(firstLog + old.output() + otter.output()).not.toContain("conflicting facts");

  // Alone after its upgrade, the node can show only what 0.2.0 has stored.
  for (const node of [otter, old]) await node.kill("SIGTERM");
  old = await old.restart([], [current.launcher]);
  expect(await old.task(id)).toMatchObject({
    owner,
    actions: [{ action: "cancelled", by: owner }],
  });
  expect(await status()).toBe(200);
});
