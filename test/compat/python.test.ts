/** Each release's Python package works with a node of this version, and the other way round. */
import { join } from "node:path";

import { execa } from "execa";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";

import { needs } from "../support/needs.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { testTool } from "../support/test-tools.ts";
import { current, releasesSince, startNode, type Build } from "./support/builds.ts";
import { removed } from "./surface/compare.ts";

needs("python3");

let python: string;

// That environment has the package's dependencies, but not the package. The first run installs it.
beforeAll(async () => {
  python = join(await testTool("pytest"), "bin/python");
}, 600_000);

/** Runs a program of support/ with a build's package, and returns the JSON that it prints. */
async function run(program: string, { directory }: Build, url = "not a URL") {
  const PYTHONPATH = join(directory, "clients/python/src");
  const { stdout } = await execa(python, [join(import.meta.dirname, "support", program)], {
    cwd: await tempDirectory(),
    env: { PYTHONPATH, PYTHONDONTWRITEBYTECODE: "1", BLANKET_URL: url },
  });
  const { source, found } = JSON.parse(stdout);
  expect(source).toBe(join(PYTHONPATH, "blanket_client/__init__.py"));
  return found;
}

describe.each(releasesSince("0.3.0"))("$version", (release) => {
  test("the package keeps its names and parameters", async () => {
    const before = await run("python_surface.py", release);
    expect(before).toEqual(
      expect.arrayContaining(["Task.wait timeout at 1", "NodeLost is TaskFailed"]),
    );
    expect(removed(before, await run("python_surface.py", current))).toEqual([]);
  });

  test("the package reads the release's results, and `here` warns beside its node", async () => {
    const node = await startNode(release, { args: ["--slots", "2"] });
    onTestFinished(() => node.dispose());
    await run("python_results.py", release, node.url);
    expect(await run("python_results.py", current, node.url)).toEqual({
      results: [1, 2, 3],
      isInOwnDirectory: true,
      warnings: [expect.stringContaining("older version")],
    });
  });

  test.each([
    ["the release's package with a node of this version", release, current],
    ["this version's package with a node of the release", current, release],
  ])("%s", async (_title, client, server) => {
    const node = await startNode(server, { args: ["--slots", "2"] });
    onTestFinished(() => node.dispose());
    expect(await run("python_program.py", client, node.url)).toEqual({
      files: { followed: "uploaded\n", read: "uploaded\n", downloaded: "uploaded\n" },
      key: { isSameTask: true, reused: "KEY_REUSED" },
      failure: { exitCode: 3, stderr: "broken\n" },
      cancel: { listed: ["WAITING"], state: "STOPPED" },
      pack: { logs: "1\n2\n3\n", members: 2, files: ["1\n", "2\n", "3\n"] },
      workflow: "SUCCESS",
      token: { owner: "ada", refused: "SCOPE_EXCEEDED" },
      executor: { length: 2_000_000, squares: [0, 1, 4, 9], raised: "ZeroDivisionError" },
      joblib: [1, 2],
    });
  });
});
