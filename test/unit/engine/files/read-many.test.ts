/**
 * Goal: a list of reads gets one answer for each, in order, whatever the other nodes can do.
 * Method: whole engines in virtual time, with files in memory.
 */
import { gunzipSync } from "node:zlib";

import { expect, it } from "vitest";

import { BlanketError } from "../../../../src/core/errors.ts";
import { manyReadsFeature, supportedFeatures } from "../../../../src/core/features.ts";
import { limits } from "../../../../src/core/limits.ts";
import type { Read, ReadAnswer, Wanted } from "../../../../src/core/peer/reads.ts";
import { longLog, startCopyCluster, textOf } from "../../../support/copy-cluster.ts";
import { taskIdAt } from "../../../support/stored.ts";

const archive: Wanted = { kind: "archive", part: {} };
const stdout: Wanted = { kind: "lines", streams: ["stdout"] };

const admitAll: (read: Read) => Promise<void> = async () => undefined;

async function start() {
  const cluster = await startCopyCluster();
  const here = await cluster.run("rabbit", [0]);
  const retried = await cluster.run("otter", [1, 0], { type: "stubborn" });
  const failed = await cluster.run("badger", [1]);
  await cluster.pass(5_000);
  const read = (reads: readonly Read[], wanted: Wanted, admit = admitAll) =>
    cluster.ask("rabbit", async (control) => {
      const { signal } = new AbortController();
      const text = await textOf(control.readMany({ reads, wanted }, admit, signal));
      const lines = text.split("\n").slice(0, -1);
      const answers = lines.map((line) => JSON.parse(line) as ReadAnswer<{ text?: string }>);
      expect(answers.map(({ id }) => id)).toEqual(reads.map(({ id }) => id));
      return answers;
    });
  return { cluster, here, retried, failed, read };
}

function summary({ archive: base64, error }: ReadAnswer): string | undefined {
  if (base64 === undefined) return error?.code;
  return /report \d/.exec(gunzipSync(Buffer.from(base64, "base64")).toString())?.[0];
}

it("merges the answers of several nodes, and names each task that it cannot read", async () => {
  const { here, retried, failed, read } = await start();
  const reads = [
    { id: retried, attempt: 1 },
    { id: retried, attempt: 3 },
    { id: here },
    { id: taskIdAt(1) },
    { id: failed },
    { id: retried },
  ];
  async function admit({ id }: Read): Promise<void> {
    if (id === failed) throw new BlanketError("SCOPE_EXCEEDED", "it is private.");
  }
  expect((await read(reads, archive, admit)).map(summary)).toEqual([
    "report 1",
    "FILE_UNKNOWN",
    "report 1",
    "TASK_UNKNOWN",
    "SCOPE_EXCEEDED",
    "report 2",
  ]);
});

it("keeps the order of a list that takes several requests to one node", async () => {
  const { retried, read } = await start();
  const reads = Array.from({ length: 700 }, (_, n) => ({ id: retried, attempt: 1 + (n % 2) }));
  const answers = await read(reads, { kind: "lines", streams: ["stderr"] });
  expect(answers.map(({ events }) => events?.[0]?.text)).toEqual(
    reads.map(({ attempt }) => `attempt ${attempt}`),
  );
});

it("goes on without a node that has gone silent, and marks a log's kept end", async () => {
  const { cluster, here, retried, failed, read } = await start();
  cluster.machines.badger.cutPower();
  const reads = [{ id: failed }, { id: here }, { id: retried }];
  expect((await read(reads, archive)).map(summary)).toEqual(["NODE_AWAY", "report 1", "report 2"]);
  const [end, whole] = await read(reads, { kind: "bytes", streams: ["stdout"] });
  expect(end).toMatchObject({ isTailOnly: true, events: { 0: { kind: "cut" } } });
  expect(whole).not.toHaveProperty("isTailOnly");
});

it("reads from a node without the feature through the messages for one task", async () => {
  const { cluster, here, retried, read } = await start();
  const { otter } = cluster.machines;
  otter.killDaemon();
  otter.install(supportedFeatures.filter((name) => name !== manyReadsFeature));
  await cluster.start("otter");
  await cluster.pass(10_000);
  const reads = [{ id: retried, attempt: 1 }, { id: here }, { id: retried }];
  expect((await read(reads, archive)).map(summary)).toEqual(["report 1", "report 1", "report 2"]);
});

it("sends no part of a result that is too large", async () => {
  const { cluster, here, retried, read } = await start();
  const huge = longLog.repeat(Math.ceil(limits.readSearchBytesMax / longLog.length) + 1);
  cluster.machines.otter.files().write(retried, "blanket.stdout.log", huge);
  const search: Wanted = { kind: "search", streams: ["stdout"], text: "line 2999" };
  for (const wanted of [stdout, search]) {
    const [large, small] = await read([{ id: retried }, { id: here }], wanted);
    expect(large).toEqual({ id: retried });
    expect(small?.events?.findLast(({ text }) => text)).toMatchObject({ text: "line 2999" });
  }
});
