import { expect, test } from "vitest";

import { limits } from "../../../../src/core/limits.ts";
import { examine, readFacts } from "../../../../src/present/health/examine.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";
import { hookSecret, hookTable, signed } from "../../../support/hooks.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";
import { backUp, restore, resume } from "../backup/steps.ts";

const plain = 'command = "true"\n';
const declared = 'environment.required = [{ name = "COMMIT" }]\n';
const commit = 'variables = { COMMIT = "/after" }\n';
const build = `${plain}${hookTable()}${commit}match = { "/deleted" = false }`;
const push = (after?: string) => signed({ deleted: false, after });

async function start(...others: string[]) {
  const names = ["rabbit", ...others];
  const cluster = await startVirtualCluster(Object.fromEntries(names.map((name) => [name, {}])));
  const at = (act, name = "rabbit") => cluster.ask(name, act);
  const apply = (toml: string, name = "job") => at((api) => api.applyType({ name, toml }, "test"));
  await at((api) => api.setSecret("GIT_HOOK", hookSecret, "test"));
  await apply(build);
  await cluster.pass(1_000);
  return {
    cluster,
    at,
    apply,
    deliver: (request, node?: string) => at((api) => api.deliver("push", request), node),
    listed: async () => (await at((api) => api.hooks()))[0],
    starts: () => names.reduce((sum, name) => sum + cluster.starts(name), 0),
  };
}

test("an event has one task: on two nodes, after a change of the type, and after rm", async () => {
  const { cluster, at, apply, deliver, starts } = await start("otter", "badger");
  const send = (name) => cluster.machines[name].ask((api) => api.deliver("push", push("a")));
  const results = await at(() => Promise.all(["otter", "badger"].map(send)));
  expect(results.map(({ outcome }) => outcome).toSorted()).toEqual(["duplicate", "started"]);
  const [{ task }] = results;
  const done = await cluster.reaches("rabbit", task, "SUCCESS");
  expect(done).toMatchObject({ submittedBy: "hook push", owner: "hook push" });

  const duplicate = { outcome: "duplicate", task, reason: null };
  await apply(build.replace("/after", "/absent"));
  expect(await deliver(push("a"))).toEqual(duplicate);
  await at((api) => api.remove(task));
  await cluster.pass(600_000);
  expect(await deliver(push("a"))).toEqual(duplicate);
  expect(starts()).toBe(1);
});

test("a duplicate is confirmed only when a second node has the task", async () => {
  const { cluster, deliver } = await start("otter");
  const { rabbit, otter } = cluster.machines;
  const stored = ({ disk }) => disk().rows("task").length;
  const before = stored(rabbit);
  cluster.weather.slow("rabbit", "otter", 400);
  const first = rabbit.ask((api) => api.deliver("push", push("a")));
  await cluster.until("the only voter has the task", async () => stored(rabbit) > before);
  const { outcome, task } = await deliver(push("a"));
  expect(outcome).toBe("duplicate");
  expect(otter.disk().get("task", task)).toBeDefined();
  expect(await first).toMatchObject({ outcome: "started", task });
});

test("without a quorum a delivery is held, and the list names the missing nodes", async () => {
  const { cluster, deliver, listed, starts } = await start("otter", "badger");
  await deliver(signed({ deleted: true }), "otter");
  const ignored = { node: "otter", outcome: "ignored", reason: '/deleted is "true", not "false"' };
  expect(await listed()).toMatchObject({ deliveries: [ignored], unanswered: [] });
  await cluster.pass(30_000);
  for (const name of ["otter", "badger"]) cluster.machines[name].killDaemon();
  await cluster.pass(30_000);
  const held = await deliver(push("a"));
  expect(held.outcome).toBe("held");
  expect(await deliver(push("a"))).toEqual(held);
  expect((await listed()).unanswered.toSorted()).toEqual(["badger", "otter"]);
  await cluster.start("otter", "badger");
  await cluster.reaches("rabbit", held.task, "SUCCESS");
  expect(starts()).toBe(1);
});

test("wrong signatures and replays use up neither the rate nor the list", async () => {
  const { cluster, at, deliver, listed } = await start();
  const flood = (requestOf) =>
    at(async (api) => {
      const all = Array.from({ length: limits.hookTasksPerMinuteMax }, (_, index) =>
        api.deliver("push", requestOf(`${index}`)).catch(({ code }) => ({ outcome: code })),
      );
      return (await Promise.all(all)).map(({ outcome }) => outcome);
    });
  await deliver(push("a"));
  expect(new Set(await flood(() => signed("{", "wrong")))).toEqual(new Set(["SIGNATURE_INVALID"]));
  expect(new Set(await flood(() => push("a")))).toEqual(new Set(["duplicate"]));
  const { deliveries } = await listed();
  expect(deliveries).toHaveLength(limits.deliveriesKeptMax);
  expect(deliveries.at(-1).outcome).toBe("started");
  await at((api) => api.cordon("rabbit", true));
  expect((await flood(push)).filter((each) => each !== "started")).toEqual(["REQUESTS_TOO_MANY"]);
  await cluster.pass(60_000);
  expect((await deliver(push("b"))).outcome).toBe("started");
});

test("a ping is ignored, and a delivery that lacks a value can be repeated after a fix", async () => {
  const { apply, deliver, listed } = await start();
  expect((await deliver(signed({ zen: "Calm.", hook_id: 1 }))).reason).toContain("ping");
  await expect(deliver(push())).rejects.toMatchObject({ code: "VARIABLE_MISSING" });
  const reason = expect.stringContaining("no /after for COMMIT");
  expect((await listed()).deliveries[0]).toMatchObject({ outcome: "failed", reason });
  await apply(declared.replace("required", "optional") + build);
  expect(await deliver(push())).toMatchObject({ outcome: "started", reason });
});

test.each([
  ["a task", plain],
  ["a command that repeats it", `command = "echo${" {{.A}}".repeat(6)}"`],
  ["a workflow", `steps.a = { command = "true" }`],
])("long values are cut with a mark and a note, for %s", async (_name, toml) => {
  const { cluster, apply, deliver } = await start();
  const variables = 'variables = { A = "/a", B = "/b", COMMIT = "/after" }';
  await apply(toml + hookTable() + variables);
  for (const [a, b] of [
    [20_000, 1],
    [9_000, 30_000],
  ]) {
    const { task, reason } = await deliver(
      signed({ a: "🦦".repeat(a), b: "b".repeat(b), after: "c" }),
    );
    expect(reason).toMatch(/^A was cut from \d+ to \d+ bytes/);
    const { defaultEnv } = await cluster.reaches("rabbit", task, "SUCCESS");
    expect(defaultEnv).toMatchObject({
      A: expect.stringMatching(/^🦦+\[cut: .*\]$/u),
      COMMIT: "c",
    });
  }
  expect((await deliver(signed({ a: "a", b: "b".repeat(18_000), after: "c" }))).reason).toBeNull();
});

test("doctor reports a failed event on any node, until it is delivered again", async () => {
  const { cluster, at, apply, deliver } = await start("otter");
  const reported = async (laterMs = 0) => {
    const facts = await at((api) => readFacts({ ...api, taskTypes: async () => [] }));
    const now = Date.parse(facts.hooks[0].deliveries[0].at) + laterMs;
    return examine(facts, now).filter(({ command }) => command === "blanket ls hooks");
  };
  await deliver(signed({ deleted: true }));
  await deliver(signed({}, "wrong")).catch(() => {});
  expect(await reported()).toEqual([]);
  await expect(deliver(push(), "otter")).rejects.toMatchObject({ code: "VARIABLE_MISSING" });
  await deliver(push("a"));
  const text = expect.stringMatching(/1 event.*COMMIT/);
  expect(await reported()).toMatchObject([{ severity: "warning", text }]);
  expect(await reported(limits.failedDeliveryShownMs + 1)).toEqual([]);
  await apply(declared.replace("required", "optional") + build);
  await cluster.pass(1_000);
  await deliver(push());
  expect(await reported()).toEqual([]);
});

test("`not` leaves out a deleted tag", async () => {
  const { apply, deliver } = await start();
  const toml = `${plain}${hookTable()}match = { "/after" = { not = ["000", "0000"] } }`;
  await apply(toml);
  expect((await deliver(push("000"))).outcome).toBe("ignored");
  expect((await deliver(push("a"))).outcome).toBe("started");
  expect((await deliver(push())).outcome).toBe("started");
});

test("a missing secret refuses every delivery, and apply and doctor say so", async () => {
  const { at, apply, deliver } = await start();
  expect((await at((api) => api.removeSecret("GIT_HOOK"))).usedBy).toEqual(["job"]);
  await expect(deliver(signed({}, ""))).rejects.toMatchObject({ code: "HOOK_UNAVAILABLE" });
  const text = expect.stringContaining("blanket secret set GIT_HOOK");
  expect((await apply(build)).warnings).toEqual([text]);
  const facts = await at((api) => readFacts({ ...api, taskTypes: async () => [] }));
  expect(examine(facts, 0)).toContainEqual(expect.objectContaining({ severity: "bad", text }));
});

test("a name is taken until its type is removed", async () => {
  const { at, apply, deliver } = await start();
  await expect(apply(build, "other")).rejects.toThrow("job already has a hook named push");
  await at((api) => api.removeType("job"));
  await expect(deliver(push("a"))).rejects.toMatchObject({ code: "HOOK_UNKNOWN" });
  await apply(build, "other");
});

test("a workflow run in a pool stays the event's task after a retry", async () => {
  const { cluster, at, apply, deliver, starts } = await start();
  const steps = `concurrency.limit = 1\n[steps.all]\neach = { variable = "COMMIT" }\n${plain}`;
  await apply(declared + steps + hookTable() + commit);
  await at((api) => api.cordon("rabbit", true));
  const { task } = await deliver(push("a b"));
  await at((api) => api.cancel(task));
  await cluster.reaches("rabbit", task, "STOPPED");
  await at((api) => api.cordon("rabbit", false));
  await at((api) => api.retry(task, "somebody"));
  await cluster.reaches("rabbit", task, "SUCCESS");
  expect(await deliver(push("a b"))).toMatchObject({ outcome: "duplicate", task });
  expect(starts()).toBe(2);
});

test("a payload cannot replace a value that a nested workflow passes to a type", async () => {
  const { apply, deliver } = await start();
  await apply(plain + declared, "leaf");
  const passed = 'environment.default = [{ name = "COMMIT", value = "fixed" }]';
  await apply(`[steps.a]\ntype = "leaf"\n${passed}`, "inner");
  await apply(`${declared}[steps.a]\ntype = "inner"${hookTable()}${commit}`);
  await expect(deliver(push("a"))).rejects.toMatchObject({ code: "SCOPE_EXCEEDED" });
});

test.each([
  ["not a valid name", hookTable("a/b")],
  ["two hooks", hookTable() + hookTable()],
  ["github", hookTable("push", "none")],
  ["must be a name", hookTable().replace("GIT_HOOK", "4a-7f")],
  ["could forge", `secrets = ["GIT_HOOK"]${hookTable()}`],
  ["only declared", `strict_environment = true\n${hookTable()}variables = { BASH_ENV = "/a" }`],
  ["a b", `${hookTable()}variables = { "a b" = "/a" }`],
  ["needs the variable COMMIT", declared + hookTable()],
  ["JSON pointer", `${declared}${hookTable()}variables = { COMMIT = "$.after" }`],
  ["JSON pointer", `${hookTable()}match = { ref = "main" }`],
  ["needs a string", `${hookTable()}match = { "/version" = 1.10 }`],
  ["needs a string", `${hookTable()}match = { "/ref" = { not = "a", is = "b" } }`],
])("apply refuses a table: %s", async (words, toml) => {
  await expect((await start()).apply(plain + toml)).rejects.toThrow(words);
});

test("a restored hook starts nothing until the resume", async () => {
  const source = await startGroupCluster(["rabbit"]);
  await source.at((api) => api.setSecret("GIT_HOOK", hookSecret, "test"));
  await source.apply("job", build);
  const target = await startGroupCluster(["heron"]);
  const passphrase = "wool and cotton";
  await restore(target, await backUp(source, { passphrase }), Infinity, undefined, passphrase);
  const deliver = () => target.at((api) => api.deliver("push", push("a")));
  await expect(deliver()).rejects.toMatchObject({ code: "HOOK_UNAVAILABLE" });
  expect(await target.list({})).toEqual([]);
  await resume(target);
  expect(await deliver()).toMatchObject({ outcome: "started" });
});
