/**
 * Sealed environments, file times and detached Python calls. One version
 * stores the work. A test then upgrades or restores the cluster, and checks it on another version.
 */
import { statSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect } from "vitest";

import type { TaskView } from "../../../src/core/task/task-view.ts";
import type { TestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { current, release, runCli, runCliJson, type Build } from "./builds.ts";
import { runPython } from "./python.ts";
import { addWorker, getText, outputOf, script, succeeds } from "./requests.ts";

/** Submits two tasks that wait for a worker with the tag: one sealed, and one with an old file. */
export async function storeUploads(cli: Build, { url }: TestNode, tag: string) {
  const directory = await tempDirectory();
  writeFileSync(join(directory, "old"), tag);
  utimesSync(join(directory, "old"), 1_000.25, 1_000.25);
  async function run(...args: readonly string[]): Promise<TaskView> {
    const environment = { BLANKET_URL: url, CREDENTIAL: "parsnip" };
    const { code, out, err } = await runCli(
      cli,
      ["run", "--json", "-t", tag, ...args],
      environment,
    );
    expect(code, err).toBe(0);
    return JSON.parse(out);
  }
  const sealed = await run("--here", "--detach", "--", "printenv", "CREDENTIAL");
  const dated = await run("-f", `${directory}:src`, "--", "stat -c %.3Y src/old");

  return {
    async runOn(node: TestNode) {
      await addWorker(node, tag);
      expect(await outputOf(node, sealed.id)).toBe("parsnip\n");
      expect(await getText(node, `/task/${sealed.id}`)).not.toContain("parsnip");
      expect(await outputOf(node, dated.id)).toBe("1000.250\n");
    },
  };
}

/** Runs a task whose output is an old file. */
export async function storeOutput(source: TestNode, tags: readonly string[] = []) {
  const fields = { name: "dated", outputs: ["old"], tags };
  const { id } = await source.submit(script("touch -d @2000.5 old", fields));
  await succeeds(source, id);

  return {
    /** A dependent on the node with this name gets the time, and so do both versions' downloads. */
    async expectTime(node: TestNode, name: string) {
      const dependent = await node.submit(
        script("stat -c %.3Y inputs/dated/old", { after: [id], tags: [`node:${name}`] }),
      );
      expect(await outputOf(node, dependent.id)).toBe("2000.500\n");
      for (const cli of [release, current]) {
        const saved = await tempDirectory();
        await runCliJson(cli, ["get", id, saved, "--url", node.url]);
        expect(statSync(join(saved, "old")).mtime.getTime()).toBe(2_000_500);
      }
    },
  };
}

/** Leaves an ended map with a failed item, and a waiting call with its caller's environment. */
export async function storePythonCalls(client: Build, source: TestNode) {
  const run = (build: Build, { url }: TestNode, step: string) =>
    runPython("python_detached.py", build, url, step);
  await run(client, source, "submit");
  const readers = [release, current];

  return {
    async expectResults(node: TestNode) {
      for (const build of readers)
        expect(await run(build, node, "ended")).toEqual([6, "ZeroDivisionError", 2]);
    },
    async runOn(node: TestNode) {
      await addWorker(node, "detached");
      await succeeds(node, "detached");
      for (const build of readers) expect(await run(build, node, "waiting")).toBe("carrot");
    },
  };
}
