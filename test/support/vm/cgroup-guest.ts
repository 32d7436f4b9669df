/** Runs in the machine of test/vm/cgroup-v2.test.ts, and prints what it sees as JSON lines. */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";

import { eventually } from "../eventually.ts";

const url = "http://127.0.0.1:8773";
const unitCgroup = "/sys/fs/cgroup/system.slice/blanket.service";
const withinMs = 150_000;
const hog = "dd if=/dev/zero bs=1GB count=1 2>/dev/null | sleep 600; exit 0";
const waitForGo = "until [ -e /run/go ]; do sleep 1; done";

function say(name: string, value: unknown): void {
  process.stdout.write(`\nFACT ${JSON.stringify({ [name]: value })}\n`);
}

async function call<T>(path: string, body?: unknown): Promise<T> {
  const post = body === undefined ? {} : { method: "POST", body: JSON.stringify(body) };
  const response = await fetch(url + path, post);
  if (!response.ok) throw new Error(await response.text());
  return (await response.json()) as T;
}

async function systemctl(verb: string): Promise<unknown> {
  execFileSync("systemctl", [verb, "blanket"], { stdio: "inherit" });
  const ready = async () => {
    const status = await call<{ ready: boolean; runner: { enforcement?: object } }>("/ops/status/");
    return status.ready && status.runner.enforcement && status.runner;
  };
  return eventually("the node is ready", ready, withinMs);
}

async function submit(command: string, resources?: object): Promise<string> {
  const body = { type: "script", environment: { SCRIPT: command }, resources };
  return (await call<{ id: string }>("/task/", body)).id;
}

function reach(id: string, states: RegExp): Promise<unknown> {
  const reached = async () => {
    const task = await call<{ state: string }>(`/task/${id}`);
    return states.test(task.state) && task;
  };
  return eventually(`${id} is ${states}`, reached, withinMs);
}

const end = (id: string) => reach(id, /SUCCESS|ERROR/);
const taskCgroups = () => readdirSync(unitCgroup).filter((name) => /^blanket-(?!node)/.test(name));
const setting = (id: string, file: string): string => {
  const name = taskCgroups().find((each) => each.includes(id.slice(0, 8)));
  return readFileSync(`${unitCgroup}/${name}/${file}`, "utf8").trim();
};

say("started", await systemctl("start"));
const free = await submit(waitForGo);
const limited = await submit(waitForGo, { memory: "100MB", cpus: 0.1, pids: 20 });
const late = await submit(`${waitForGo}; ${hog}`, { memory: "100MB" });
for (const id of [free, limited, late]) await reach(id, /RUNNING/);
const settings = () => ["memory.max", "cpu.max", "pids.max"].map((file) => setting(limited, file));
say("settings", settings());
say("hog", await end(await submit(hog, { memory: "100MB" })));
say("forks", await end(await submit("sleep 600 & sleep 600 & sleep 600 & wait", { pids: 3 })));

say("restarted", await systemctl("restart"));
await eventually("the limits are back", () => setting(limited, "pids.max") !== "max", withinMs);
say("settingsAfter", settings());
writeFileSync("/run/go", "");
say("neighbours", [await end(free), await end(limited)]);
say("late", await end(late));
say("left", taskCgroups());
