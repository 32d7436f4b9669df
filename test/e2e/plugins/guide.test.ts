/**
 * Goal: the plug-in that docs/plugins.md prints passes `blanket plugin test`, as the page shows.
 * @module-tag smoke
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { createCli } from "../../support/cli.ts";
import { needs } from "../../support/needs.ts";
import { examples, python } from "../../support/plugins/plugins.ts";
import { pageText } from "../../support/printed-commands.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

needs("python3");

test("the guide's queue plug-in passes the checks", async () => {
  const page = pageText("docs/plugins.md");
  const folder = await tempDirectory();
  const script = join(folder, "inbox.py");
  writeFileSync(script, /```python\n(.*?)```/s.exec(page)?.[1] ?? "");
  for (const name of ["1.json", "2.json"]) writeFileSync(join(folder, name), "{}");

  const words = ["plugin", "test", "queue", "--option", `folder=${folder}`, "--"];
  const checks = createCli("").start([...words, ...python(script)], { PYTHONPATH: examples });
  const { code, out } = await checks.ended;

  expect(code, out).toBe(0);
  expect(page).toContain(out.split("\n").slice(-6).join("\n"));
});
