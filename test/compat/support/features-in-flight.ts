/**
 * Further features for work-in-flight.test.ts. Each starts on the release, and
 * is checked in four waves: after each node's upgrade, and once more.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect } from "vitest";

import { createClient } from "../../../src/client/client.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import { eventually } from "../../support/eventually.ts";
import { hookSecret, hookTable } from "../../support/hooks.ts";
import type { TestNode } from "../../support/node.ts";
import { startOnTerminal, type OnTerminal } from "../../support/terminal.ts";
import { current, release, runCli, runCliJson, withinMs, type Build } from "./builds.ts";
import type { Gates } from "./gates.ts";
import { startPreemptible } from "./preemption.ts";
import { call, callAs, createToken, deliver, script, untilEnded } from "./requests.ts";
import { storeOutput, storePythonCalls, storeUploads } from "./stored-work.ts";
import { names } from "./upgrade.ts";

interface Cluster {
  readonly nodes: readonly TestNode[];
  readonly gates: Gates;
  readonly directory: string;
}

interface Feature {
  /** Waits until the work is in flight. The node with the wave's index is upgraded next. */
  untilHeld?(wave: number): Promise<unknown>;
  check(wave: number): Promise<void>;
  /** All nodes are upgraded. */
  finish(): Promise<void>;
}

export function startFeatures(cluster: Cluster): Promise<readonly Feature[]> {
  const starters = [
    startPacks,
    startOwners,
    startHook,
    startServices,
    startShells,
    startStoredWork,
    startPreemption,
  ];
  return Promise.all(starters.map((start) => start(cluster)));
}

const poll = { timeout: withinMs };
const linesOf = (file: string) => readFileSync(file, "utf8").trimEnd().split("\n");

/**
 * Each node runs the items 1 to 9 in three packs, and each wave holds the next even item. So a node
 * is upgraded while its pack has ended items or waiting ones, and later starts a pack itself.
 */
async function startPacks({ nodes, gates, directory }: Cluster): Promise<Feature> {
  const [rabbit] = nodes as [TestNode];
  const items = ["1", "2", "3", "4", "5", "6", "7", "8", "9"];
  const runs = join(directory, "packed");
  const command = `echo "$BLANKET_NODE $BLANKET_ITEM" >> '${runs}'
    if ((BLANKET_ITEM % 2 == 0)); then ${gates.hold("pack", "$BLANKET_NODE-$BLANKET_ITEM")}; fi
    echo $BLANKET_ITEM | tee item`;
  const array = { range: "1-9", pack: 3, maxParallel: 1 };
  const groups = await Promise.all(
    names.map((name) => rabbit.submit(script(command, { array, tags: [`node:${name}`] }))),
  );

  // The release's pack ends with a failed item, and this version retries it.
  const [tries, repaired] = [join(directory, "tries"), join(directory, "repaired")];
  const failing = `echo $BLANKET_ITEM >> '${tries}'; [ $BLANKET_ITEM != 2 ] || [ -e '${repaired}' ]`;
  const failed = await rabbit.submit(script(failing, { array: { range: "1-3", pack: 3 } }));
  expect(await untilEnded(rabbit, failed.id)).toMatchObject({ group: { succeeded: 2, failed: 1 } });

  function expectRunsUpTo(last: number): void {
    const expected = names.flatMap((name) => items.slice(0, last).map((item) => `${name} ${item}`));
    expect(linesOf(runs).toSorted()).toEqual(expected.toSorted());
  }

  return {
    untilHeld: (wave) => gates.untilStarted("pack", (wave + 1) * names.length),
    async check(wave) {
      expectRunsUpTo(2 * (wave + 1));
      // In the first waves, an upgraded node serves the items that the release holds.
      const client = createClient({ url: rabbit.url });
      const [pack] = await client.tasks({ parent: groups.at(-1)?.id, limit: 1 });
      const { id } = pack as TaskView;
      const [first] = await client.items(id, { logs: true });
      expect(first).toMatchObject({ state: "SUCCESS", log: [{ bytes: Buffer.from("1\n") }] });
      for (const path of [`/task/${id}/log/raw`, `/results/${id}/item`])
        expect(await (await rabbit.request("GET", `${path}?item=1`)).text()).toBe("1\n");
      gates.open("pack");
    },
    async finish() {
      for (const { id } of groups) {
        const group = { succeeded: items.length };
        expect(await untilEnded(rabbit, id)).toMatchObject({ state: "SUCCESS", group });
        expect(await call(rabbit, "GET", `/task/?parent=${id}&count=true`)).toBe(3);
      }
      expectRunsUpTo(items.length);

      // Both versions have run packs of otter's group.
      const { id } = groups[1] as TaskView;
      for (const build of [release, current]) {
        const logs = await runCli(build, ["logs", id, "--url", rabbit.url]);
        expect(logs).toMatchObject({ code: 0, out: `${items.join("\n")}\n` });
        const saved = join(directory, `items-${build.version}`);
        await runCliJson(build, ["get", id, saved, "--url", rabbit.url]);
        expect(items.flatMap((item) => linesOf(join(saved, item, "item")))).toEqual(items);
      }

      writeFileSync(repaired, "");
      await call(rabbit, "PUT", `/task/${failed.id}/retry`);
      await expect.poll(() => rabbit.task(failed.id), poll).toMatchObject({ state: "SUCCESS" });
      expect(linesOf(tries)).toEqual(["1", "2", "3", "2"]);
    },
  };
}

/** Every node, old or new, must enforce the tokens that the release has created. */
async function startOwners({ nodes, directory }: Cluster): Promise<Feature> {
  const [rabbit] = nodes as [TestNode];
  const create = (fields: object) => createToken(rabbit, { scope: "submit", ...fields });
  const ada = await create({ name: "laptop", user: "ada" });
  const student = await create({ name: "course", user: "student", own: true, maxPriority: 0 });
  const restricted = await create({ name: "kiosk", types: ["echo_task"] });
  for (const node of nodes) {
    await expect.poll(() => call(node, "GET", "/token/"), poll).toHaveLength(3);
  }
  const idle = script("true", { tags: ["nobody"] });
  const { body: ofAda } = await callAs(ada, rabbit, "POST", "/task/", idle);
  const { body: ofStudent } = await callAs(student, rabbit, "POST", "/task/", idle);
  await callAs(ada, rabbit, "PUT", "/schedule/yearly", { when: "@yearly", task: script("true") });
  const contexts = { BLANKET_CONTEXTS_FILE: join(directory, "contexts.json") };
  const login = await runCli(release, ["login", rabbit.url, "--name", "lab"], contexts, student);
  expect(login).toMatchObject({ code: 0 });

  async function expectLimits(node: TestNode): Promise<void> {
    const ownedBy = (owner: string) => () => call(node, "GET", `/task/?owner=${owner}`);
    await expect.poll(ownedBy("ada"), poll).toMatchObject([{ id: ofAda.id, state: "WAITING" }]);
    await expect.poll(ownedBy("student"), poll).toMatchObject([{ id: ofStudent.id }]);
    const schedule = () => call(node, "GET", "/schedule/yearly");
    await expect.poll(schedule, poll).toMatchObject({ owner: "ada" });

    for (const [token, method, path, body] of [
      [student, "PUT", `/task/${ofAda.id}/cancel`],
      [student, "DELETE", "/schedule/yearly"],
      [student, "POST", "/task/", { ...idle, priority: 1 }],
      [restricted, "POST", "/task/", idle],
    ] as const) {
      const { status } = await callAs(token, node, method, path, body);
      expect(status, `${method} ${path}`).toBe(403);
    }
    const edit = () => callAs(student, node, "PATCH", `/task/${ofStudent.id}`, { priority: -1 });
    await expect.poll(edit, poll).toMatchObject({ status: 200, body: { owner: "student" } });
    const allowed = await callAs(restricted, node, "POST", "/task/", { type: "echo_task" });
    expect(allowed.body).toMatchObject({ owner: "kiosk" });
  }

  return {
    async check() {
      for (const node of nodes) await expectLimits(node);
    },
    async finish() {
      // Runs and retries belong to the owner of the original, whoever starts them.
      expect(await call(rabbit, "POST", "/schedule/yearly/run")).toMatchObject([{ owner: "ada" }]);
      await runCliJson(current, ["cancel", "last", "--context", "lab"], contexts);
      expect(await untilEnded(rabbit, ofStudent.id)).toMatchObject({ state: "STOPPED" });
      const retry = await call(rabbit, "PUT", `/task/${ofStudent.id}/retry`);
      expect(retry).toMatchObject({ retryOf: ofStudent.id, owner: "student" });
    },
  };
}

/** Each wave delivers a new event, and repeats all events so far to every node. */
async function startHook({ nodes, directory }: Cluster): Promise<Feature> {
  const [rabbit] = nodes as [TestNode];
  const builds = join(directory, "builds");
  const type = join(directory, "build.toml");
  const command = `command = 'echo "$COMMIT $(cat payload)" >> "${builds}"'`;
  writeFileSync(type, `${command}${hookTable()}variables = { COMMIT = "/after" }\n`);
  await call(rabbit, "PUT", "/secret/GIT_HOOK", { value: hookSecret });
  await runCliJson(release, ["apply", type, "--url", rabbit.url]);
  for (const node of nodes) {
    const hooks = () => call(node, "GET", "/hook/?deliveries=false");
    await expect.poll(hooks, poll).toMatchObject([{ name: "push", problem: null }]);
  }
  const taskByCommit = new Map<string, string>();

  async function push(node: TestNode, commit: string): Promise<void> {
    const { task } = (await deliver(node, { after: commit })).body;
    expect(await untilEnded(node, task)).toMatchObject({ state: "SUCCESS", owner: "hook push" });
    taskByCommit.set(commit, task);
  }
  await push(rabbit, "first");

  return {
    async check(wave) {
      await push(nodes[wave % nodes.length] as TestNode, `wave${wave}`);
      for (const node of nodes) {
        for (const [after, task] of taskByCommit) {
          const duplicate = { status: 200, body: { outcome: "duplicate", task } };
          expect(await deliver(node, { after })).toMatchObject(duplicate);
        }
        expect(await deliver(node, { after: "unsigned" }, "wrong")).toMatchObject({ status: 401 });
      }
    },
    async finish() {
      const commits = [...taskByCommit.keys()];
      expect(linesOf(builds)).toEqual(commits.map((commit) => `${commit} {"after":"${commit}"}`));
      // A node keeps an undecided delivery's task until it learns that this is a duplicate.
      const count = () => call(rabbit, "GET", "/task/?types=build&count=true");
      await expect.poll(count, poll).toBe(commits.length);
    },
  };
}

/** One `@always` schedule has one run in the cluster, and another has one on every node. */
async function startServices({ nodes, gates }: Cluster): Promise<Feature> {
  const [rabbit] = nodes as [TestNode];
  const services = [
    { name: "notebook", count: 1, fields: {} },
    { name: "exporter", count: names.length, fields: { nodes: "all" } },
  ];
  for (const { name, count, fields } of services) {
    const schedule = { when: "@always", task: script(gates.hold(name)), ...fields };
    await call(rabbit, "PUT", `/schedule/${name}`, schedule);
    await gates.untilStarted(name, count);
  }

  /** The schedules have no runs but those that have started, and only the last ones are running. */
  async function expectRuns(generations: number): Promise<void> {
    for (const { name, count } of services) {
      await gates.untilStarted(name, generations * count);
      const starts = gates.starts(name);
      const stateOf = (id: string) => (starts.slice(-count).includes(id) ? "RUNNING" : "SUCCESS");
      const expected = starts.map((id) => `${id} ${stateOf(id)}`).toSorted();
      for (const node of nodes) {
        const listed = async () => {
          const runs = await call<TaskView[]>(node, "GET", `/task/?schedule=${name}`);
          return runs.map(({ id, state }) => `${id} ${state}`).toSorted();
        };
        await expect.poll(listed, poll).toEqual(expected);
      }
      expect(gates.starts(name)).toHaveLength(generations * count);
      expect(gates.peak(name)).toBe(count);
    }
  }

  return {
    check: () => expectRuns(1),
    async finish() {
      for (const { name } of services) gates.open(name);
      await expectRuns(2);
    },
  };
}

/**
 * The release's CLI opens a shell on each node through rabbit, and stays attached. In each wave,
 * this version's CLI also attaches to the shell of the upgraded node, through the next node.
 */
async function startShells({ nodes, directory }: Cluster): Promise<Feature> {
  const [rabbit] = nodes as [TestNode];
  const onTerminal = (build: Build, node: TestNode, ...args: readonly string[]) =>
    startOnTerminal([build.launcher, ...args], { BLANKET_URL: node.url });
  const shells = await Promise.all(
    names.map(async (name) => {
      const pids = join(directory, `shell-${name}`);
      const bash = `echo $$ >> '${pids}'; HISTFILE= exec bash --norc`;
      const flags = ["--name", `shell-${name}`, "--tags", `node:${name}`];
      const terminal = onTerminal(release, rabbit, "run", "-i", ...flags, "--", bash);
      const pid = await askPid(terminal, "opened");
      return { task: `shell-${name}`, terminal, pid, pids };
    }),
  );

  return {
    async check(wave) {
      for (const { terminal, pid } of shells)
        expect(await askPid(terminal, `old${wave}`)).toBe(pid);
      const { task, pid } = shells[wave % shells.length] as (typeof shells)[number];
      const attached = onTerminal(
        current,
        nodes[(wave + 1) % nodes.length] as TestNode,
        "attach",
        task,
      );
      expect(await askPid(attached, `new${wave}`)).toBe(pid);
      // A new client also gets what the shell printed before the upgrade.
      expect(attached.out()).toContain(`opened=${pid}.`);
      // Ctrl-] d detaches.
      attached.type("\u001Dd");
      expect(await attached.ended).toBe(0);
    },
    async finish() {
      for (const { task, terminal, pid, pids } of shells) {
        terminal.type("exit 7\r");
        expect(await terminal.ended).toBe(7);
        expect(await untilEnded(rabbit, task)).toMatchObject({ exitCode: 7, attempt: 1 });
        expect(linesOf(pids)).toEqual([pid]);
      }
    },
  };
}

/** Types until the shell answers, because a client may lose keys while it attaches again. */
function askPid(terminal: OnTerminal, label: string): Promise<string> {
  const answered = () => {
    const [, pid] = new RegExp(`${label}=(\\d+)\\.`).exec(terminal.out()) ?? [];
    if (pid !== undefined) return pid;
    terminal.type(`echo ${label}=$$.\r`);
    throw new Error(terminal.out());
  };
  return eventually(`the shell answers to ${label}`, answered, withinMs);
}

/** Each upgraded node runs and serves the work that the release has stored through badger. */
async function startStoredWork({ nodes }: Cluster): Promise<Feature> {
  const [rabbit, , badger] = nodes as [TestNode, TestNode, TestNode];
  const uploads = await Promise.all(
    names.map((name) => storeUploads(release, badger, `for-${name}`)),
  );
  const output = await storeOutput(badger, ["node:badger"]);
  const calls = await storePythonCalls(release, badger);

  return {
    async check(wave) {
      const node = nodes[wave];
      if (node === undefined) return;
      await uploads[wave].runOn(node);
      await output.expectTime(node, names[wave] as string);
      await calls.expectResults(node);
      // The other way round, while badger still runs the release.
      if (wave === 0) await (await storeUploads(current, node, "for-release")).runOn(badger);
    },
    finish: () => calls.runOn(rabbit),
  };
}

/**
 * Each node has a preemptible task. After its upgrade, it stops the attempt under the release's
 * keeper, for a task that the next node has accepted.
 */
async function startPreemption({ nodes, gates }: Cluster): Promise<Feature> {
  const [rabbit] = nodes as [TestNode];
  const tasks = await Promise.all(names.map((name) => startPreemptible(rabbit, gates, name)));

  return {
    async check(wave) {
      await tasks[wave]?.preempt(nodes[(wave + 1) % nodes.length] as TestNode, 2);
    },
    async finish() {
      for (const task of tasks)
        expect(await task.finish(rabbit)).toEqual(["preempted", "preempted"]);
    },
  };
}
