import { expect } from "vitest";

import { expectAccessible, test } from "../../support/browser.ts";

test(
  "the overview charts hours by day, and names gaps",
  { tags: ["smoke"] },
  async ({ open, node }) => {
    const day = new Date().toISOString().slice(0, 10);
    const owners = ["ada", "ben", "cal", "dan", "eve", "fay", "gus"].map((name, index) => {
      const hours = { cpuHours: 70 - 10 * index, gpuHours: index };
      return { name, ...hours, days: [{ day, ...hours }] };
    });
    const gaps = [{ cause: "lost", message: "Hours on otter may be missing." }];
    const page = await open("tasks", { timezoneId: "America/Los_Angeles" });
    await page.route("**/owner/hours?*", (route) => route.fulfill({ json: { owners, gaps } }));
    await page.goto(`${node.url}/ui/`);
    await page.getByRole("img", { name: /^CPU hours. ada: 70.00.* 2 others: 90.00/ }).waitFor();
    await page.getByText(gaps[0].message).waitFor();
    await page.getByLabel("Whose hours").selectOption("gus");
    await page.getByRole("button", { name: "Show GPU hours as a table" }).click();
    const cells = page.getByRole("row", { name: day }).getByRole("cell");
    await expect.poll(() => cells.allInnerTexts()).toEqual([day, "6"]);
    await expectAccessible(page);
  },
);
