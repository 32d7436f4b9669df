/**
 * Goal: the schedule, the sweep, the data set and the GPU job at the top of the README work.
 * Method: bash runs them as printed, with two small scripts. The node's config lists one GPU.
 *
 * @module-tag smoke
 */
import { globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { checkout } from "../support/fault-tree.ts";
import { needs } from "../support/needs.ts";
import { startTestNode } from "../support/node.ts";
import { openTerminal, pageText } from "../support/printed-commands.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const files = {
  "blanket.toml": 'listen = ["127.0.0.1:0"]\n[resources]\ngpus = 1\n',
  "images/tabby.jpg": "tabby",
  "report.sh": "echo reported\n",
  "train.py": `import os, sys
open("model.txt", "w").write(" ".join(sys.argv[1:]))
print("GPU", os.environ.get("CUDA_VISIBLE_DEVICES"))
if "BLANKET_DATA_CATS" in os.environ:
    print(open("cats/tabby.jpg").read())
`,
};

test("the README's first examples work", { timeout: 90_000 }, async () => {
  needs("python3");
  const [, fence] = /^```console\n([^]*?)\n```$/m.exec(pageText("README.md"));
  const examples = fence.split("\n").filter((line) => !line.startsWith("#"));
  expect(examples).toHaveLength(4);
  const [schedule, sweep, put, gpuJob] = examples;
  const cwd = await tempDirectory();
  mkdirSync(join(cwd, "images"));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const node = await startTestNode({ cwd, args: ["--config", "blanket.toml"] });
  onTestFinished(() => node.dispose());
  const path = `${join(checkout, "bin")}:${process.env["PATH"]}`;
  const shell = openTerminal({ cwd, env: { HOME: cwd, PATH: path, BLANKET_URL: node.url } });

  expect(await shell.run(schedule)).toContain("at 02:30 every day");
  expect(await shell.run("blanket schedule run nightly --follow")).toBe("reported\n");

  await shell.run(sweep);
  const models = globSync(join(cwd, "out/*/model.txt")).map((file) => readFileSync(file, "utf8"));
  expect(models.toSorted()).toEqual(["0.01 1", "0.01 2", "0.01 3", "0.1 1", "0.1 2", "0.1 3"]);

  expect(await shell.run(put)).toBe("cats@1\n");
  expect(await shell.run(gpuJob)).toBe("GPU 0\ntabby\n");
});
