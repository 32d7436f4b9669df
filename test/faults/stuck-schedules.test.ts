/**
 * Goal: however a schedule stops, `ls`, `why`, `doctor`, the web UI, the metrics and its channel
 * agree on the cause, and a recovery message follows.
 * Method: real nodes and a browser. Each way has its own schedule, and they stop at the same time.
 * test/unit/engine/schedules/trouble.test.ts checks the deadlines, in virtual time.
 *
 * @module-tag smoke
 */
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { chromium } from "playwright-core";
import { expect, onTestFinished, test } from "vitest";

import { createCli } from "../support/cli.ts";
import { joinTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { fakeTimeEnvironment } from "../support/hosts/parts.ts";
import { needs } from "../support/needs.ts";
import { startTestNode } from "../support/node.ts";
import { startHttpReceiver } from "../support/receivers.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { chromiumPath, chromiumProgram, installWebOn } from "../support/web-cluster.ts";

needs(chromiumProgram, "faketime");

const withinMs = 150_000;
const inType = '[notify]\nto = ["ops"]';
const sleep = { type: "bash_task", environment: { DEFAULT_COMMAND: "exec sleep 600" } };

/** Each way names its place, its cause and its reason. `stop` returns the repair. */
const ways = {
  slot: [
    "shared",
    "waiting",
    /busy/,
    async ({ call, add }) => {
      await call("POST", "/worker/", { tags: ["unix", "bash", "scarce"] });
      const { id } = await call("POST", "/task/", { ...sleep, tags: ["scarce"] });
      await add({ tags: ["scarce"] });
      return () => call("PUT", `/task/${id}/cancel`);
    },
  ],
  node: [
    "shared",
    "waiting",
    /otter/,
    async ({ add, otter }) => {
      await add({ tags: ["node:otter"] }, { overlap: "allow", catchUp: "all", when: "@every 20s" });
      return otter.start;
    },
  ],
  every: [
    "shared",
    "missed",
    /did not run on otter/,
    async ({ add, otter }) => {
      await add({}, { nodes: "all" });
      return otter.start;
    },
  ],
  pool: [
    "shared",
    "waiting",
    /pool db/,
    async ({ call, add }) => {
      await call("PUT", "/pool/db/limit", { limit: 1 });
      const { id } = await call("POST", "/task/", { ...sleep, pool: "db" });
      await add({ pool: "db" });
      return () => call("PUT", `/task/${id}/cancel`);
    },
  ],
  step: [
    "shared",
    "waiting",
    /gpu/,
    async ({ call, add }) => {
      await call("PUT", "/task_type/flow", {
        toml: `${inType}\n[steps.a]\ncommand = "true"\ntags = ["gpu"]`,
      });
      await add({ type: "flow", notify: null });
      return () => call("POST", "/worker/", { tags: ["gpu"] });
    },
  ],
  secret: [
    "shared",
    "refused",
    /KEY/,
    async ({ call, add }) => {
      const set = () => call("PUT", "/secret/KEY", { value: "12345678" });
      await set();
      await call("PUT", "/task_type/safe", {
        toml: `command = "true"\nsecrets = ["KEY"]\n${inType}`,
      });
      await add({ type: "safe", notify: null });
      await call("DELETE", "/secret/KEY");
      return set;
    },
  ],
  type: [
    "shared",
    "refused",
    /brief/,
    async ({ call, add }) => {
      const apply = () => call("PUT", "/task_type/brief", { toml: `command = "true"\n${inType}` });
      await apply();
      await add({ type: "brief", notify: null });
      await call("DELETE", "/task_type/brief");
      return apply;
    },
  ],
  hung: [
    "shared",
    "overlap",
    /has run for more than/,
    async ({ call, add }) => {
      await add(sleep);
      return async () => {
        const { recentRuns } = await call("PATCH", "/schedule/hung", {
          task: { environment: { DEFAULT_COMMAND: "true" } },
        });
        await call("PUT", `/task/${recentRuns[0].id}/cancel`);
      };
    },
  ],
  quorum: [
    "voterless",
    "quorum",
    /voter/,
    async ({ add, founder }) => {
      await add({}, { catchUp: "all" });
      await founder.stop();
      return founder.start;
    },
  ],
  clock: [
    "alone",
    "clock",
    /clock/,
    async ({ add, setClock }) => {
      await add();
      setClock("-2592000");
      return () => setClock("+0");
    },
  ],
};

function restartable(first) {
  let [node, starting] = [first, undefined];
  onTestFinished(() => node.dispose());
  return {
    stop: () => node.kill("SIGKILL"),
    start: () => (starting ??= node.restart([]).then((next) => (node = next))),
  };
}

/** Each place has the node that is asked, which is the only one with the channel. */
async function startPlaces(receiver: string) {
  const directory = await tempDirectory();
  const [config, clock] = [join(directory, "config"), join(directory, "clock")];
  writeFileSync(config, `[channels.ops]\nkind = "webhook"\nurl = "${receiver}"\nfold = true`);
  function setClock(offset: string) {
    writeFileSync(`${clock}.new`, offset);
    renameSync(`${clock}.new`, clock);
  }
  setClock("+0");
  const args = ["--config", config, "--slots", "16"];
  const [rabbit, founder, alone] = await Promise.all([
    startTestNode({ args: [...args, "--name", "rabbit"] }),
    startTestNode({ environment: { BLANKET_NAME: "founder" } }),
    startTestNode({ args, environment: fakeTimeEnvironment(clock) }),
  ]);
  const [other, heron] = await Promise.all([
    joinTestCluster(rabbit, { name: "otter" }),
    joinTestCluster(founder, { name: "heron", args }),
  ]);
  onTestFinished(async () => {
    await Promise.all([rabbit, heron, alone].map((node) => node.dispose()));
  });
  const otter = restartable(other);
  for (const node of [rabbit, heron, alone]) installWebOn(node);
  await eventually(
    "both are members",
    async () => (await callOn(rabbit)("GET", "/node/")).length === 2,
  );
  await otter.stop();
  return {
    shared: { node: rabbit, otter },
    voterless: { node: heron, writer: founder, founder: restartable(founder) },
    alone: { node: alone, setClock },
  };
}

const callOn = (node) => async (method: string, path: string, body?) => {
  const response = await node.request(method, path, body);
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path}: ${text}`);
  return path === "/metrics" ? text : JSON.parse(text);
};

/** Returns once the node that is asked has seen the first tick. */
async function addSchedule({ node, writer = node }, name: string, task, fields) {
  const whole = { type: "echo_task", notify: { to: ["ops"] }, ...task };
  await callOn(writer)("PUT", `/schedule/${name}`, { when: "@every 5s", ...fields, task: whole });
  const hasRun = async () => (await callOn(node)("GET", `/schedule/${name}`)).recentRuns.length > 0;
  await eventually(`${name} has a run`, hasRun, withinMs);
}

test("every way in which a schedule stops is reported alike everywhere, and so is its end", async () => {
  const receiver = await startHttpReceiver();
  onTestFinished(receiver.close);
  const heard = (name: string) =>
    receiver.requests
      .map(({ body }) => JSON.parse(body))
      .flatMap((message) => message.messages ?? message)
      .filter(({ schedule }) => schedule === name);
  const places = await startPlaces(receiver.url);
  const repairs = await Promise.all(
    Object.entries(ways).map(([name, [where, , , stop]]) => {
      const place = places[where];
      const add = (task = {}, fields = {}) => addSchedule(place, name, task, fields);
      return stop({ ...place, call: callOn(place.node), add });
    }),
  );
  const browser = await chromium.launch({ executablePath: chromiumPath });
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  const isStuck = (name: string, metrics: string) =>
    new RegExp(`^blanket_schedule_stuck\\{.*"${name}".*\\} 1$`, "m").test(metrics);

  for (const [name, [where, cause, why]] of Object.entries(ways)) {
    const { node } = places[where];
    const [call, { blanket }] = [callOn(node), createCli(node.url)];
    const isTold = async () =>
      heard(name).some(({ reason }) => why.test(reason)) &&
      isStuck(name, await call("GET", "/metrics"));
    await eventually(`the channel and the metrics report ${name}`, isTold, withinMs);
    const [ls, reason, doctor] = await Promise.all([
      blanket("schedule", "ls"),
      blanket("why", name),
      blanket("doctor", "--json"),
    ]);
    await page.goto(`${node.url}/ui/schedules/${name}`);
    await page.getByText(why).first().waitFor();
    expect([name, await call("GET", `/schedule/${name}`)]).toMatchObject([
      name,
      { cause, reason: expect.stringMatching(why) },
    ]);
    expect(ls.out).toMatch(new RegExp(`^${name} .*(?:stuck|HELD)`, "m"));
    expect(reason.out).toMatch(why);
    expect(doctor.out).toMatch(new RegExp(`the schedule ${name} .*${why.source}`));
  }

  const before = new Map(Object.keys(ways).map((name) => [name, heard(name).length]));
  await Promise.all(repairs.map((repair) => repair()));
  for (const [name, [where]] of Object.entries(ways)) {
    const call = callOn(places[where].node);
    const hasRecovered = async () =>
      heard(name)
        .slice(before.get(name))
        .some(({ event }) => event === "recovery") &&
      (await call("GET", `/schedule/${name}`)).reason === null &&
      !isStuck(name, await call("GET", "/metrics"));
    await eventually(`${name} has recovered`, hasRecovered, withinMs);
  }
});
