/**
 * Goal: an unfinished task is imported once, paused, with voters of the new cluster.
 * Method: two clusters of whole engines in virtual time.
 */
import { expect, it } from "vitest";

import { parseImportedTaskBody } from "../../../../src/contract/rest/exported-task.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import type { ExportedTask } from "../../../../src/core/task/exported-task.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

async function* none() {}

async function exportAll(cluster, name: string) {
  return cluster.ask(name, async (control) => {
    const lines: ExportedTask[] = [];
    for await (const task of control.export({ isAll: true })) lines.push(task);
    return lines;
  });
}

async function source(fields = {}) {
  const hare = await startVirtualCluster({ hare: {} });
  const { id } = await hare.submit("hare", 3_600_000, fields);
  await hare.reaches("hare", id, "RUNNING");
  const [line] = await exportAll(hare, "hare");
  return { hare, line };
}

const importOn = (cluster, name: string, line: ExportedTask) =>
  cluster.ask(name, (control) => control.importUnfinished(line, none()));

it("a running task that two nodes import at once becomes one paused task", async () => {
  const { hare, line } = await source();
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {} });
  await cluster.pass(120_000);
  const results = [];
  for (const machine of [cluster.machines.rabbit, cluster.machines.otter]) {
    void machine
      .ask((control) => control.importUnfinished(line, none()))
      .then((result) => results.push(result));
  }
  await cluster.until("both imports end", async () => results.length === 2 || undefined);
  expect(results.filter(({ created }) => created)).toHaveLength(1);
  await cluster.pass(120_000);
  const copies = await exportAll(cluster, "badger");
  expect(copies).toMatchObject([{ state: "PAUSED", key: `import:${line.id}`, attempts: [] }]);
  expect(copies[0].voters).toHaveLength(3);

  for (const again of [line, copies[0]]) {
    expect(await importOn(hare, "hare", again)).toMatchObject({
      created: false,
      task: { id: line.id },
    });
  }
  await cluster.ask("badger", (control) => control.resume(copies[0].id));
  await cluster.reaches("rabbit", copies[0].id, "RUNNING");
  expect(await importOn(cluster, "otter", line)).toMatchObject({ created: false });
});

it("a keyed task keeps its id, its checkpoint and fields that this version does not know", async () => {
  const { line } = await source({ key: "nightly" });
  const { decided } = line.record;
  const record = {
    ...line.record,
    decided: { ...decided, spec: { ...decided.spec, future: "kept" } },
    checkpoint: { attempt: 3, number: 7, text: "row 12" },
  };
  const cluster = await startVirtualCluster({ rabbit: {} });
  await importOn(cluster, "rabbit", { ...line, record });
  expect(await exportAll(cluster, "rabbit")).toMatchObject([
    {
      id: line.id,
      state: "PAUSED",
      record: { decided: { spec: { future: "kept" } }, checkpoint: { attempt: 0, text: "row 12" } },
    },
  ]);
});

it("a key that belongs to a different task is refused", async () => {
  const { line } = await source({ key: "nightly" });
  const cluster = await startVirtualCluster({ rabbit: {} });
  await cluster.submit("rabbit", 10, { key: "nightly", tags: ["other"] });
  await expect(importOn(cluster, "rabbit", line)).rejects.toMatchObject({ code: "KEY_REUSED" });
});

it("a line is refused without all=true, in a later format, or with an unsafe upload", async () => {
  const { line } = await source();
  const { decided } = line.record;
  const withFile = (path: string, sha256: string) => {
    const spec = { ...decided.spec, files: [{ path, sha256, sizeBytes: 1 }] };
    return { ...line, record: { ...line.record, decided: { ...decided, spec } } };
  };
  const hash = "0".repeat(64);
  expect(parseImportedTaskBody(withFile("a/b", hash), true).record.id).toBe(line.id);
  expect(() => parseImportedTaskBody(line)).toThrow("all=true");
  for (const body of [{ ...line, format: 3 }, withFile("../a", hash), withFile("a", "../a")]) {
    expect(() => parseImportedTaskBody(body, true)).toThrow("not an exported task");
  }
});

it("a schedule does not skip its ticks for a run that was imported paused", async () => {
  const task = {
    type: "plain",
    environment: environmentOf(3_600_000, [0], false),
    tags: [],
    files: [],
  };
  const definition = { ...scheduleDefaults, when: "@every 4s", task };
  const [hare, mole] = [
    await startVirtualCluster({ hare: {} }),
    await startVirtualCluster({ mole: {} }),
  ];
  await hare.ask("hare", (control) => control.setSchedule("long", { definition }, "test"));
  await hare.pass(5_000);
  await importOn(mole, "mole", (await exportAll(hare, "hare"))[0]);
  await mole.ask("mole", (control) => control.setSchedule("long", { definition }, "test"));
  await mole.pass(5_000);
  expect(mole.starts("mole")).toBe(1);
});
