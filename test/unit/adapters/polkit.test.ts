import { expect, test } from "vitest";

import { polkitRuleFile } from "../../../src/adapters/power-linux/polkit.ts";
import { pageText } from "../../support/printed-commands.ts";

test.each([
  ["0.105", /\.pkla$/],
  ["0.96", /\.pkla$/],
  ["0.106", /\.rules$/],
  ["0.117", /\.rules$/],
  ["122", /\.rules$/],
])("polkit %s gets a file that it reads, and that the manual has", (version, format) => {
  const file = polkitRuleFile(`pkaction version ${version}`);
  expect(file).toMatch(format);
  expect(pageText("docs/wake.md")).toContain(`\`${file}\``);
});
