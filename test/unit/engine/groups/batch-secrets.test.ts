/**
 * Goal: a batch shows no password that a single item would hide.
 * Method: whole engines in virtual time.
 */
import { describe, expect, test } from "vitest";

import { plannedCommands } from "../../../../src/cli/groups/dry-run.ts";
import { startBatchCluster as start } from "../../../support/batch-cluster.ts";

test.each([
  { kind: "list", items: ["https://a.test/", "https://ada:hunter2@b.test/"] },
  { kind: "list", items: ["https://ada:hunter2@b.test/", "https://a.test/"] },
  { kind: "matrix", axes: [{ name: "API_KEY", values: ["sk-0123456789abcdef0123"] }] },
])("a batch of a $kind with a hidden value is refused, as no list is masked", async (items) => {
  const { job } = await start();
  const error = await job("work", { array: { items, batch: 2 } }).catch((caught) => caught);
  expect(error).toMatchObject({ code: "FIELD_INVALID", details: { field: "array" } });
  expect(error.message).not.toMatch(/hunter2|0123456789/);
});

describe("a password in a batch", () => {
  const url = "https://ada:hunter2@b.test/";
  const refusal = { code: "FIELD_INVALID", details: { field: "array" } };
  const step = (each: string) => `[steps]\nwork = { command = "work", each = ${each}, batch = 2 }`;

  test("is refused in a file of items, a retry, a step and a dry run", async () => {
    const { job, ended, upload, retryWith, workflow } = await start();
    const items = { kind: "file", path: "list" } as const;
    const files = [await upload("list", `a\n${url}\n`)];
    await expect(job("work", { files, array: { items, batch: 2 } })).rejects.toMatchObject(refusal);
    const clean = { files: [await upload("list", "a\n")], array: { items, batch: 2 } };
    const group = await ended(await job("work", clean));
    await expect(retryWith(group, { items, edit: { files } })).rejects.toMatchObject(refusal);
    await expect(workflow(step(`["a", "${url}"]`))).rejects.toMatchObject(refusal);
    const sheet = { files: [await upload("s.csv", `id,from\na,${url}\n`)] };
    await expect(workflow(step('{ file = "s.csv" }'), sheet)).rejects.toMatchObject(refusal);
    const array = { matrix: { FROM: ["a", url] }, batch: 2 };
    expect(() => plannedCommands(["work"], { array })).toThrow(expect.objectContaining(refusal));
  });

  test("is masked in the batch's name if it is too short to be refused", async () => {
    const { job, ended, upload, current, batches } = await start();
    const files = [await upload("s.csv", "DB_PASSWORD,N\nhunter2,1\nother,2\n")];
    const array = { items: { kind: "file", path: "s.csv" }, batch: 2 };
    const group = await ended(await job("work", { files, array }));
    expect([await current(group), await batches()]).toEqual([
      ["1:*** and 1 more"],
      ["hunter2 other"],
    ]);
  });

  test("fails a step that reads its items when it is due", async () => {
    const { workflow, ended, runs, steps } = await start();
    const environment = { FROM: `a ${url}` };
    const run = await ended(await workflow(step('{ variable = "FROM" }'), { environment }));
    expect([await steps(run), runs]).toEqual([{ work: "ERROR" }, []]);
    expect(JSON.stringify(run)).not.toContain("hunter2");
  });
});
