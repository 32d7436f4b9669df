import { expect, onTestFinished, test } from "vitest";

import { callTool } from "../../../src/cli/mcp/offer.ts";
import { createClient } from "../../../src/client/client.ts";
import { startTestNode } from "../../support/node.ts";

test("an agent finds and reads the failed item 0 of a pack", async ({ signal }) => {
  const node = await startTestNode();
  onTestFinished(() => node.dispose());
  const client = createClient({ url: node.url });
  const call = async (name: string, given: object) =>
    (await callTool({ client, signal }, true, { name, arguments: given })).text;
  const environment = { DEFAULT_COMMAND: "i=$BLANKET_INDEX; echo frog$i | tee made; [ $i != 0 ]" };
  const array = { range: "0-2", pack: 3 };
  const { id: group } = await node.submit({ type: "bash_task", environment, array });
  await node.reaches(group, "ERROR");

  const { id, firstFailedItems } = JSON.parse(await call("list", { group, states: ["failed"] }));
  expect(firstFailedItems).toMatchObject([{ index: 0, item: "0" }]);
  const successes = { group: id, states: ["SUCCESS"], limit: 1 };
  expect(await call("list", successes)).toMatch(/"index":1.*\n.*cursor 2\]$/);
  expect(JSON.parse(await call("list", { ...successes, cursor: "2" })).index).toBe(2);
  expect(JSON.parse(await call("show", { id, index: "1" })).state).toBe("SUCCESS");
  expect(await call("logs", { id, index: "0" })).toBe("frog0\n");
  // The number could be a filler or an index.
  expect(await call("logs", { id, index: 0 })).toMatch(/^FIELD_INVALID/);
  expect(await call("logs", { id, index: "" })).toBe("frog0\nfrog1\nfrog2\n");
  expect(await call("logs", { id, index: "1", grep: "frog" })).toMatch(/^\w+ 1:stdout:1:frog1\n$/);
  expect(await call("files", { id, index: "0", path: "made" })).toBe("frog0\n");
  expect(await call("files", { id, index: "0" })).toContain('"made"');
  expect(await call("files", { id, index: "3" })).toMatch(/^FIELD_INVALID/);
});
