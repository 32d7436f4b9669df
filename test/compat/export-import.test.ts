import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import type { TestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import {
  current,
  isAtLeast,
  release,
  releases,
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

test.each(releases)("this version imports an export of $version", async (maker) => {
  const [older, newer] = await Promise.all([exportFrom(maker), exportFrom(current)]);
  await expectImport(older, newer);
  if (isAtLeast(maker, "0.2.0")) await expectOutputs(older, newer.node);
  if (maker === release) await expectImport(newer, older);
});
