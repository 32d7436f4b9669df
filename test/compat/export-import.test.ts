import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import type { TestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import {
  current,
  firstRelease,
  isAtLeast,
  releases,
  runCli,
  runCliJson,
  startNode,
  type Build,
} from "./support/builds.ts";
import { getText, sameTask, script, submitWithFiles } from "./support/requests.ts";

async function start(build: Build) {
  const node = await startNode(build, { args: ["--name", "rabbit"] });
  onTestFinished(() => node.dispose());
  return node;
}

/** Runs tasks on a new node, and exports them. */
async function exportFrom(build: Build) {
  const node = await start(build);
  const command = "echo out; echo err >&2; mkdir out; cp in/data.txt out/result.txt";
  const success = await submitWithFiles(node, script(command), { "in/data.txt": "uploaded\n" });
  const key = build.version;
  const error = await node.submit(script("echo broken; exit 3", { key, priority: 2 }));
  const tasks = [await node.reaches(success.id, "SUCCESS"), await node.reaches(error.id, "ERROR")];

  const backup = join(await tempDirectory(), "backup");
  const exported = await runCliJson(build, ["export", backup, "--url", node.url]);
  expect(exported).toMatchObject({ tasks: 2, archives: 2, incomplete: 0 });
  return { build, node, backup, tasks, success, error };
}

type Side = Awaited<ReturnType<typeof exportFrom>>;

async function expectImport(from: Side, { build, node: target }: Side): Promise<void> {
  const { node: source, backup, tasks, success, error } = from;
  const runImport = () => runCliJson(build, ["import", backup, "--url", target.url]);
  expect(await runImport()).toMatchObject({ imported: 2, known: 0 });
  expect(await runImport()).toMatchObject({ imported: 0, known: 2 });

  for (const task of tasks) {
    const resultDir = task.resultDir.replace(source.dataDirectory, target.dataDirectory);
    const [original, imported] = [{ ...task, resultDir }, await target.task(task.id)];
    // This version may show more fields, so the release's view decides which ones are compared.
    const [oldView, newView] = build === current ? [original, imported] : [imported, original];
    expect(newView).toMatchObject(sameTask(oldView));
  }
  expect(await getText(target, `/task/${success.id}/log/raw`)).toBe("out\n");
  expect(await getText(target, `/task/${success.id}/log/raw?stream=stderr`)).toBe("err\n");
  expect(await getText(target, `/results/${success.id}/in/data.txt`)).toBe("uploaded\n");
  expect(await getText(target, `/results/${success.id}/out/result.txt`)).toBe("uploaded\n");
  expect(await getText(target, `/task/${error.id}/log/raw`)).toBe("broken\n");
}

/** A dependent gets the outputs of an imported task. */
async function expectOutputs({ build, node: source }: Side, target: TestNode): Promise<void> {
  const command = "mkdir out; echo frogs > out/a; ln -s ./a out/link";
  const { id } = await source.submit(script(command, { name: "maker", outputs: ["out"] }));
  await source.reaches(id, "SUCCESS");
  const backup = join(await tempDirectory(), "backup");
  await runCliJson(build, ["export", backup, "--url", source.url]);
  await runCliJson(current, ["import", backup, "--url", target.url]);
  const dependent = await target.submit(script("cat inputs/maker/out/link", { after: [id] }));
  await target.reaches(dependent.id, "SUCCESS");
  expect(await getText(target, `/task/${dependent.id}/log/raw`)).toBe("frogs\n");
}

test.each(releases)("$version and this version import each other's exports", async (release) => {
  const [older, newer] = await Promise.all([exportFrom(release), exportFrom(current)]);
  await expectImport(older, newer);
  if (isAtLeast(release, "0.2.0")) await expectOutputs(older, newer.node);
  await expectImport(newer, older);
});

test("0.1.0 refuses unfinished tasks, as a CLI and as a node", async () => {
  const [source, oldNode, newNode] = await Promise.all([current, firstRelease, current].map(start));
  const ended = await source.submit(script("mkfifo pipe; echo kept > kept"));
  await source.reaches(ended.id, "SUCCESS");
  await source.submit(script("true", { tags: ["nobody"] }));
  const directory = await tempDirectory();
  const backup = join(directory, "backup");
  await runCli(current, ["export", "--all", backup, "--url", source.url]);

  for (const [cli, node, message] of [
    [firstRelease, oldNode, /no ended task of an export/],
    [firstRelease, newNode, /has not ended/],
    [current, oldNode, /too old/],
  ] as const) {
    const { code, err } = await runCli(cli, ["import", backup, "--url", node.url]);
    expect([code === 0, err]).toEqual([false, expect.stringMatching(message)]);
    expect(JSON.parse(await getText(node, "/task/"))).toMatchObject([{ id: ended.id }]);
    expect(await getText(node, `/results/${ended.id}/kept`)).toBe("kept\n");
  }

  const all = await runCli(current, ["export", "--all", "-", "--url", oldNode.url]);
  expect(all.err).toContain("too old");
  // This tarball has a list of omissions after its end.
  const get = ["get", ended.id, join(directory, "files"), "--url", source.url];
  expect(await runCliJson(firstRelease, get)).toMatchObject({ leftOut: 0 });
});
