import { expect } from "vitest";

import { expectAccessible, test } from "../../support/browser.ts";

test("an unknown deep link shows the shell", { tags: ["smoke"] }, async ({ open }) => {
  const page = await open("no/such.page/here");
  await page.getByText("There is no such page").waitFor();
  expect(await page.locator(".connection").innerText()).toBe("rabbit");
  await expectAccessible(page);
});
