/** A release's node is backed up while it works, and a node of this version takes its place. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import type { TaskView } from "../../src/core/task/task-view.ts";
import { hookSecret, hookTable } from "../support/hooks.ts";
import type { TestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import {
  current,
  isAtLeast,
  release,
  releasesSince,
  runCli,
  runCliJson,
  startNode,
  type Build,
} from "./support/builds.ts";
import { readDefinitions } from "./support/definitions.ts";
import { fill, listAll, runSchedule, totalOf } from "./support/fill.ts";
import { createGates, type Gates } from "./support/gates.ts";
import { startPreemptible, withLicense } from "./support/preemption.ts";
import { usePython } from "./support/python.ts";
import {
  addWorker,
  call,
  callAs,
  createToken,
  deliver,
  getText,
  sameTask,
  script,
  submitWithFiles,
  succeeds,
  untilEnded,
} from "./support/requests.ts";
import { storeOutput, storePythonCalls, storeUploads } from "./support/stored-work.ts";
import { removed } from "./surface/compare.ts";
import { describeOutput } from "./surface/json-output.ts";

usePython();

const passphrase = { BLANKET_BACKUP_PASSPHRASE: "correct horse" };

async function start(build: Build): Promise<TestNode> {
  const args = ["--name", "rabbit", "--slots", "6", ...(await withLicense())];
  const node = await startNode(build, { args });
  onTestFinished(() => node.dispose());
  return node;
}

/** Runs `blanket restore`, and returns the keys of its output. */
async function restore(cli: Build, { url }: TestNode, argument: string) {
  const ended = await runCli(cli, ["restore", argument, "--json", "--url", url], passphrase);
  expect(ended.code, ended.err).toBe(0);
  return describeOutput(ended.out);
}

/** Uses the features that came with 0.4.0, and returns their check for the restored node. */
async function storeLaterWork(maker: Build, source: TestNode, gates: Gates) {
  if (!isAtLeast(maker, "0.4.0")) return undefined;
  const uploads = await storeUploads(maker, source, "restored");
  const output = await storeOutput(source);
  const calls = await storePythonCalls(maker, source);
  const preemptible = await startPreemptible(source, gates, "rabbit", { onLost: "rerun" });

  return async (target: TestNode) => {
    await uploads.runOn(target);
    await output.expectTime(target, "rabbit");
    await calls.expectResults(target);
    await calls.runOn(target);
    // The restore has ended its second attempt.
    await preemptible.preempt(target, 3);
    // A backup leaves out the earlier attempts of an unfinished task.
    expect(await preemptible.finish(target)).toEqual(["preempted"]);
  };
}

test.each(releasesSince("0.3.0"))("a backup of $version restores whole", async (maker) => {
  const directory = await tempDirectory();
  const gates = createGates(directory);
  const [source, target] = await Promise.all([start(maker), start(current)]);

  await call(source, "PUT", "/secret/PASSWORD", { value: "hunter2" });
  await call(source, "PUT", "/secret/GIT_HOOK", { value: hookSecret });
  const { workflow } = await fill(maker, source);
  writeFileSync(join(directory, "build.toml"), `command = "cat payload"${hookTable()}`);
  await runCliJson(maker, ["apply", join(directory, "build.toml"), "--url", source.url]);
  const { task: build } = (await deliver(source, { push: 1 })).body;
  const student = await createToken(source, { scope: "submit", user: "student", own: true });
  const producer = script("echo said; echo kept > result", { outputs: ["result"], name: "made" });
  const { body: produced } = await callAs(student, source, "POST", "/task/", producer);
  // The second item fails until the file exists.
  const [tries, repaired] = [join(directory, "tries"), join(directory, "repaired")];
  const item = `echo $BLANKET_ITEM | tee -a '${tries}'; [ $BLANKET_ITEM != 2 ] || [ -e '${repaired}' ]`;
  const packed = await source.submit(script(item, { array: { range: "1-3", pack: 3 } }));
  for (const id of [build, produced.id, packed.id]) await untilEnded(source, id);
  const ended = await listAll(source);

  const upload = { "in/data.txt": "uploaded\n" };
  const waiting = await submitWithFiles(
    source,
    script("cat in/data.txt", { tags: ["later"] }),
    upload,
  );
  const rerun = await source.submit(script(gates.hold("rerun"), { onLost: "rerun" }));
  const once = await source.submit(script(gates.hold("once")));
  await call(source, "PUT", "/schedule/service", {
    when: "@always",
    task: script(gates.hold("service")),
  });
  for (const kind of ["rerun", "once", "service"]) await gates.untilStarted(kind, 1);
  const checkLaterWork = await storeLaterWork(maker, source, gates);
  const read = async (node: TestNode) => ({
    definitions: await readDefinitions(node),
    tokens: await call(node, "GET", "/token/"),
    total: await totalOf(node, workflow),
  });
  const before = await read(source);
  const file = join(directory, "cluster.backup");
  await runCliJson(maker, ["backup", "--results", file, "--url", source.url], passphrase);
  await source.dispose();

  // The release's CLI restores into this version, whose CLI prints all of the release's keys.
  const keys = await restore(release, target, file);
  expect(keys).toContain("$.takenAt: string");
  if (maker === release) {
    const oldTarget = await start(release);
    expect(removed(keys, await restore(current, oldTarget, file))).toEqual([]);
    expect(await listAll(oldTarget)).toHaveLength((await listAll(target)).length);
    await oldTarget.dispose();
  }
  // Both steps of a restore can be repeated.
  expect(removed(keys, await restore(current, target, file))).toEqual([]);
  expect(gates.starts("rerun")).toEqual([rerun.id]);
  const resumeKeys = await restore(release, target, "--resume");
  expect(resumeKeys).toContain("$.schedules: number");
  expect(removed(resumeKeys, await restore(current, target, "--resume"))).toEqual([]);

  expect(await read(target)).toMatchObject(before);
  for (const task of ended) {
    const resultDir = task.resultDir.replace(source.dataDirectory, target.dataDirectory);
    // As after an import, a group lists a copy although it has no files.
    const copies = task.group ? expect.toBeOneOf([null, expect.any(Array)]) : task.copies;
    expect(await target.task(task.id)).toMatchObject(sameTask({ ...task, resultDir, copies }));
  }
  expect(await getText(target, `/task/${produced.id}/log/raw`)).toBe("said\n");
  expect((await runCli(current, ["logs", packed.id, "--url", target.url])).out).toBe("1\n2\n3\n");

  // The secrets, the type's file, the token and the hook work.
  await runSchedule(target);
  expect(await callAs(student, target, "PUT", `/task/${waiting.id}/cancel`)).toMatchObject({
    status: 403,
  });
  expect((await deliver(target, { push: 1 })).body).toMatchObject({
    outcome: "duplicate",
    task: build,
  });
  await succeeds(target, (await deliver(target, { push: 2 })).body.task);

  // The work goes on.
  const dependent = script("cat inputs/made/result", { after: [produced.id] });
  const { body: consumer } = await callAs(student, target, "POST", "/task/", dependent);
  expect(await untilEnded(target, consumer.id)).toMatchObject({ owner: "student" });
  expect(await getText(target, `/task/${consumer.id}/log/raw`)).toBe("kept\n");
  await addWorker(target, "later");
  await succeeds(target, waiting.id);
  expect(await getText(target, `/task/${waiting.id}/log/raw`)).toBe("uploaded\n");
  writeFileSync(repaired, "");
  await call(target, "PUT", `/task/${packed.id}/retry`);
  await target.reaches(packed.id, "SUCCESS");
  expect(readFileSync(tries, "utf8")).toBe("1\n2\n3\n2\n");

  await gates.untilStarted("rerun", 2);
  gates.open("rerun");
  await succeeds(target, rerun.id);
  expect(await untilEnded(target, once.id)).toMatchObject({ state: "LOST" });
  await gates.untilStarted("service", 2);
  const runs = await call<TaskView[]>(target, "GET", "/task/?schedule=service");
  expect(runs.filter(({ finishedAt }) => finishedAt === null)).toHaveLength(1);
  expect(["rerun", "once", "service"].map((kind) => gates.starts(kind).length)).toEqual([2, 1, 2]);
  await checkLaterWork?.(target);
});

test("a person's schedule keeps its account in an import", async () => {
  const directory = await tempDirectory();
  const [source, target] = await Promise.all([current, current].map(start));
  const person = { account: "ada", asTaskUser: true };
  const body = { when: "@daily", task: script("true"), ...person };
  const student = await createToken(source, { scope: "submit" });
  expect((await callAs(student, source, "PUT", "/schedule/job", body)).status).toBe(403);
  await call(source, "PUT", "/schedule/job", body);
  const exported = join(directory, "export");
  const codeOf = async (cli: Build, { url }: TestNode, ...args: string[]) =>
    (await runCli(cli, [...args, "--url", url])).code;
  expect(await codeOf(current, source, "export", "--all", exported)).toBe(0);

  expect(await codeOf(current, target, "import", exported)).toBe(0);
  expect(await call(target, "GET", "/schedule/job")).toMatchObject({
    ...person,
    owner: "ada",
  });
});
