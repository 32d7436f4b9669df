import { text } from "node:stream/consumers";

import { expect } from "vitest";

import { expectAccessible, test, type WebNode } from "../../support/browser.ts";
import { bashTask } from "../../support/tasks.ts";

const smoke = { tags: ["smoke"] };

async function putResults(node: WebNode, name: string, command: string): Promise<void> {
  const { id } = await node.reaches((await node.submit(bashTask(command))).id, "SUCCESS");
  for (;;) {
    const response = await node.request("POST", `/data/${name}/import`, { task: id });
    expect(response.status).toBe(200);
    if ((await response.json()).state === "done") return;
  }
}

test("a data set is used by a task, browsed and removed", smoke, async ({ open, node }) => {
  const name = "web-cats";
  await putResults(node, name, "mkdir train; for n in $(seq 10 69); do echo $n > train/$n; done");
  await putResults(node, name, "echo frogs > labels.csv");
  const { id } = await node.submit({ ...bashTask("true"), data: [`${name}@1:in`] });
  await node.reaches(id, "SUCCESS");
  const page = await open(`tasks/${id}/details`);
  const click = (label: string) => page.getByRole("button", { name: label, exact: true }).click();
  const confirm = () => page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();

  await page.getByRole("link", { name: `${name}@1:in` }).click();
  await page.getByText("1–50 of 60").waitFor();
  await expectAccessible(page);
  await click("Next");
  await page.getByText("train/69").waitFor();
  await page.getByRole("searchbox").fill("train/42");
  const downloading = page.waitForEvent("download");
  await click("Download train/42");
  expect(await text(await (await downloading).createReadStream())).toBe("42\n");

  await click(`Remove ${name}@1`);
  await confirm();
  await page.getByText("labels.csv").waitFor();
  await page.getByRole("link", { name: "Data", exact: true }).click();
  await page.getByRole("row", { name }).getByText("6 B").waitFor();
  await page.getByRole("link", { name }).click();
  await click("Remove");
  await confirm();
  await page.getByText("blanket data put").waitFor();
});
