import { expect } from "vitest";

import { expectAccessible, test } from "../../support/browser.ts";

const smoke = { tags: ["smoke"] };
const poll = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: 20_000 });

function shell(command: string, suite: string, fields: object = {}) {
  return {
    type: "bash_task",
    environment: { DEFAULT_COMMAND: command },
    labels: { suite },
    ...fields,
  };
}

test(
  "the list holds still while scrolled, and changes tasks in bulk",
  smoke,
  async ({ open, node }) => {
    const waiting = (name: string) => shell("true", "list", { name, tags: ["nowhere"] });
    await node.request(
      "POST",
      "/task/",
      Array.from({ length: 120 }, (_, at) => waiting(`row-${at}`)),
    );
    const page = await open("tasks?label=suite%3Dlist");
    const names = () => page.locator("[data-id] a").allInnerTexts();
    await page.getByText("120 tasks").waitFor();
    expect((await names()).length).toBeLessThan(40);

    await page.getByRole("table").evaluate((table) => table.scrollTo(0, 1e6));
    await page.locator('[data-line="119"][data-id]').waitFor();
    await poll(() => page.locator(".tasks-pending").count()).toBe(0);
    const before = await names();
    const { id } = await node.submit(waiting("late"));
    await page.getByRole("button", { name: "1 new task" }).waitFor();
    expect(await names()).toEqual(before);

    await page.getByRole("checkbox").last().check();
    await expectAccessible(page);
    await page.getByRole("button", { name: "Select all 120 matching" }).click();
    await page.getByRole("button", { name: "Remove", exact: true }).click();
    await page.getByRole("button", { name: "Remove 120 tasks" }).click();
    await page.getByText("120 tasks removed.").waitFor();
    await poll(names).toEqual(["late"]);

    await page.keyboard.press("j");
    await page.keyboard.press("x");
    await page.getByRole("button", { name: "Cancel", exact: true }).click();
    await page.getByRole("button", { name: "Cancel 1 task" }).click();
    await page.getByRole("cell", { name: "Stopped" }).waitFor();
    await page.keyboard.press("k");
    await page.keyboard.press("Enter");
    await page.waitForURL(`**/tasks/${id}`);
  },
);

test("groups unfold, and failures are retried by reason", smoke, async ({ open, node }) => {
  const tasks = await Promise.all([
    node.submit(shell("exit 3", "failures")),
    node.submit(shell("exit 3", "failures")),
    node.submit(shell("exit 4 # twins", "failures", { name: "pair", array: { range: "1-2" } })),
  ]);
  await Promise.all(tasks.map(({ id }) => node.reaches(id, "ERROR")));
  const page = await open("tasks?label=suite%3Dfailures");
  await page.getByRole("button", { name: "Members of pair" }).click();
  await page.getByRole("link", { name: "item 2" }).waitFor();

  await page.getByRole("link", { name: "Failures by reason" }).click();
  await page
    .getByRole("region", { name: "exit code 3" })
    .getByRole("button", { name: "Retry" })
    .click();
  await page.getByRole("button", { name: "Retry 2 tasks" }).click();
  await page.getByText("2 tasks retried.").waitFor();
  await expectAccessible(page);
  await poll(async () => (await node.task(tasks[0].id)).retriedBy).not.toBeNull();

  await page.getByRole("link", { name: "List", exact: true }).click();
  await page.getByRole("table").waitFor();
  await page.keyboard.press("/");
  await page.keyboard.type("exit 4");
  await page.waitForURL(/search=exit\+4/);
  await poll(() => page.locator("[data-id] a").allInnerTexts()).toEqual(["pair"]);

  // Members do not have the labels of their group.
  await page.goto(`${node.url}/ui/tasks?search=twins`);
  await poll(() => page.locator(".task-summary-group").allInnerTexts()).toEqual(["pair", "pair"]);
  await page.getByRole("checkbox", { name: "Select all matching tasks" }).click();
  await page.getByRole("button", { name: "Remove", exact: true }).click();
  const dialog = page.getByRole("dialog", { name: "Remove 1 task?" });
  await dialog.getByText(/2 tasks are left out.* only with its group/).waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Include members" }).click();
  await poll(() => page.locator("[data-id] a").allInnerTexts()).toEqual(["pair"]);

  // The node refuses to remove a member without its group.
  const [member] = await (await node.request("GET", `/task/?parent=${tasks[2].id}`)).json();
  await page.goto(`${node.url}/ui/tasks?ids=${member.id}`);
  await page.locator("[data-id] input").check();
  await page.getByRole("button", { name: "Remove", exact: true }).click();
  await page.getByRole("button", { name: "Remove 1 task" }).click();
  await page.getByRole("alert").getByText("1 task could not be removed").waitFor();
});
