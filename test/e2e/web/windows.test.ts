/** @module-tag smoke */
import type { Page } from "playwright-core";
import { expect, onTestFinished } from "vitest";

import { test } from "../../support/browser.ts";

const lines = (page: Page) => page.locator(".log-line").allInnerTexts();

test("four windows, too many for two streams each, all stay current", async ({ node, open }) => {
  const command = "for i in $(seq 600); do echo $i; sleep 0.3; done";
  const { id } = await node.submit({
    type: "bash_task",
    environment: { DEFAULT_COMMAND: command },
  });
  onTestFinished(async () => {
    await node.request("PUT", `/task/${id}/cancel`);
  });
  await node.reaches(id, "RUNNING");
  const first = await open(`tasks/${id}`);
  const pages = [first];
  while (pages.length < 4) {
    const page = await first.context().newPage();
    await page.goto(first.url());
    await page.locator(".log-line").first().waitFor();
    pages.push(page);
  }

  const newest = Number((await lines(first)).at(-1));
  for (const page of pages) await page.getByText(String(newest + 3), { exact: true }).waitFor();
  const numbers = (await lines(first)).map(Number);
  expect(numbers).toEqual(numbers.map((_, index) => (numbers[0] ?? 0) + index));

  const takeover = first
    .context()
    .waitForEvent("request", (sent) => sent.url().endsWith("/events"));
  await pages.pop()?.close({ runBeforeUnload: true });
  await takeover;

  await first.getByRole("button", { name: "Cancel", exact: true }).click();
  await first
    .getByRole("dialog")
    .getByRole("button", { name: /^Cancel the task/ })
    .click();
  for (const page of pages) await page.getByRole("button", { name: "Remove" }).waitFor();
});
