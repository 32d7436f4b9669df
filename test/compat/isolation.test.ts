/** A cluster that isolates people keeps out 0.3.0, and this version without the setting. */
import { expect, onTestFinished, test } from "vitest";

import type { NodeView } from "../../src/core/membership/node-view.ts";
import { eventually } from "../support/eventually.ts";
import { needsRoot } from "../support/needs.ts";
import { freePort } from "../support/node.ts";
import {
  type Build,
  current,
  releasesSince,
  runCli,
  startNode,
  withinMs,
} from "./support/builds.ts";
import { call } from "./support/requests.ts";

const [release] = releasesSince("0.3.0") as [Build];
const environment = { BLANKET_ACCOUNTS: "@users", BLANKET_TASK_USER: "nobody" };

test("0.3.0 gets no record and cannot open the store, until an admin ends isolation", async () => {
  needsRoot();
  const args = ["--name", "new", "--slots", "0"];
  let node = await startNode(current, { args, environment });
  onTestFinished(() => node.dispose());
  const { dataDirectory } = node;
  await node.kill("SIGTERM");
  const flags = ["--data", dataDirectory, "--http", `127.0.0.1:${await freePort()}`];
  const restart = (build: Build) => runCli(build, ["node", ...flags, "--listen", "127.0.0.1:0"]);
  expect(await restart(release)).toMatchObject({
    code: 2,
    err: expect.stringContaining("newer version"),
  });
  expect(await restart(current)).toMatchObject({
    code: 5,
    err: expect.stringContaining("accounts"),
  });

  node = await startNode(current, { args, environment, dataDirectory });
  const { token } = await call<{ token: string }>(node, "POST", "/cluster/join-token");
  const old = await startNode(release, {
    args: ["--name", "old", "--join", token],
    waitsFor: "live",
  });
  onTestFinished(old.dispose);
  const seenByOld = async () =>
    (await call<NodeView[]>(old, "GET", "/node/")).find(({ name }) => name === "new");
  await eventually("it has connected", seenByOld, withinMs);
  const { id } = await node.submit({ type: "echo_task" });
  await eventually("its probes fail", async () => (await seenByOld())?.state !== "alive", withinMs);
  expect((await old.request("GET", `/task/${id}`)).status).toBe(503);
  expect(await call(node, "GET", "/node/")).toMatchObject([{ name: "new" }]);

  const blanket = (...words: string[]) => runCli(current, words, { BLANKET_URL: node.url });
  expect((await blanket("doctor")).out).toContain("old was refused");
  expect(await blanket("rm", "cluster", "accounts")).toMatchObject({ code: 2 });
  expect(await blanket("rm", "cluster", "accounts", "-y")).toMatchObject({ code: 0 });
  await eventually(
    "it runs the task",
    async () => (await node.task(id)).state === "SUCCESS",
    withinMs,
  );
  await node.kill("SIGTERM");
  node = await startNode(release, { args, dataDirectory });
  expect(await node.task(id)).toMatchObject({ state: "SUCCESS" });
});
