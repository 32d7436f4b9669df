import { expect, onTestFinished } from "vitest";

import { expectAccessible, test } from "../../support/browser.ts";

const smoke = { tags: ["smoke"] };

test("a paused type resumes, and its pool gets a higher limit", smoke, async ({ open, node }) => {
  const type = "web-pooled";
  await node.request("PUT", `/task_type/${type}`, {
    command: "sleep 600",
    concurrency: { limit: 1 },
  });
  const page = await open(`types/${type}`);
  const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
  await click("Pause");
  await page.getByText("No task of this type starts").waitFor();
  const tasks = [await node.submit({ type }), await node.submit({ type, name: "second" })];
  onTestFinished(async () => {
    for (const { id } of tasks) await node.request("PUT", `/task/${id}/cancel`);
    await node.request("DELETE", `/task_type/${type}`);
  });
  expect(tasks[0]?.reason).toContain("paused");
  await page.getByRole("link", { name: "Pools", exact: true }).click();
  await page
    .getByRole("row", { name: type })
    .getByRole("cell", { name: "2", exact: true })
    .waitFor();
  await page.getByRole("row", { name: type }).getByText("Type paused").waitFor();
  await page.goBack();
  await click("Resume");

  await page.getByRole("link", { name: "Pools", exact: true }).click();
  await page.getByRole("row", { name: type }).getByText("1 of 1").waitFor();
  await page.getByRole("link", { name: type }).first().click();
  await page.getByRole("row", { name: "Waiting" }).waitFor();
  await expectAccessible(page);
  await click("Change the limit");
  await page.getByLabel("Tasks at once").fill("2");
  await click("Save");
  await page.getByText("2 of 2").waitFor();
  await click("Reset the limit");
  await page.getByText("2 of 1").waitFor();
});

test("a pool that no type defines has no reset, and says if it is closed", async ({
  open,
  node,
}) => {
  const limit = "/pool/web-adhoc/limit";
  await node.request("PUT", limit, { limit: 1 });
  const task = {
    type: "bash_task",
    environment: { DEFAULT_COMMAND: "sleep 600" },
    pool: "web-adhoc",
  };
  const tasks = [await node.submit(task), await node.submit(task)];
  onTestFinished(async () => {
    for (const { id } of tasks) await node.request("PUT", `/task/${id}/cancel`);
    await node.request("DELETE", limit);
  });
  const page = await open("pools/web-adhoc");
  await page.getByRole("button", { name: "Change the limit" }).waitFor();
  expect(await page.getByRole("button", { name: "Reset the limit" }).count()).toBe(0);

  await node.request("DELETE", limit);
  await page.getByText("This pool grants no permits").waitFor();
  await page.getByRole("button", { name: "Set the limit" }).click();
  await page.getByLabel("Tasks at once").fill("2");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText("2 of 2").waitFor();
});
