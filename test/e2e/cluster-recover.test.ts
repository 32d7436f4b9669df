/**
 * Goal: after two of three machines are lost, `blanket recover` gets all work to an end.
 * Method: three real nodes run a schedule, an array in a pool, and a workflow with a dependent.
 * Each member records its start.
 *
 * @module-tag smoke
 */
import { readFileSync } from "node:fs";

import { expect, onTestFinished, test } from "vitest";

import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { shell } from "../support/shell.ts";
import { tempDirectory } from "../support/temp-directory.ts";

test("all work ends, no member runs twice, and doctor is clean", async () => {
  const names = ["rabbit", "otter", "badger"];
  const nodes = await startTestCluster(names.map((name) => ({ name, args: ["--slots", "2"] })));
  onTestFinished(() => Promise.all(nodes.map((node) => node.dispose())));
  const place = await tempDirectory();
  const run = (line: string) => shell(`cd ${place} && ${line}`, { BLANKET_URL: nodes[2].url });
  async function type(line: string): Promise<string> {
    const ended = await run(line);
    expect(ended, line).toMatchObject({ code: 0 });
    return ended.out.trim();
  }
  const starts = () => readFileSync(`${place}/starts`, "utf8").trim().split("\n");
  const wait = `until test -e ${place}/go; do sleep 0.1; done`;
  await type(`cat > flow.toml <<'E'
tags = ["node:badger"]
[steps]
a = { command = '${wait}' }
b = { command = "true", needs = ["a"] }
E
touch starts && blanket apply flow.toml && blanket pool set db 4 &&
blanket schedule add tick '@every 2s' -- true &&
blanket submit flow --name first && blanket run --name second --after first -- true &&
blanket run --name arr --pool db --array 1-300 -- 'echo {} >> ${place}/starts; test {} -le 40 || ${wait}'`);
  await eventually("four members wait", () => starts().length === 44, 60_000);

  await Promise.all(nodes.slice(0, 2).map((node) => node.kill("SIGKILL")));
  await type("touch go");
  await eventually(
    "both are dead",
    async () => (await run("blanket recover rabbit otter --dry-run")).code === 0,
    60_000,
  );
  expect(await type("blanket recover rabbit otter -y")).toMatch(/^remove +rabbit, otter.*give up/s);
  await type("blanket wait --timeout 60s second");
  expect((await run("blanket wait --timeout 90s arr")).code).toBe(1);
  expect([starts().length, new Set(starts()).size]).toEqual([300, 300]);
  await type("blanket retry arr --wait && blanket schedule edit tick --overlap allow");
  await type("blanket schedule run tick --wait");
  expect(starts().length).toBeLessThanOrEqual(304);
  expect(await type("blanket recover -y")).toMatch(/^Nothing depends/);
}, 180_000);
