/**
 * Goal: retries of the items in packs end, and look, like those of members.
 * Method: one `blanket node` with the real runner.
 *
 * @module-tag smoke
 */
import { afterAll, beforeAll, expect, test } from "vitest";

import { type Client, createClient } from "../../../src/client/client.ts";
import type { MembersView } from "../../../src/core/group/view.ts";
import { createCli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";

let node: TestNode;
let client: Client;

beforeAll(async () => {
  node = await startTestNode();
  client = createClient({ url: node.url });
});

afterAll(() => node.dispose());

function submit(command: string, array: object, fields: object = {}) {
  const environment = { DEFAULT_COMMAND: `case $BLANKET_ITEM in ${command};; esac` };
  return node.submit({ type: "bash_task", environment, array, ...fields });
}

const letters = { SUCCESS: "s", ERROR: "f", SKIPPED: ".", RUNNING: "r", WAITING: "w" };

async function statesOf(id: string): Promise<string> {
  const view = (await (await node.request("GET", `/task/${id}/members`)).json()) as MembersView;
  return view.members.map(({ state }) => letters[state]).join("");
}

test.each([
  ["1|2", 1, ["f.....", ".f....", "f.ssss"]],
  ["2|4", 2, ["sfsf..", "sfsfss"]],
  // Without packs, the first retry would skip item 2, and the second one item 4.
  ["2|4", 1, ["sf....", "sfsf..", "sfsfss", "sfs.ss"]],
])("retries get past the items %s with a limit of %i", async (bad, maxFailures, rounds) => {
  const array = { range: "1-6", pack: 3, maxParallel: 1, maxFailures };
  const { id } = await submit(`${bad}) false`, array);
  for (const [round, states] of rounds.entries()) {
    if (round > 0) await createCli(node.url).output("retry", id);
    await client.wait(id);
    expect(await statesOf(id)).toBe(states);
  }
});

test("an item waits for its automatic retry while the next one runs", async () => {
  const { id } = await submit("2) false;; 3) sleep 600", { range: "1-4", pack: 4 }, { retries: 1 });
  await eventually("the third item runs", async () => (await statesOf(id))[2] === "r");
  expect(await statesOf(id)).toBe("swrw");
  await createCli(node.url).output("cancel", id);
});
