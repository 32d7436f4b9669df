import { expect, test } from "vitest";

import { explainWait } from "../../../../src/cli/groups/explain.ts";
import { renderPool } from "../../../../src/cli/pools/render.ts";
import { taskSentence } from "../../../../src/cli/present/sentence.ts";
import { renderWhy } from "../../../../src/cli/present/why.ts";
import type { Client } from "../../../../src/client/client.ts";
import { describePausedType, type PoolView } from "../../../../src/core/pool/view.ts";
import { poolFindings } from "../../../../src/present/health/cluster.ts";
import { shownTask } from "../../../support/shown.ts";

const screen = { columns: undefined, colour: false, now: 0 };
const whyOf = (fields) => ({ task: shownTask(fields), summary: "", nodes: [], tagsToRun: null });
const paused = describePausedType("render");
const pool: PoolView = {
  name: "db",
  limit: 1,
  declaredLimit: null,
  overridden: true,
  per: null,
  rate: null,
  types: [],
  tables: [],
  holders: [],
  waiting: 0,
  waiters: [],
  held: null,
};

test("why gives the reason of an array that has no members yet", async () => {
  const counts = { succeeded: 0, failed: 0, cancelled: 0, skipped: 0, running: 0, waiting: 2 };
  const group = { kind: "array", total: 2, ...counts, maxParallel: 1, gang: null };
  const client = { tasks: async () => [] } as unknown as Client;
  const why = whyOf({ group, reason: `2 waiting; ${paused}` });
  expect(await explainWait(client, why, screen)).toContain("blanket resume type render");
});

test("why mentions a cleanup that has not ended", () => {
  const cleanups = [{ attempt: 1, id: "9ab03c11".repeat(3), state: "WAITING" }];
  expect(renderWhy(whyOf({ state: "STOPPED", cleanups }), screen)).toContain("why 9ab03c11");
});

test("a waiting task gets one hint", () => {
  expect(taskSentence(shownTask({ reason: paused }), 0)).toMatch(/resume type render\)$/);
});

test("pool show lists the types' tables only if they differ", () => {
  const a = { type: "a", limit: 1, rate: null, per: null };
  const shown = (b) => renderPool({ ...pool, types: ["a", "b"], tables: [a, b] }, screen);
  expect(shown({ ...a, type: "b" })).not.toContain("differ");
  expect(shown({ ...a, type: "b", limit: 3, per: "C" })).toMatch(/differ.*limit 3, per C/s);
  expect(renderPool(pool, screen)).not.toContain("its types");
});

test("doctor reports permits that a lost node keeps", () => {
  const holder = { id: "9ab03c11", type: "a", name: null, node: "otter", value: null };
  const findings = (state, waiting, isStranded = false) =>
    poolFindings({ ...pool, waiting, holders: [{ ...holder, state }] }, () => isStranded);
  expect(findings("RUNNING", 1)).toEqual([]);
  expect(findings("HELD", 0)).toMatchObject([{ severity: "warning" }]);
  expect(findings("HELD", 1)).toMatchObject([
    { severity: "bad", command: "blanket cancel --force 9ab03c11" },
  ]);
  expect(findings("HELD", 1, true)).toMatchObject([{ command: "blanket recover" }]);
});
