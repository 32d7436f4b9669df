/**
 * Goal: `blanket top` shows nodes and what runs and waits, in no more lines than the terminal has.
 * Method: a fake node behind real REST is looked at, and pages of made-up clusters are measured.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { renderTop } from "../../../../src/cli/top/render-top.ts";
import { takeSnapshot, type Cluster } from "../../../../src/cli/top/snapshot.ts";
import { createClient } from "../../../../src/client/client.ts";
import { startRest, type Rest } from "../../../support/rest.ts";
import { shownTask } from "../../../support/shown.ts";

const now = Date.parse("2026-11-24T10:10:00.000Z");

let rest: Rest;
let cluster: Cluster;
beforeAll(async () => {
  rest = await startRest();
  const createdAt = "2026-11-24T10:09:00.000Z";
  const startedAt = "2026-11-24T10:09:30.000Z";
  const more = { createdAt, startedAt, node: "rabbit", state: "RUNNING" } as const;
  rest.control.put(shownTask({ id: "bbbbbbbb-0000-8000-8000-000000000001", ...more }));
  const client = createClient({ url: rest.url });
  cluster = await takeSnapshot(client);
  client.close();
});
afterAll(() => rest.stop());

test("what runs, is held and waits is asked for", () => {
  expect(rest.control.lists.map(({ filter }) => filter.states)).toEqual([
    ["RUNNING", "CLAIMED"],
    ["HELD"],
    ["WAITING"],
    ["BLOCKED"],
  ]);
});

describe("a page", () => {
  const wide = { columns: 120, colour: false, now, rows: 24 };

  test("has a sum, nodes and tasks", () => {
    const nodes = cluster.nodes.slice(0, 1);
    const groups = cluster.groups.slice(0, 1).map((group) => ({ ...group, count: 1_204 }));
    expect(renderTop({ nodes, groups }, wide)).toEqual([
      "1,204 running · 1 of 2 slots free on 1 node",
      "",
      "NODE    STATE  FREE SLOTS  LOAD            SEEN",
      "rabbit  alive  1 of 2      0.00 0.00 0.00  10m",
      "",
      "ID        NAME  STATE    NODE    AGE  RAN",
      "bbbbbbbb  env   RUNNING  rabbit  60s  30s",
      "and 1,203 more",
    ]);
    expect(renderTop({ nodes, groups: [] }, wide)[0]).toMatch(/^no running or waiting tasks · /);
  });

  test.each([1, 2, 5, 9, 24])("of %i rows has no more lines than that", (rows) => {
    const tasks = Array.from({ length: 40 }, (_, index) =>
      shownTask({ id: `${index + 10}bbbbbb-0000-8000-8000-000000000001` }),
    );
    const nodes = Array.from({ length: 20 }, () => cluster.nodes).flat();
    const groups = [{ word: "waiting", tasks, count: 1_204 }];
    const lines = renderTop({ nodes, groups }, { ...wide, columns: 60, rows });
    expect(lines).toHaveLength(rows);
    for (const line of lines) expect(line.length).toBeLessThanOrEqual(60);
  });
});
