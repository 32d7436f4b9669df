import { hash } from "node:crypto";

import { execa } from "execa";

import { dayOf, type Sheet, sheetId } from "../../../src/core/hours/sheet.ts";
import type { OwnerHours } from "../../../src/core/hours/view.ts";
import { launcherOf } from "../bench-node.ts";
import { withCluster } from "../cluster/with-cluster.ts";
import type { Figure, Row } from "../figure.ts";
import { median } from "../statistics.ts";

const writers = 20;
const days = 365;
const owners = Array.from({ length: 50 }, (_, index) => `owner-${index}`);

export const hours: Figure = {
  id: "hours",
  title: "A year's hours of 50 owners on 20 nodes",
  measure: ({ quick, sizes }) =>
    withCluster(3, 1, async (nodes, growTo) => {
      await growTo(sizes?.[0] ?? (quick ? 3 : writers));
      await restoreYear(nodes[0]?.url ?? "");
      const url = nodes.at(-1)?.url ?? "";
      const list = (...flags: string[]) =>
        execa(launcherOf(undefined), ["ls", "owners", "--since", "365d", "--url", url, ...flags]);
      const listed = JSON.parse((await list("--json")).stdout) as readonly OwnerHours[];
      const total = listed.reduce((sum, { gpuHours }) => sum + gpuHours, 0);
      if (total !== writers * days * owners.length) throw new Error(`It listed ${total} hours.`);
      const live = `${nodes.length} live nodes`;
      return [
        await timed(`GET /owner/hours, ${live}`, () => send(`${url}/owner/hours`, {})),
        await timed(`ls owners --since 365d, ${live}`, list),
      ];
    }),
};

async function timed(what: string, act: () => Promise<unknown>): Promise<Row> {
  const timesMs: number[] = [];
  for (let round = 0; round < 7; round += 1) {
    const since = performance.now();
    await act();
    timesMs.push(performance.now() - since);
  }
  return { what, value: median(timesMs), unit: "ms", budget: { atMost: 1_000 } };
}

const sha256Of = (data: string | Uint8Array): string => hash("sha256", data);

/** The worst case: every owner has used every node on every day. */
async function restoreYear(url: string): Promise<void> {
  const ms = owners.map(() => 3_600_000);
  const sheets = Array.from({ length: writers * days }, (_, index): Sheet => {
    const day = dayOf(Date.now()) - (index % days);
    const id = sheetId(sha256Of, String(index));
    return { id, version: 1, day, createdOn: day, owners, cpuMs: ms, gpuMs: ms };
  });
  const body = JSON.stringify(sheets);
  const sha256 = sha256Of(body);
  const header = { format: 1, version: "", at: 0, nodes: [], hours: { format: 1, sha256 } };
  const post = (path: string, fields: object) =>
    send(url + path, { method: "POST", body: JSON.stringify({ header, ...fields }) });
  await post("/restore", { requires: [] });
  const headers = { "content-type": "application/octet-stream" };
  await send(`${url}/blob/${sha256}`, { method: "PUT", headers, body });
  await post("/restore/entries", { entries: [], isLast: true });
}

async function send(url: string, request: RequestInit): Promise<void> {
  const response = await fetch(url, request);
  const text = await response.text();
  if (!response.ok) throw new Error(`${url} returned ${text}`);
}
