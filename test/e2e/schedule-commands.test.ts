/**
 * The commands that create, change and inspect schedules, typed into bash against a real node.
 * @module-tag smoke
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { launcher } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import { shell } from "../support/shell.ts";
import { startOnTerminal } from "../support/terminal.ts";

let node: TestNode;
let directory: string;

beforeAll(async () => {
  node = await startTestNode({ args: ["--name", "rabbit", "--slots", "8"] });
  directory = join(node.dataDirectory, "work");
  mkdirSync(join(directory, "data"), { recursive: true });
  const script =
    '#!/bin/sh\necho "$BLANKET_SCHEDULE $BLANKET_SCHEDULED_AT $(cat data/word) $(cat)"';
  writeFileSync(join(directory, "job.sh"), script, { mode: 0o755 });
  writeFileSync(join(directory, "data/word"), "old");
});

afterAll(() => node.dispose());

const typed = (line: string) =>
  shell(`cd '${directory}'; ${line}`, { BLANKET_URL: node.url, TZ: "America/New_York" });

async function output(line: string): Promise<string> {
  const { code, out, err } = await typed(line);
  expect(code, `${line}\n${err}`).toBe(0);
  return out;
}

const get = async (path: string) => (await node.request("GET", path)).json();
const runsOf = (name: string) => get(`/task/?schedule=${name}`);

async function succeeded(name: string, count: number) {
  const path = `/task/?schedule=${name}&states=SUCCESS`;
  await eventually(`${count} runs succeed`, async () => (await get(path)).length >= count);
}

test("each tick runs an uploaded script, and the name stands for the newest run", async () => {
  const added = await output(
    'echo input | blanket schedule add tick "@every 1s" -f job.sh -f data --stdin -- ./job.sh',
  );
  expect(added).toMatch(/^tick was created: every .+\n(?: {2}\w{3} \d{4}-.+ -0[45]:00 .+\n){3}$/);
  await succeeded("tick", 2);
  await output("blanket schedule pause tick && blanket wait all --schedule tick");
  const runs = await runsOf("tick");
  const newest = runs.at(-1);

  const [logs, shown, why, listed, ids, cancel] = await Promise.all([
    typed("blanket logs tick"),
    output("blanket show tick"),
    output("blanket why tick"),
    output("blanket ls schedules -s paused"),
    output("blanket ps -q --schedule tick"),
    typed("blanket cancel tick"),
  ]);
  const [name, at, ...files] = logs.out.trim().split(" ");
  expect([name, Date.parse(at), files]).toEqual([
    "tick",
    Date.parse(newest.scheduledAt),
    ["old", "input"],
  ]);
  expect(logs.err).toContain(`newest run, ${newest.id.slice(0, 8)}`);
  expect(shown).toMatch(new RegExp(`^schedule +tick\nscheduled +${newest.scheduledAt}$`, "m"));
  expect(why).toContain("schedule tick is paused");
  expect(listed).toMatch(/^tick +@every 1s +PAUSED +SUCCESS \S+ ago +- +✓{2,} /m);
  expect(ids.trim().split("\n")).toEqual(runs.map(({ id }) => id));
  expect(cancel.err).toMatch(/matches \d+ tasks/);

  const metrics = await (await node.request("GET", "/metrics")).text();
  const seconds = Date.parse(newest.finishedAt) / 1_000;
  expect(metrics).toContain(`last_success_timestamp_seconds{schedule="tick"} ${seconds}\n`);
  expect(metrics).toContain('blanket_schedule_paused{schedule="tick"} 1\n');
  expect(metrics).not.toContain('next_tick_timestamp_seconds{schedule="tick"}');

  // The edit replaces one upload and keeps the others.
  await output("echo new > data/word; blanket schedule edit tick -f data");
  expect(await output("blanket schedule run tick --follow")).toMatch(/^tick \S+ new input\n$/);
  expect(await get("/task/archived?schedule=tick")).toEqual([]);
});

test("adding again changes nothing, and a different schedule needs --replace", async () => {
  const add = 'blanket schedule add backup "30 2 * * *" --tz Europe/Berlin --type echo_task';
  expect(await output(`${add} -e API_TOKEN=a`)).toContain("at 02:30 every day (Europe/Berlin)");
  // The node masks this variable, so only the node can compare it.
  const [same, other] = await Promise.all([
    output(`${add} -e API_TOKEN=a`),
    typed(`${add} -e API_TOKEN=b`),
  ]);
  expect(same).toContain("backup is unchanged");
  expect(other).toMatchObject({ code: 5, err: expect.stringContaining("differs in task; pass") });
  const replaced = await typed(`${add} --tags gpu --replace`);
  expect(replaced).toMatchObject({ code: 0, err: expect.stringMatching(/warning: .*gpu/) });

  const [completed, removed] = [
    await output("blanket completion --line 'blanket schedule show bac'"),
    await output("blanket rm schedule backup"),
  ];
  expect([completed, removed]).toEqual(["backup\tat 02:30 every day\n", "backup was removed\n"]);
});

test("flags become fields, with times in the schedule's zone; edit changes only those given", async () => {
  await output(
    "blanket schedule add all-flags @yearly -t echo_task --overlap queue --catch-up all --catch-up-window 0 --jitter 1m --start '2100-01-01 9:00' --end 2200-01-01 --on-every-node --keep-runs 7 --paused --retries 2 --label a=b -e A=1 -e B=2",
  );
  const before = await get("/schedule/all-flags");
  expect(before).toMatchObject({
    timezone: "America/New_York",
    overlap: "queue",
    catchUp: "all",
    catchUpWindow: 0,
    jitter: 60,
    startAt: "2100-01-01T14:00:00.000Z",
    endAt: "2200-01-02T04:59:59.999Z",
    nodes: "all",
    keepRuns: 7,
    paused: true,
    task: { type: "echo_task", retries: 2, labels: { a: "b" } },
  });
  const after = JSON.parse(
    await output(
      "blanket schedule edit all-flags @monthly --tz Asia/Tokyo --start 2101-01-01 --end '' --nodes '' --unset A --type bash_task --json -- echo 'a b'",
    ),
  );
  expect(after).toMatchObject({
    when: "@monthly",
    startAt: "2100-12-31T15:00:00.000Z",
    endAt: null,
    nodes: null,
    keepRuns: 7,
    paused: true,
  });
  const environment = { B: "2", DEFAULT_COMMAND: "echo 'a b'" };
  expect(after.task).toEqual({ ...before.task, type: "bash_task", environment });
});

test("edit replaces the whole notification rule, and swaps a command for a type", async () => {
  await output("blanket schedule add told @yearly --notify ops --notify-overdue 1h -- true");
  await output("blanket schedule edit told --notify dev --notify-on success --type echo_task");
  const { task } = await get("/schedule/told");
  expect([task.type, task.environment, task.notify]).toEqual([
    "echo_task",
    {},
    { to: ["dev"], on: ["success"] },
  ]);
});

test("backfill runs each tick of whole days in the schedule's zone once", async () => {
  await output('blanket schedule add report "0 0,23 * * *" --tz Asia/Tokyo --paused -- true');
  const backfill = "blanket schedule backfill report --from 2024-03-01 --to 2024-03-01";
  expect(await output(backfill)).toContain("queued 2 ticks");
  await succeeded("report", 2);
  expect((await runsOf("report")).map(({ scheduledAt }) => scheduledAt)).toEqual([
    "2024-02-29T15:00:00.000Z",
    "2024-03-01T14:00:00.000Z",
  ]);
  expect(JSON.parse(await output(`${backfill} --json`))).toEqual({ queued: [], alreadyRun: 2 });
});

test("show, why and doctor report skipped ticks and failed runs", async () => {
  await Promise.all([
    output("blanket schedule add slow @every 1s -- sleep 600"),
    output("blanket schedule add broken @yearly -- exit 3"),
  ]);
  await eventually(
    "a tick is skipped",
    async () => (await get("/schedule/slow")).skipped.length > 0,
  );
  const [shown, why, empty] = await Promise.all([
    output("blanket schedule show slow"),
    output("blanket why slow"),
    typed("blanket logs broken"),
  ]);
  expect(shown).toMatch(/^skipped .*: the previous run had not ended$/m);
  expect(why).toContain("Ticks are skipped until the previous run ends.");
  expect(empty).toMatchObject({ code: 4, err: expect.stringContaining("has no runs") });
  expect((await typed("blanket schedule run broken --wait --exit-code")).code).toBe(3);
  expect((await typed("blanket doctor")).out).toMatch(
    /^note +schedules +the schedule broken is failing: its last run failed: exit code 3 /m,
  );
  await output("blanket schedule rm slow && blanket cancel all --schedule slow -y");
});

test.each([
  ["bad 30 2 * * * -- true", "put it in quotes"],
  ["bad @daily make backup", "put -- before"],
  ["bad @daily --at 9:00 -- true", "--start"],
  ["bad @daily --key=k -- true", "only once"],
  ["bad @daily --type echo_task -- true", "either --type or a command"],
  ["bad @daily --nodes 2 --on-every-node -- true", "cannot be combined"],
  ["bad @daily --tz Europe/Berlin --start '2100-03-28 2:30' -- true", "clocks skip"],
])("schedule add %s is refused", async (words, advice) => {
  const { code, err } = await typed(`blanket schedule add ${words}`);
  expect([code, err]).toEqual([2, expect.stringContaining(advice)]);
});

test("on a terminal, ps shows a schedule's successes as one row", async () => {
  await output("blanket schedule add busy @yearly -- true");
  await output("blanket schedule run busy --wait;".repeat(3));
  const { out, ended } = startOnTerminal([launcher, "ps"], { BLANKET_URL: node.url });
  await ended;
  expect(out().match(/^.*busy.*/gm)).toEqual([expect.stringContaining("and 2 earlier runs")]);
  expect((await output("blanket ps")).match(/busy$/gm)).toHaveLength(3);
  const count = (query: string) => get(`/task/?count=true&schedule=busy${query}`);
  expect([await count(""), await count("&folded=true")]).toEqual([3, 1]);
});

test("a manual run beside another one is refused", async () => {
  await output("blanket schedule add single @yearly -- sleep 60; blanket schedule run single");
  expect(await typed("blanket schedule run single")).toMatchObject({
    code: 5,
    err: expect.stringContaining("has not ended"),
  });
  await output("blanket cancel all -y --schedule single");
});

test("the retry of a run warns that its schedule has changed", async () => {
  const save = (command: string) =>
    node.request("PUT", "/schedule/repaired", {
      when: "@yearly",
      task: { type: "bash_task", environment: { DEFAULT_COMMAND: command } },
    });
  await save("false");
  const [{ id }] = await (await node.request("POST", "/schedule/repaired/run")).json();
  await eventually("the run fails", async () => (await get(`/task/${id}`)).state === "ERROR");
  await save("true");
  const { code, err } = await typed(`blanket retry ${id}`);
  expect(code).toBe(0);
  expect(err).toMatch(/warning: .*has changed.*`blanket schedule run repaired`/);
});

test("schedule show keeps the lines of a script", async () => {
  await output("blanket schedule add lines @yearly -- $'echo one # first\\n\\n  echo two'");
  expect(await output("blanket schedule show lines")).toMatch(
    /^command( +)echo one # first\n +\n {9}\1echo two$/m,
  );
});

test("schedule ls says why a schedule is stuck, beside its table", async () => {
  await output("blanket schedule add far @yearly -t far -- true");
  const { out, err } = await typed("blanket schedule ls");
  expect(out).toMatch(/^far .*stuck/m);
  expect(err).toMatch(/^far is stuck: .*tag far.*`blanket why far`/m);
  await output("blanket schedule rm far");
});
