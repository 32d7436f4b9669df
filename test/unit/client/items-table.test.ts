import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test, vi } from "vitest";

import { itemRow } from "../../../src/client/files/download.ts";
import { createItemsTable } from "../../../src/client/files/items-table.ts";
import { earlierResults } from "../../../src/client/uploads/earlier-results.ts";
import { BlanketError } from "../../../src/core/errors.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

async function textWith(members) {
  const table = createItemsTable();
  const leaf = { task: { index: 1, step: null, state: "RUNNING", item: "=a" }, path: ["1"] };
  table.addArrayOf("id", leaf);
  table.add(leaf);
  const notices = [];
  const text = await table.text({ members }, { onNotice: (notice) => notices.push(notice) });
  return { lines: text.trim().split("\r\n").slice(1), notices };
}

test("the table has every page, and the state in which a member was saved", async () => {
  const page = async (_id, { offset }) => {
    const member = { index: offset + 1, state: "SUCCESS", item: "a", variables: { A: "-1" } };
    return { total: 2, members: [member] };
  };
  expect(await textWith(page)).toEqual({
    lines: ["1,RUNNING,a,-1", "2,SUCCESS,a,-1"],
    notices: [],
  });
});

test("both tables have a row for each item of a batch, from one listing", async () => {
  const batch = ["a", "b\t"].map((item) => ({ item, variables: { N: item.trim() } }));
  const member = { index: 1, state: "SUCCESS", item: "a and 1 more", variables: {}, batch };
  const client = { members: vi.fn(async () => ({ total: 1, members: [member] })) };
  const leaf = { task: { ...member, step: null }, path: ["1"] };
  const table = createItemsTable();
  table.addArrayOf("id", leaf);
  table.add(leaf);
  expect(itemRow(leaf, await table.batchOf(client, leaf))).toBe(
    "1\tSUCCESS\ta\n1\tSUCCESS\tb\\t\n",
  );
  expect(await table.text(client, {})).toBe(
    'folder,state,item,N\r\n1,SUCCESS,a,a\r\n1,SUCCESS,"b\t",b\r\n',
  );
  expect(client.members).toHaveBeenCalledOnce();
});

test.each(["NODE_SYNCING", "FILES_GONE"])("after %s it warns, and has no columns", async (code) => {
  const refuse = () => Promise.reject(new BlanketError(code, "no."));
  const expected = { lines: ["1,RUNNING,'=a"], notices: [{ kind: "warning" }] };
  expect(await textWith(refuse)).toMatchObject(expected);
});

test("results without a record are recognized beside their tables", async () => {
  const root = await tempDirectory();
  mkdirSync(join(root, "out/1"), { recursive: true });
  for (const name of ["1/blanket.stdout.log", "items.tsv", "blanket.items.csv"])
    writeFileSync(join(root, "out", name), "");
  expect(earlierResults(root, join(root, "out")).results).toMatch(/out$/);
});
