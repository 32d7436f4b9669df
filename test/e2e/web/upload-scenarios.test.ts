/**
 * A dropped folder follows the rule of `-f`, as far as its files tell.
 * @module-tag smoke
 */
import { join } from "node:path";

import { expect } from "vitest";

import { test } from "../../support/browser.ts";
import { needs } from "../../support/needs.ts";
import { prepare, uploadScenarios, withoutIgnoreFiles } from "../../support/upload-scenarios.ts";

needs("git");

const scenarios = uploadScenarios.filter((one) => one.in_browser !== false);

test.for(scenarios)("$name", async (scenario, { open }) => {
  const { home } = await prepare(scenario);
  const page = await open("submit");
  const target = page.locator(".submit-drop");
  await target.scrollIntoViewIfNeeded();
  const { x, y } = await target.boundingBox();
  // A script cannot put a folder into a DataTransfer.
  const session = await page.context().newCDPSession(page);
  const data = { items: [], files: [join(home, "p")], dragOperationsMask: 1 };
  for (const type of ["dragEnter", "dragOver", "drop"] as const)
    await session.send("Input.dispatchDragEvent", { type, x: x + 10, y: y + 10, data });

  expect(await page.getByText("Left out").textContent()).toMatch(/\bp\/(\.git|\.env)/);
  const paths = await page.locator(".submit-file .mono").allTextContents();
  const expected = (scenario.in_browser ?? scenario.sent).map((path) => `p/${path}`);
  expect(withoutIgnoreFiles(paths)).toEqual(expected);
});
