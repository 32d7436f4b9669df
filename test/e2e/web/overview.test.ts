/** @module-tag smoke */
import { expect, onTestFinished } from "vitest";

import { createClient } from "../../../src/client/index.ts";
import { expectAccessible, test } from "../../support/browser.ts";

test("the overview charts the cluster's tasks and links to a stuck one", async ({
  open,
  nodes,
}) => {
  const client = createClient({ url: nodes[1].url });
  const { task: done } = await client.submit({ type: "echo_task" });
  await nodes[1].reaches(done.id, "SUCCESS");
  const { total } = await client.stats({ range: "day", type: "echo_task" });
  expect(total.succeeded).toBeGreaterThan(0);

  const page = await open("");
  await page.getByRole("img", { name: /^Throughput.* [1-9][\d,]* succeeded/ }).waitFor();
  const { task: stuck } = await client.submit({ type: "echo_task", tags: ["overview-gpu"] });
  onTestFinished(async () => {
    await client.cancelTask(stuck.id);
    client.close();
  });
  const problem = page.getByRole("link", { name: /cannot run.*overview-gpu/ });
  await problem.waitFor();
  expect(await problem.getAttribute("href")).toBe(`/ui/tasks/${stuck.id}`);
  expect(await page.locator(".overview-node").count()).toBe(3);

  await page.getByRole("link", { name: "Week", exact: true }).click();
  await page.getByText("Tasks that ended, per 2 hours").waitFor();
  expect(page.url()).toContain("range=week");
  await page.locator(".u-over").first().hover();
  await page.locator(".overview-tooltip").getByText("Succeeded").waitFor();
  await page.getByRole("button", { name: "Show queue length as a table" }).click();
  await page.getByRole("columnheader", { name: "Queued" }).waitFor();
  await expectAccessible(page);

  await page.setViewportSize({ width: 390, height: 800 });
  const width = async () => (await page.locator("canvas").first().boundingBox())?.width;
  await expect.poll(width, { timeout: 20_000 }).toBeLessThan(390);
});

test("the overview is shown in a browser whose locale is not a language tag", async ({ open }) => {
  const page = await open("types");
  // WebKit reports the locale `C` like this. Chromium cannot be set to it.
  await page.addInitScript(() => {
    Object.defineProperty(Navigator.prototype, "language", { get: () => "C" });
  });
  await page.goto(new URL(".", page.url()).href);
  await page.locator(".u-over").first().waitFor();
  expect(await page.getByText("could not be shown").count()).toBe(0);
});
