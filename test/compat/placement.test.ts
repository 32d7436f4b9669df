/** Three real nodes with four GPUs each and a small one. One dies, and returns as the release. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { release, withinMs } from "./support/builds.ts";
import { script } from "./support/requests.ts";

const names = ["rabbit", "otter", "badger"];
const gpus = (count, more = {}) => ({ resources: { gpus: count }, ...more });

async function startLab() {
  const config = join(await tempDirectory(), "blanket.toml");
  writeFileSync(config, "slots = 16\nresources = { gpus = 4 }\n");
  const args = ["--config", config];
  const [small, ...large] = await startTestCluster([
    { name: "wren", args: ["--slots", "2"] },
    ...names.map((name) => ({ name, args })),
  ]);
  onTestFinished(() => Promise.all([small, ...large].map((node) => node.dispose())));
  const ids = [];
  async function submit(fields, node = small) {
    const { id } = await node.submit({ ...script("sleep 600"), timeout: 86_400, ...fields });
    ids.push(id);
    return id;
  }
  return {
    small,
    large,
    args,
    submit,
    /** Returns the nodes on which they run. */
    async run(count, fields, through = [small]) {
      const nodes = [];
      while (nodes.length < count) {
        const origin = through[nodes.length % through.length];
        nodes.push((await origin.reaches(await submit(fields, origin), "RUNNING")).node);
      }
      return nodes;
    },
    async clear() {
      for (const id of ids.toReversed()) await small.request("PUT", `/task/${id}/cancel`);
      for (const id of ids.splice(0))
        for (const node of large) await node.reaches(id, "STOPPED", "SUCCESS");
    },
    keeperOf: (id, except?: string) =>
      eventually(
        "one node keeps room",
        async () => {
          const { keptRoom } = await (await small.request("GET", `/task/${id}/why`)).json();
          const kept = keptRoom?.nodes;
          return kept?.length === 1 && kept[0].node !== except && kept[0].node;
        },
        withinMs,
      ),
  };
}

test("tasks are packed or spread, and one node keeps room", async () => {
  const { small, large, args, submit, run, clear, keeperOf } = await startLab();
  expect(new Set(await run(4, gpus(1), large)).size).toBe(1);
  await run(2, gpus(4));
  await clear();

  expect(new Set(await run(9, {}, [large[0]])).size).toBe(4);
  await clear();

  const blockers = {};
  for (const name of names) {
    blockers[name] = await submit(gpus(1, { tags: [`node:${name}`] }));
    await small.reaches(blockers[name], "RUNNING");
  }
  const whole = await submit(gpus(4));
  const first = await keeperOf(whole);
  const index = names.indexOf(first);
  await large[index].kill("SIGKILL");
  const second = await keeperOf(whole, first);
  expect(await run(3, gpus(1))).not.toContain(second);
  const waiting = await submit(gpus(1));
  const short = await submit(gpus(1, { ...script("true"), timeout: 300 }));
  expect((await small.reaches(short, "SUCCESS")).node).toBe(second);
  expect(await run(1, gpus(1, { preemptible: true }))).toEqual([second]);
  expect((await small.task(waiting)).state).toBe("WAITING");

  large[index] = await large[index].restart(args, [release.launcher]);
  // Both keep room for a moment. The one that gives it up takes the waiting task.
  const yielded = (await small.reaches(waiting, "RUNNING")).node;
  const keeper = await keeperOf(whole, yielded);
  expect(new Set([yielded, keeper])).toEqual(new Set([first, second]));
  await small.request("PUT", `/task/${blockers[keeper]}/cancel`);
  expect((await large[index].reaches(whole, "RUNNING")).node).toBe(keeper);
  await clear();
  await run(3, gpus(4), large);
  await clear();
});
