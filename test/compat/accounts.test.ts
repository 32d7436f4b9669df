/**
 * People keep their Unix accounts and their privacy through an upgrade and a restore. The nodes run
 * as root, and the users exist only in the nodes' mount namespaces.
 */
import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { execa } from "execa";
import { describe, expect, onTestFinished, test } from "vitest";

import type { TaskView } from "../../src/core/task/task-view.ts";
import { eventually } from "../support/eventually.ts";
import { needs, needsMounts } from "../support/needs.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import { accountSettings, userIds, withUsers } from "../support/systems/shared-node.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import {
  current,
  release,
  releasesSince,
  runCliJson,
  withinMs,
  type Build,
} from "./support/builds.ts";
import {
  addWorker,
  call,
  callAs,
  createToken,
  outputOf,
  script,
  waitForFile,
} from "./support/requests.ts";
import { expectNoRejectedData, names, startReleaseCluster } from "./support/upgrade.ts";

needsMounts();
needs("unshare", "setpriv", "curl");

const poll = { timeout: withinMs };

async function createSite() {
  const directory = await tempDirectory();
  // It is everybody's home.
  chmodSync(directory, 0o755);
  const config = join(directory, "node.conf");
  writeFileSync(config, accountSettings);
  // The last word is the launcher of this checkout.
  const inNamespace = withUsers(directory).slice(0, -1);
  return {
    directory,
    args: ["--config", config, "--slots", "4"],
    programOf: ({ launcher }: Build) => [...inNamespace, launcher],
  };
}

/** Runs a system program as the user, who may be unable to read this checkout. */
function runAs(user: keyof typeof userIds, program: string, ...args: readonly string[]) {
  return execa(program, args, { uid: userIds[user], gid: userIds[user], cwd: "/", reject: false });
}

/** Has no token, so the node goes by the owner of the connection. */
async function getAs(user: keyof typeof userIds, { url }: TestNode, path: string) {
  const { stdout } = await runAs(
    user,
    "curl",
    "-s",
    "--noproxy",
    "*",
    "-w",
    "%{http_code}",
    url + path,
  );
  return { status: Number(stdout.slice(-3)), text: stdout.slice(0, -3) };
}

/** Gives alice a token, a schedule, an ended task on rabbit, and a waiting task for each tag. */
async function storeWork(source: TestNode, tags: readonly string[]) {
  const token = await createToken(source, { scope: "submit", account: "alice" });
  async function asAlice<T = TaskView>(
    node: TestNode,
    method: string,
    path: string,
    body?: object,
  ) {
    const response = await callAs(token, node, method, path, body);
    expect(response.status, JSON.stringify(response.body)).toBeOneOf([200, 201]);
    return response.body as T;
  }
  const submit = (node: TestNode, task: object) => asAlice(node, "POST", "/task/", task);

  const keyed = script("id -un | tee diary", { key: "once", tags: ["node:rabbit"] });
  // A node answers 202 if the voters are slow.
  const { id } = await eventually("the key is decided", () => submit(source, keyed), withinMs);
  expect(await outputOf(source, id)).toBe("alice\n");
  await asAlice(source, "PUT", "/schedule/yearly", { when: "@yearly", task: script("id -un") });
  for (const tag of tags) {
    const fields = {
      name: tag,
      tags: [tag],
      cwd: "/",
      sealedEnvironment: { CREDENTIAL: "carrot" },
    };
    await submit(source, script("echo $(id -un) $CREDENTIAL", fields));
  }

  return {
    submit,
    async expectPrivate(node: TestNode) {
      for (const path of [`/task/${id}/log/raw`, `/results/${id}/diary`]) {
        const read = () => getAs("alice", node, path);
        await expect.poll(read, poll).toEqual({ status: 200, text: "alice\n" });
        expect(await getAs("bob", node, path)).toMatchObject({ status: 403 });
      }
      const summary = await getAs("bob", node, `/task/${id}`);
      expect(summary).toEqual({ status: 200, text: expect.not.stringContaining("diary") });
      // Each person has their own keys.
      await expect.poll(() => submit(node, keyed), poll).toMatchObject({ id });
    },
    async expectPrivateOnDisk(rabbit: TestNode) {
      const file = join((await rabbit.task(id)).resultDir, "diary");
      expect(await runAs("root", "cat", file)).toMatchObject({ stdout: "alice" });
      for (const user of ["bob", "worker"] as const)
        expect(await runAs(user, "cat", file)).toMatchObject({ exitCode: 1 });
    },
    async runOn(node: TestNode, tag: string) {
      await addWorker(node, tag);
      expect(await outputOf(node, tag)).toBe("alice carrot\n");
      // A run belongs to the schedule's person, even if an admin starts it.
      const [run] = await call<[TaskView]>(node, "POST", "/schedule/yearly/run");
      expect(await outputOf(node, run.id)).toBe("alice\n");
    },
  };
}

test("accounts survive a node-by-node upgrade", async () => {
  const { directory, args, programOf } = await createSite();
  const { nodes, replace } = await startReleaseCluster(release, args, programOf);
  const [rabbit] = nodes as [TestNode];
  const work = await storeWork(
    rabbit,
    names.map((name) => `for-${name}`),
  );
  const submitToEach = (through: TestNode, command: string) =>
    Promise.all(
      names.map((name) => work.submit(through, script(command, { tags: [`node:${name}`] }))),
    );
  const gate = join(directory, "gate");
  const running = await submitToEach(rabbit, `${waitForFile(gate)}; id -un > file; cat file`);
  for (const { id } of running) await rabbit.reaches(id, "RUNNING");

  for (const [index, name] of names.entries()) {
    await replace(index, current, index === 1 ? "SIGKILL" : "SIGTERM");
    for (const node of nodes) await work.expectPrivate(node);
    await work.runOn(nodes[index] as TestNode, `for-${name}`);
    // Otter runs the release in the first round, and this version beside it in the second.
    for (const { id } of await submitToEach(nodes[1] as TestNode, "id -un"))
      expect(await outputOf(rabbit, id)).toBe("alice\n");
  }

  writeFileSync(gate, "");
  for (const { id } of running) {
    expect(await outputOf(rabbit, id)).toBe("alice\n");
    expect(await rabbit.task(id)).toMatchObject({ attempt: 1 });
  }
  await work.expectPrivateOnDisk(rabbit);
  for (const node of nodes) await expectNoRejectedData(node);
});

describe.each(releasesSince("0.4.0"))("$version", (maker) => {
  test("a backup restores each person's work", async () => {
    const { directory, args, programOf } = await createSite();
    async function start(build: Build): Promise<TestNode> {
      const node = await startTestNode({
        program: programOf(build),
        args: [...args, "--name", "rabbit"],
      });
      onTestFinished(() => node.dispose());
      return node;
    }
    const [source, target] = await Promise.all([start(maker), start(current)]);
    const work = await storeWork(source, ["later"]);

    const file = join(directory, "cluster.backup");
    const passphrase = { BLANKET_BACKUP_PASSPHRASE: "correct horse" };
    await runCliJson(maker, ["backup", "--results", file, "--url", source.url], passphrase);
    for (const argument of [file, "--resume"])
      await runCliJson(current, ["restore", argument, "--url", target.url], passphrase);

    await work.expectPrivate(target);
    await work.expectPrivateOnDisk(target);
    await work.runOn(target, "later");
  });
});
