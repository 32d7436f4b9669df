/**
 * Back and a reload return to the same view and the same row.
 *
 * @module-tag smoke
 */
import type { Locator, Page } from "playwright-core";
import { expect, onTestFinished } from "vitest";

import { test } from "../../support/browser.ts";
import { bashTask } from "../../support/tasks.ts";

const poll = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: 20_000 });
const topOf = async (row: Locator) => Math.round((await row.boundingBox())?.y ?? NaN);
const scrollTop = (page: Page) => page.getByRole("main").evaluate((main) => main.scrollTop);

/** Opens a row's link, and expects the row in the same place after Back and after a reload. */
async function expectReturnTo(row: Locator, meanwhile?: () => Promise<unknown>): Promise<void> {
  const page = row.page();
  await row.evaluate((element) => element.scrollIntoView({ block: "center" }));
  await poll(() => page.locator(".tasks-pending, .loading").count()).toBe(0);
  const top = await topOf(row);
  await row.click();
  await page.getByRole("navigation", { name: "Breadcrumb" }).waitFor();
  await row.waitFor({ state: "detached" });
  expect(await scrollTop(page)).toBe(0);
  await meanwhile?.();
  await page.goBack();
  await poll(() => topOf(row)).toBe(top);
  await page.reload();
  await poll(() => topOf(row)).toBe(top);
}

test("the task list returns to its row, below an unfolded group", async ({ open, node }) => {
  const fields = { labels: { suite: "place" }, tags: ["nowhere"] };
  const waiting = (prefix: string, length: number) =>
    Array.from({ length }, (_, at) => ({ ...bashTask("true"), ...fields, name: prefix + at }));
  onTestFinished(async () => {
    await node.request("POST", "/task/bulk", {
      action: "remove",
      filter: { label: ["suite=place"] },
    });
  });
  await node.request("POST", "/task/", waiting("old-", 130));
  await node.submit({ ...bashTask("true"), ...fields, name: "folded", array: { range: "1-3" } });
  const page = await open("tasks?label=suite%3Dplace");
  const table = page.getByRole("table", { name: "Tasks" });
  await page.getByRole("button", { name: "Members of folded" }).click();
  await page.getByRole("link", { name: "item 3" }).waitFor();
  await table.evaluate((element) => element.scrollTo(0, 4_010));
  const id = await page.locator('[data-line="108"][data-id]').getAttribute("data-id");

  // More tasks arrive above the row than the list renders at once.
  await expectReturnTo(page.locator(`[data-id="${id}"] a`), () =>
    node.request("POST", "/task/", waiting("new-", 60)),
  );
  await table.evaluate((element) => element.scrollTo(0, 60 * 40));
  await page.getByRole("link", { name: "item 3" }).waitFor();

  await page.getByRole("link", { name: "All 191" }).click();
  await poll(() => table.evaluate((element) => element.scrollTop)).toBe(0);
});

test("the schedule list keeps its search, order, added rows and row", async ({ open, node }) => {
  const names = Array.from({ length: 53 }, (_, at) => `place-${at}`);
  const each = (method: string, body?: object) =>
    Promise.all(names.map((name) => node.request(method, `/schedule/${name}`, body)));
  onTestFinished(async () => {
    await each("DELETE");
  });
  await each("PUT", { when: "@yearly", task: { type: "echo_task" } });
  const page = await open("schedules");
  await page.getByLabel("Search schedules").fill("place-");
  const heading = page.getByRole("button", { name: "Schedule", exact: true });
  await heading.click();
  await heading.click();
  await page.getByRole("button", { name: "Show more schedules" }).click();
  await expectReturnTo(page.getByRole("table").getByRole("link", { name: /^place-1$/ }));

  // This page has the same path.
  await page.getByRole("link", { name: "New schedule" }).dispatchEvent("click");
  await page.getByLabel("Schedule name").waitFor();
  expect(await scrollTop(page)).toBe(0);
});

test("a sweep keeps its order, and a task's tabs share the attempt", async ({ open, node }) => {
  const command = [
    'touch "attempt-$BLANKET_ATTEMPT"',
    'echo "loss=$BLANKET_INDEX" > "$BLANKET_OUTPUT"',
    '[ "$BLANKET_INDEX $BLANKET_ATTEMPT" != "3 1" ]',
  ].join("\n");
  const { id } = await node.submit({ ...bashTask(command), array: { range: "1-3" }, retries: 1 });
  await node.reaches(id, "SUCCESS");
  const page = await open(`tasks/${id}`);
  const members = page.getByRole("region", { name: "Results" }).getByRole("link");
  const heading = page.getByRole("button", { name: "loss" });
  await heading.click();
  await heading.click();
  await poll(() => members.allInnerTexts()).toEqual(["#3", "#2", "#1"]);

  await members.first().click();
  const attempt = page.getByLabel("Attempt", { exact: true });
  await attempt.selectOption("1");
  const tabs = ["Details", "Files", "Charts", "Log"];
  for (const name of tabs) {
    await page.getByRole("link", { name, exact: true }).click();
    if (name !== "Details") await poll(() => attempt.inputValue()).toBe("1");
    if (name === "Files") await page.getByRole("link", { name: "attempt-1" }).waitFor();
  }
  await page.getByLabel("Search the log").fill("no such word");
  await page.reload();
  await page.getByText("No matches").waitFor();
  await page.evaluate((steps) => history.go(-steps), tabs.length + 1);
  await poll(() => members.allInnerTexts()).toEqual(["#3", "#2", "#1"]);
});
