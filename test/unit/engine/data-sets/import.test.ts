/** Goal: the node with a task's directory puts its results, and only while somebody asks for it. */
import { expect, it } from "vitest";

import { admin, startDataCluster } from "../../../support/data-cluster.ts";

/** The task ran on badger, and rabbit gets the requests. */
async function withModel() {
  const lab = await startDataCluster();
  const { id } = await lab.ended(await lab.job("ft", { tags: ["badger"] }));
  const store = lab.machines["badger"].data();
  store.results.set("weights", Buffer.from("0123456789"));
  const ask = (actor = admin) =>
    lab.at((control) => control.importData(actor, { name: "bert", task: id }), "rabbit");
  async function finish(actor = admin) {
    for (;;) {
      const state = await ask(actor);
      if (state.state === "done") return state;
    }
  }
  return { lab, store, ask, finish };
}

it("makes no version after its caller has left, and a later call completes it", async () => {
  const { lab, ask, finish } = await withModel();
  expect(await ask()).toMatchObject({ state: "copying", node: "badger" });
  await lab.pass(90_000);
  await expect(lab.version("bert")).rejects.toMatchObject({ code: "DATA_UNKNOWN" });
  const { version } = await finish();
  expect(version).toMatchObject({ version: 1, bytes: 10 });
  expect(version.keepers).toContain("badger");
});

it.each(["9876543210", "01234", "0123456789ab"])("reports a change to %s", async (content) => {
  const { store, finish } = await withModel();
  const { listResults } = store;
  store.listResults = (query) =>
    listResults(query).finally(() => store.results.set("weights", Buffer.from(content)));
  await expect(finish()).rejects.toMatchObject({
    code: "UPLOAD_INVALID",
    details: { path: "weights" },
  });
  expect((await finish()).version).toMatchObject({ version: 1, bytes: content.length });
});

it("acts for its caller, and needs the task's node", async () => {
  const { lab, ask, finish } = await withModel();
  const ada = { owner: "ada", scope: "submit", own: true } as const;
  expect((await finish(ada)).version.createdBy).toBe("ada");
  await expect(ask({ ...ada, owner: "bob" })).rejects.toMatchObject({ code: "SCOPE_EXCEEDED" });
  lab.machines["badger"].killDaemon();
  await expect(ask(ada)).rejects.toMatchObject({ code: "NODE_AWAY" });
});
