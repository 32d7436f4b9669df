/**
 * Goal: a node serves each item of a pack as it would serve a member.
 * Method: one `blanket node` with the real runner, over REST.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";

let node: TestNode;

beforeAll(async () => {
  node = await startTestNode();
});

afterAll(() => node.dispose());

const text = async (path: string) => (await node.request("GET", path)).text();
const json = async (path: string) => JSON.parse(await text(path));

async function start(command: string, fields: object = {}): Promise<string> {
  const environment = { DEFAULT_COMMAND: `i=$BLANKET_INDEX; ${command}` };
  const array = { range: "1-3", pack: 3 };
  const { id } = await node.submit({ type: "bash_task", environment, array, ...fields });
  await eventually("it has a pack", async () => (await json(`/task/?parent=${id}`)).length > 0);
  return (await json(`/task/?parent=${id}`))[0].id;
}

test("an item has its own view, logs, attempts and files", async () => {
  const command = `echo $i.$BLANKET_ATTEMPT; echo e$i >&2
    case $i in 1) echo x > made;; 2) exit 3;; 3) seq 99999;; esac`;
  const id = await start(command, { retries: 1 });
  await text(`/task/${id}?wait=20s`);
  const items = await json(`/task/${id}/items?logs=true`);
  const failure = { index: 2, exitCode: 3, cause: "exit-code", attempt: 2 };
  expect(items).toMatchObject([{ state: "SUCCESS", task: id }, failure, { item: "3" }]);
  expect(items[1].log).toContainEqual({ kind: "bytes", stream: "stdout", data: btoa("2.2\n") });
  expect(items[2].log).toBeUndefined();
  expect(await json(`/task/${id}?item=2`)).toMatchObject(failure);
  expect(await text(`/task/${id}/log/raw?item=2`)).toBe("2.2\n");
  expect(await text(`/task/${id}/log/raw?item=2&attempt=1&offset=1`)).toBe(".1\n");
  expect(await text(`/task/${id}/log/tail?item=3&n=1&stream=stdout`)).toBe("99999\n");
  expect(await text(`/task/${id}/log/search?item=2&text=e`)).toContain('"line":1,"text":"e2"');
  expect(await text(`/task/${id}/log/find?item=2&attempt=1&text=2.1`)).toContain(
    '{"total":1,"skipped":0,"places":[{"stream":"stdout","from":0,"to":4,"position":"0-0"}]}',
  );
  expect(await text(`/results/${id}/made?item=1`)).toBe("x\n");
  expect(await json(`/results/${id}/?item=2`)).toMatchObject([{ sizeBytes: 3 }, { sizeBytes: 4 }]);
  for (const query of ["item=4", "item=1&attempt=2"])
    expect((await node.request("GET", `/task/${id}/log?${query}`)).status).toBe(404);
});

test("a follower waits for its item, and ends before the pack does", async () => {
  const gate = join(await tempDirectory(), "gate");
  const id = await start(`echo out$i; until [ -e ${gate}$i ]; do sleep 0.02; done`);
  const stream = await node.request("GET", `/task/${id}/log?item=2&follow=true`);
  writeFileSync(`${gate}1`, "");
  await eventually("it runs", async () => (await text(`/task/${id}/log/raw?item=2`)) !== "");
  expect(await json(`/task/${id}/items`)).toMatchObject(
    ["SUCCESS", "RUNNING", "WAITING"].map((state) => ({ state })),
  );
  writeFileSync(`${gate}2`, "");
  expect((await stream.text()).match(/(?<=^data: ).*/gm)).toEqual(["out2", '{"state":"SUCCESS"}']);
  writeFileSync(`${gate}3`, "");
});
