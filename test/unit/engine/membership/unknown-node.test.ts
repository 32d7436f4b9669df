/**
 * Goal: a record can name a node that is not a known member yet, as during a join. A request that
 * needs this node says that it is away, and never succeeds with nothing.
 * Method: whole engines in virtual time. A node is off, and the others lose their entries for it.
 */
import { expect, test } from "vitest";

import { forgetMember } from "../../../support/address-book.ts";
import { names, others, startCopyCluster } from "../../../support/copy-cluster.ts";
import { range } from "../../../support/group-cluster.ts";

const away = { code: "NODE_AWAY" };
const { signal } = new AbortController();

async function forget(cluster, unknown, remaining = others(unknown)) {
  const { machines } = cluster;
  await cluster.pass(3_000);
  for (const name of names) machines[name].killDaemon();
  for (const name of remaining) forgetMember(machines[name], machines[unknown]);
  await cluster.start(...remaining);
  await cluster.pass(5_000);
  const nodes = await cluster.ask(remaining[0], (control) => control.nodes());
  expect(nodes.map(({ name }) => name)).not.toContain(unknown);
}

test("its tarballs and logs are away", async () => {
  const cluster = await startCopyCluster();
  const at = (act) => cluster.ask("rabbit", act);
  const id = await cluster.run("badger", [0]);
  const array = await cluster.submit("rabbit", 10, { ...range(2, { pack: 2 }), tags: ["badger"] });
  await cluster.reaches("rabbit", array.id, "SUCCESS");
  const [pack] = (await at((control) => control.members(array.id, {}))).members;
  await forget(cluster, "badger");

  const search = { streams: ["stdout"], text: "line" };
  for (const [what, act] of Object.entries({
    item: (control) => control.outputOf({ index: 1 }).archive(pack.task, undefined, signal),
    filtered: (control) => control.archive(id, undefined, signal, { exclude: ["out"] }),
    changed: (control) => control.archive(id, undefined, signal, { changed: true }),
    search: async (control) => Array.fromAsync(await control.searchLog(id, search, signal)),
  }))
    await expect(at(act), what).rejects.toMatchObject(away);
});

test("a tail that it keeps is away, and not gone", async () => {
  const cluster = await startCopyCluster();
  const id = await cluster.run("badger", [3]);
  const [keeper] = await cluster.copies("badger", id, 1, "tail");
  const remaining = others("badger", keeper);
  await cluster.pass(3_000);
  cluster.machines[keeper].killDaemon();
  await cluster.remove("badger", remaining[0]);
  await forget(cluster, keeper, remaining);
  await expect(cluster.log(remaining[0], id)).rejects.toMatchObject(away);
});

test("its running task cannot be entered or measured, and it has no evacuation", async () => {
  const cluster = await startCopyCluster();
  const at = (act) => cluster.ask("rabbit", act);
  const { id } = await cluster.submit("rabbit", 3_000_000, { tags: ["badger"] });
  await cluster.reaches("rabbit", id, "RUNNING");
  await forget(cluster, "badger");

  const call = { verb: "exec", idOrPrefix: id, by: "ada", owner: "ada", isAdmin: true, signal };
  await expect(at((control) => control.openStream(call))).rejects.toMatchObject(away);
  const usage = await at((control) => control.usage([id]));
  expect(usage).toEqual({ tasks: [], missingNodes: [expect.any(String)] });
  // The caller names this node, so it is refused like any name that no member has.
  const progress = at((control) => control.evacuationProgress(cluster.machines.badger.nodeId()));
  await expect(progress).rejects.toMatchObject({ code: "NODE_UNKNOWN" });
});
