/** A cluster that gets the same kinds of work in every shift. */
import { Readable } from "node:stream";

import { recordKindOf } from "../../../src/core/record/kind.ts";
import { votersOf } from "../../../src/core/record/record.ts";
import { defaultEvents } from "../../../src/core/spec/notify-rule.ts";
import { scheduleDefaults } from "../../../src/core/spec/schedule-definition.ts";
import { isFinal } from "../../../src/core/task/state.ts";
import { after, range } from "../../support/group-cluster.ts";
import { hookSecret, hookTable, signed } from "../../support/hooks.ts";
import { startVirtualCluster } from "../../support/virtual-cluster.ts";
import { environmentOf } from "../host/program.ts";

export const dayMs = 24 * 3_600_000;
const hourMs = 3_600_000;
const notify = { on: defaultEvents, to: ["ops"] };
const plain = { type: "plain", environment: environmentOf(200, [0], false), tags: [], files: [] };
const failing = { ...plain, environment: environmentOf(200, [1], false), notify };

const types = {
  build: `command = "true"\n${hookTable()}variables = { COMMIT = "/after" }`,
  deploy: 'command = "true"\nconcurrency = { limit = 1, per = "BRANCH" }',
  tidy: 'command = "true"\nallow_uploads = true\ncleanup = { command = "true" }',
};

/**
 * `rabbit` never restarts, so it is the node to measure. `otter` restarts, `badger` is evacuated,
 * or replaced if `leavesTombstones`, and `spot` is a new temporary node in each shift. `badger` has
 * no `[retention]`, so the tasks that it accepts stay.
 */
export async function startSite(leavesTombstones: boolean) {
  const messages = [];
  const roots = new Set<object>();
  const permanent = {
    slots: 2,
    retention: { successMs: hourMs, errorMs: dayMs },
    channels: { ops: { kind: "webhook", url: "http://127.0.0.1/", format: "json" } },
    courier: { send: async (_, { event }) => void messages.push(event) },
  };
  const borrowing = { name: "spot", temporary: { idleTimeoutMs: 3_000 } };
  const cluster = await startVirtualCluster({
    rabbit: {
      ...permanent,
      isLate: true,
      tags: ["rabbit"],
      onListen: (listener) => roots.add(listener),
    },
    otter: { ...permanent, isLate: true },
    badger: { ...permanent, isLate: true, retention: {} },
    spot: { ...permanent, isLate: true, tags: ["spot"], borrowing },
  });
  const at = (act, name = "rabbit") => cluster.ask(name, async (control) => act(control));
  trackTimers(cluster.machines.rabbit.clock, roots);
  for (const name of ["rabbit", "otter", "badger"]) await cluster.start(name);
  await cluster.pass(10_000);
  roots.add(await at((control) => control));

  await at((control) => control.setSecret("GIT_HOOK", hookSecret, "local"));
  for (const [name, toml] of Object.entries(types))
    await at((control) => control.applyType({ name, toml }, "local"));
  const site = { ...cluster, at, roots, messages, borrowing, leavesTombstones };
  await schedule(site, "report", { when: "@every 10s", task: { ...plain, ...range(2) } });
  await schedule(site, "broken", { when: "@every 10s", task: failing, keepRuns: 3 });
  await schedule(site, "everywhere", { when: "@every 1h", task: plain, nodes: "all" });
  return { ...site, model: await trainModel(site) };
}

/** The oldest task, whose file nobody fetches. */
async function trainModel(site): Promise<string> {
  const submission = { ...plain, environment: environmentOf(2_000, [0], false), tags: ["rabbit"] };
  const { task } = await site.at((control) => control.submit(submission, "local"), "badger");
  await site.reaches("rabbit", task.id, "RUNNING");
  site.machines.rabbit.files().write(task.id, "model", "weights");
  await ends(site, task.id);
  return task.id;
}

function assertModelStays({ machines, model }): void {
  const hasRecord = ["rabbit", "otter", "badger"].every((name) =>
    machines[name].disk().get("task", model),
  );
  if (!hasRecord || machines.rabbit.files().contents(model)["model"] !== "weights")
    throw new Error("the model was deleted, although nobody has removed it (I60)");
}

/** Keeps the callbacks of the pending timers in `roots`: some state is known only to a timer. */
function trackTimers(hostClock, roots: Set<object>): void {
  const { of } = hostClock;
  hostClock.of = (process) => {
    const clock = of(process);
    function setTimer(delayMs: number, act: () => void) {
      const timer = { act };
      roots.add(timer);
      const cancel = clock.after(delayMs, () => {
        roots.delete(timer);
        act();
      });
      return () => {
        roots.delete(timer);
        cancel();
      };
    }
    return { ...clock, after: setTimer };
  };
}

function schedule({ at }, name: string, fields: object) {
  const definition = { ...scheduleDefaults, ...fields };
  return at((control) => control.setSchedule(name, { definition }, "local"));
}

/** Throws unless every task ends as it should, so that the workload cannot fade unnoticed. */
export async function work(site, shift: number): Promise<void> {
  assertModelStays(site);
  const messagesBefore = site.messages.length;
  const owner = await useTokens(site, shift);
  const submit = async (fields, node?: string) =>
    (await site.at((control) => control.submit({ ...plain, owner, ...fields }, owner), node)).task;
  await submitTasks(site, shift, submit);
  await changeDefinitions(site, shift, submit);
  await useExternalWorker(site, shift, submit);
  await borrowNode(site, shift, submit);
  await (site.leavesTombstones ? replaceNode(site) : changeVoters(site));
  site.machines.otter.killDaemon();
  await site.start("otter");
  if (site.messages.length === messagesBefore) throw new Error("no notification was sent");
}

async function ends({ until, at }, id: string, expected = "SUCCESS"): Promise<void> {
  const { state, reason } = await until(`${id} ends`, async () => {
    const task = await at((control) => control.find(id));
    return isFinal(task.state) && task;
  });
  if (state !== expected) throw new Error(`${id} is ${state}, not ${expected}: ${reason}`);
}

/** One token expires, and another is revoked. */
async function useTokens({ at, leavesTombstones }, shift: number): Promise<string> {
  const create = (name: string, fields = {}) =>
    at((control) =>
      control.createAccessToken({ scope: "submit", name: `${name}-${shift}`, ...fields }, "local"),
    );
  const { name } = await create("ci", { lifeMs: hourMs });
  const { id } = await create("guest", leavesTombstones ? {} : { lifeMs: hourMs });
  await at((control) => control.removeAccessToken(id, "local"), "otter");
  return name;
}

async function submitTasks(site, shift: number, submit): Promise<void> {
  const { at } = site;
  const upload = Readable.from([Buffer.from(`input ${shift}`)]);
  const blob = await at((control) => control.restrictedTo(["tidy"]).upload(upload));
  const array = await submit({ ...range(6), files: [{ path: "input", ...blob }] });
  const branch = { type: "deploy", environment: { BRANCH: `branch-${shift}` } };
  const tasks = [
    array,
    await submit(after("success", array)),
    await submit({ ...range(6, { pack: 3 }), tags: ["rabbit"] }, "otter"),
    await submit({ key: `once-${shift}`, name: `job-${shift}`, notify }, "badger"),
    await submit(branch),
    await submit(branch, "otter"),
  ];
  const push = signed({ after: `commit-${shift}` });
  const { task: hooked } = await at((control) => control.deliver("push", push));
  await at((control) => control.deliver("push", push), "otter");
  const failed = await submit({ ...failing, type: "tidy", name: `failure-${shift}` });
  const stuck = await submit({ tags: [`nowhere-${shift}`] });
  await at((control) => control.cancel(stuck.id));
  await at((control) => control.remove(stuck.id));
  for (const id of [hooked, ...tasks.map((task) => task.id)]) await ends(site, id);
  await ends(site, failed.id, "ERROR");
}

/** A new version of a workflow, and a schedule and a secret that live for one shift. */
async function changeDefinitions(site, shift: number, submit): Promise<void> {
  const { at } = site;
  const name = site.leavesTombstones ? `trial_${shift}` : "trial";
  const toml = `[steps]\na = { command = "v${shift}" }\nb = { command = "b", needs = ["a"] }`;
  await at((control) => control.applyType({ name: "flow", toml }, "local"));
  await at((control) => control.setSecret(name, "value", "local"));
  await schedule(site, name, { when: "@every 1h", task: failing });
  const [run] = await at((control) => control.runSchedule(name, "local"));
  await ends(site, (await submit({ type: "flow" })).id);
  await ends(site, run.id, "ERROR");
  await at((control) => control.removeSchedule(name));
  await at((control) => control.removeSecret(name));
}

/** It runs one task, and then lets its lease expire. */
async function useExternalWorker(site, shift: number, submit): Promise<void> {
  const { at } = site;
  const tags = [`outside-${shift}`];
  const [worker] = await at((control) => control.addExternalWorkers(tags, 1, 5_000));
  const { id } = await submit({ tags });
  await at((control) => control.claimTask(worker.id, new AbortController().signal));
  await at((control) => control.runTask(id, 1));
  await at((control) => control.finishTask(id, 1, { exitCode: 0 }));
  await ends(site, id);
}

async function borrowNode(site, shift: number, submit): Promise<void> {
  const { spot } = site.machines;
  site.borrowing.name = `spot-${shift}`;
  await site.start("spot");
  void spot.temporary().departed.then(() => spot.stopDaemon(false));
  await ends(site, (await submit({ tags: ["spot"] })).id);
  await site.until("spot departs", async () => !spot.hasDaemon());
  wipe(spot);
}

/** Every definition moves to one voter, and then back to three. */
async function changeVoters({ at, until, machines }): Promise<void> {
  const allHave = (count: number) =>
    until(`each definition has ${count} voters`, async () =>
      machines.rabbit
        .disk()
        .rows("task")
        .every(
          ([, record]) => recordKindOf(record) === "task" || votersOf(record).length === count,
        ),
    );
  await at((control) => control.evacuate(["badger"]));
  await allHave(1);
  await at((control) => control.cordon("badger", false));
  await allHave(3);
}

async function replaceNode(site): Promise<void> {
  const { badger } = site.machines;
  badger.stopDaemon(false);
  await site.until("badger stops", async () => !badger.hasDaemon());
  await site.at((control) => control.removeNode(badger.nodeId()));
  wipe(badger);
  await site.start("badger");
  await site.sees("rabbit", "badger", "alive");
}

function wipe(machine): void {
  machine.cutPower();
  machine.loseDisk();
  machine.restorePower();
}
