/**
 * Goal: a voter that has stopped answering, and that nobody has noticed yet, holds nothing up.
 * Method: three whole engines in virtual time, one of which is frozen while tasks are handed in.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it("the third voter is asked in place of one that is silent", async () => {
  const cluster = await startVirtualCluster({ rabbit: { slots: 6 }, otter: {}, badger: {} });
  const { rabbit, otter } = cluster.machines;
  otter.freezeDaemon();
  const plain = { type: "plain", environment: { RUNS_MS: "1" }, tags: [], files: [] };
  const submitted = Array.from({ length: 6 }, () =>
    rabbit.ask(async (control) => (await control.submit(plain, "test")).task.id),
  );
  await cluster.pass(1_200);
  const states = await Promise.all(
    submitted.map(async (id) => {
      const known = await id;
      return (await rabbit.ask((control) => control.find(known))).state;
    }),
  );
  expect(states).toEqual(submitted.map(() => "SUCCESS"));
  expect(await rabbit.ask((control) => control.nodes())).toContainEqual(
    expect.objectContaining({ name: "otter", state: "alive" }),
  );
});

it("an outcome that its node first hears of from a peer leaves no journal entry", async () => {
  let isSilent = false;
  const voice = (message) =>
    isSilent && message.answer?.kind === "register" ? undefined : message;
  const cluster = await startVirtualCluster({
    rabbit: { tags: ["here"] },
    otter: { voice },
    badger: { voice },
  });
  const { id } = await cluster.submit("rabbit", 1_000, { tags: ["here"] });
  await cluster.reaches("otter", id, "RUNNING");
  isSilent = true;
  await cluster.pass(1_100);
  await expect(cluster.ask("otter", (control) => control.cancel(id))).rejects.toMatchObject({
    code: "TRANSITION_ILLEGAL",
  });
  await cluster.reaches("rabbit", id, "SUCCESS");
  await cluster.pass(30_000);
  expect(cluster.machines.rabbit.disk().rows("journal")).toEqual([]);
});
