/**
 * Goal: a task that fails goes on where it says that it was.
 * Method: the task type of docs/task-types.md on a real node, with a `render` that fails once.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { startTestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";

test("the next attempt finds the checkpoint of the one before", async () => {
  const page = readFileSync(new URL("../../docs/task-types.md", import.meta.url), "utf8");
  const [, type = ""] = /## Checkpoints.*?```toml\n(.*?)```/s.exec(page) ?? [];
  const place = await tempDirectory();
  writeFileSync(join(place, "film.toml"), type);
  const render = '#!/bin/sh\necho "$1"\n[ "$BLANKET_ATTEMPT $1" != "1 3" ]\n';
  writeFileSync(join(place, "render"), render, { mode: 0o755 });
  const environment = { PATH: `${place}:${process.env["PATH"]}` };
  const node = await startTestNode({ args: ["--types", place], environment });
  onTestFinished(() => node.dispose());

  const { id } = await node.submit({ type: "film", environment: { FRAMES: 4 } });
  expect(await node.reaches(id, "SUCCESS")).toMatchObject({ attempt: 2, checkpoint: "5" });
  const log = await node.request("GET", `/task/${id}/log/raw?stream=stdout`);
  expect(await log.text()).toBe("3\n4\n");
});
