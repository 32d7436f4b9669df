import { Readable } from "node:stream";

import { expect } from "vitest";

import { tarOf } from "../../src/archive/pack.ts";
import { startDataCluster } from "./data-cluster.ts";

export type Texts = Record<string, string>;

/** A virtual cluster with shortcuts for batches, and for retries with new items. */
export async function startBatchCluster(names = ["rabbit"]) {
  const lab = await startDataCluster(names);
  const { runs, runsOf, read, ended, at, upload } = lab;
  /** The items of each command with this label, in order. */
  async function batches(label = "work"): Promise<string[]> {
    const texts = await Promise.all(
      runsOf(label).map(
        async (run) => (await read(run, "blanket.batch")) ?? run.environment["BLANKET_ITEM"],
      ),
    );
    return texts
      .map((text) => text.replaceAll("\0", " ").trim().replaceAll(/\S*\//g, ""))
      .toSorted();
  }
  return {
    ...lab,
    batches,
    async again(group, options = {}, state = "SUCCESS") {
      runs.length = 0;
      const { steps } = await lab.retryWith(group, options);
      const view = await ended(group);
      expect(view.state, view.reason).toBe(state);
      return { steps, view, ran: await batches() };
    },
    async tree(path: string, files: Texts) {
      const entries = Object.entries(files).map(([name, text]) => ({
        kind: "file" as const,
        path: name,
        isExecutable: false,
        sizeBytes: text.length,
        read: () => Readable.from([Buffer.from(text)]),
      }));
      return { path, unpack: true, ...(await at((control) => control.upload(tarOf(entries)))) };
    },
    async checksums(files: Texts) {
      const lines = [];
      for (const [path, text] of Object.entries(files))
        lines.push(`${(await upload(path, text)).sha256}  ${path}\n`);
      return {
        items: { kind: "uploads", path: "list" } as const,
        files: [await upload("list", lines.join(""))],
      };
    },
    /** As `index:item`. */
    async current(group, filter = {}, node?: string) {
      const members = await lab.members(group, { ...filter, retried: false }, node);
      return members
        .toSorted((a, b) => a.index - b.index)
        .map(({ index, item }) => `${index}:${item}`);
    },
  };
}
