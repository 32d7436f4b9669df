/** The release's Python package works with a node of this version, and the other way round. */
import { expect, onTestFinished, test } from "vitest";

import { current, release, releasesSince, startNode } from "./support/builds.ts";
import { runPython, usePython } from "./support/python.ts";
import { storePythonCalls } from "./support/stored-work.ts";
import { removed } from "./surface/compare.ts";

usePython();

test("the package keeps its names and parameters", async () => {
  const before = await runPython("python_surface.py", release);
  expect(before).toEqual(
    expect.arrayContaining(["Task.wait timeout at 1", "NodeLost is TaskFailed"]),
  );
  expect(removed(before, await runPython("python_surface.py", current))).toEqual([]);
});

test.each(releasesSince("0.3.0"))("the package reads the results of $version", async (maker) => {
  let node = await startNode(maker, { args: ["--slots", "2"] });
  onTestFinished(() => node.dispose());
  await runPython("python_results.py", maker, node.url);
  await node.kill("SIGTERM");
  node = await node.restart(undefined, [current.launcher]);
  expect(await runPython("python_results.py", current, node.url)).toEqual({ results: [1, 2, 3] });
});

test.each([
  ["the release's package with a node of this version", release, current],
  ["this version's package with a node of the release", current, release],
])("%s", async (_title, client, server) => {
  const node = await startNode(server, { args: ["--slots", "2"] });
  onTestFinished(() => node.dispose());
  expect(await runPython("python_program.py", client, node.url)).toEqual({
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
  const calls = await storePythonCalls(client, node);
  await calls.expectResults(node);
  await calls.runOn(node);
});
