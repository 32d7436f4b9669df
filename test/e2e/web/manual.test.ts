/**
 * The manual: loading it, searching it, and keeping the reader's place.
 *
 * @module-tag smoke
 */
import type { Page } from "playwright-core";
import { expect } from "vitest";

import { expectAccessible, test } from "../../support/browser.ts";

const poll = { timeout: 20_000 };

test("loads only when it is opened, and a search leads to the section", async ({ open, node }) => {
  const page = await open("tasks");
  await page.getByRole("heading", { name: "Tasks", exact: true }).waitFor();
  const loaded = () =>
    page.evaluate(() => performance.getEntriesByType("resource").map(({ name }) => name));
  expect((await loaded()).filter((url) => /manual|\.png/.test(url))).toEqual([]);

  await page.getByRole("link", { name: "Manual" }).click();
  await page.getByRole("heading", { name: "Blanket manual" }).waitFor();
  expect(await loaded()).toContainEqual(expect.stringMatching(/assets\/manual-\w+\.json$/));

  for (const [query, place, heading] of [
    ["conda", "how-to#", /conda/],
    ["GPU", "resources", /GPU/],
    ["backup", "backup#take-a-backup", /Take a backup/],
  ] as const) {
    await page.keyboard.press("/");
    await page.keyboard.type(query);
    await page.getByText(`Best matches for “${query}”`).waitFor();
    expect(new URL(page.url()).search).toBe(`?q=${query}`);
    await page.keyboard.press("Enter");
    await expect.poll(() => topHeading(page), poll).toMatch(heading);
    expect(page.url()).toContain(`${node.url}/ui/manual/${place}`);
  }

  // Each search is one step of the history.
  await page.goBack();
  await page.getByText("Best matches for “backup”").waitFor();
  await page.goBack();
  await expect.poll(() => topHeading(page), poll).toMatch(/GPU/);
  expect((await loaded()).filter((url) => !url.startsWith(node.url))).toEqual([]);
});

test("the results work by keyboard, and say when nothing matches", async ({ open }) => {
  const page = await open("manual?q=--max-parallel", { colorScheme: "dark" });
  const results = page.getByRole("list", { name: "Results" }).getByRole("link");
  expect(await results.locator("mark").first().innerText()).toMatch(/max.?parallel/i);
  await expectAccessible(page);

  const second = await results.nth(1).getAttribute("href");
  for (const key of ["/", "ArrowDown", "ArrowDown", "Enter"]) await page.keyboard.press(key);
  await page.getByRole("article").waitFor();
  expect(page.url()).toContain(second);

  await page.getByLabel("Search the manual").fill("zzzzqq");
  await page.getByText("Nothing matches “zzzzqq”").waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("article").waitFor();
});

test("a link, a reload and the history lead to the right place", async ({ open }) => {
  const page = await open("manual/cli#blanket-backup");
  const reaches = (heading: string) => expect.poll(() => topHeading(page), poll).toBe(heading);
  const contents = page.getByRole("navigation", { name: "Manual" });
  await reaches("blanket backup");
  expect(await page.getByRole("article").innerText()).not.toContain("<!--");

  await contents.getByRole("link", { name: "Exit codes" }).click();
  await reaches("Exit codes");
  await page.reload();
  await reaches("Exit codes");
  await page.goBack();
  await reaches("blanket backup");
  await page.goForward();
  await reaches("Exit codes");

  // Going back returns to where the reader had scrolled, not to the anchor.
  await page.locator("#blanket-run").evaluate((heading) => heading.scrollIntoView());
  await contents.getByRole("link", { name: "Tutorial" }).click();
  await page.getByRole("heading", { level: 1, name: "Tutorial" }).waitFor();
  expect(await page.getByRole("main").evaluate((main) => main.scrollTop)).toBe(0);
  await page.goBack();
  await reaches("blanket run");
});

test("a page with tables and code fits a phone", async ({ open }) => {
  const page = await open("manual/resources", { viewport: { width: 390, height: 800 } });
  await page.getByRole("article").waitFor();
  expect(await page.getByRole("main").evaluate((main) => main.scrollWidth)).toBeLessThanOrEqual(
    390,
  );
  await expectAccessible(page);
});

/** The first heading in the window. */
function topHeading(page: Page) {
  return page.evaluate(() => {
    const headings = [...document.querySelectorAll("main :is(h1, h2, h3, h4)")];
    return headings.find((heading) => heading.getBoundingClientRect().top >= 0)?.textContent;
  });
}
