/**
 * Goal: the items of a packed array behave as members of their own would.
 * Method: one `blanket node` with the real runner.
 *
 * @module-tag smoke
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { type Client, createClient } from "../../../src/client/client.ts";
import type { MembersView } from "../../../src/core/group/view.ts";
import { limits } from "../../../src/core/limits.ts";
import { createCli, type Cli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

let node: TestNode;
let cli: Cli;
let client: Client;

beforeAll(async () => {
  node = await startTestNode();
  cli = createCli(node.url);
  client = createClient({ url: node.url });
});

afterAll(() => node.dispose());

function submit(command: string, array: object, fields: object = {}) {
  const environment = { DEFAULT_COMMAND: `i=$BLANKET_ITEM; ${command}` };
  return node.submit({ type: "bash_task", environment, array, ...fields });
}

async function statesOf(id: string): Promise<string> {
  const view = (await (await node.request("GET", `/task/${id}/members`)).json()) as MembersView;
  return view.members.map(({ state }) => state).join(" ");
}

/** Waits for the group, and returns the output of each item by its path. */
async function outputOf(id: string): Promise<Record<string, string>> {
  const texts: Record<string, string> = {};
  await client.follow(id, ({ path, bytes }) => {
    texts[path.join("/")] = (texts[path.join("/")] ?? "") + Buffer.from(bytes).toString();
  });
  return texts;
}

async function apply(name: string, toml: string): Promise<void> {
  const path = join(await tempDirectory(), `${name}.toml`);
  writeFileSync(path, toml);
  expect(await cli.blanket("apply", path)).toMatchObject({ code: 0 });
}

test("each item has its own exit code, log and directory, also after a retry", async () => {
  const directory = await tempDirectory();
  const [mended, seed, saved] = ["mended", "seed", "saved"].map((name) => join(directory, name));
  writeFileSync(seed, "s");
  const line = `echo first; echo {}; echo e{} >&2; echo {} >> seed; [ {} != 20 ] || [ -e ${mended} ] || exit 3`;
  const flags = ["--array", "10-50:10", "--pack", "3", "--name", "sweep", "-f", `${seed}:seed`];
  const first = await cli.blanket("run", ...flags, "--wait", "--", line);
  expect(first.err).toMatch(/5 members: 4 succeeded, 1 failed.*\n +20: .*exit 3\n +e20\n/);
  const table = await cli.output("ps", "--group", "sweep", "-s", "SUCCESS");
  expect(table.match(/\d+(?= +SUCCESS)/g)).toEqual(["10", "30", "40", "50"]);
  const failed = await cli.blanket("logs", "sweep", "--failed");
  expect(failed.out).toBe("first\n20\n");
  expect(failed.err).toMatch(/^==> 20: \w+, exit 3 <==\ne20\n$/);

  writeFileSync(mended, "");
  expect(await cli.blanket("retry", "sweep", "--wait")).toEqual({
    code: 0,
    out: expect.stringMatching(/1 of 5 members.*\n.*5 succeeded/),
    err: expect.stringMatching(/^This retry uses the upload "seed" as last sent\..*\n$/),
  });
  const logs = await cli.output("logs", "sweep", "--json", "--stream", "stdout", "--tail", "1");
  expect(
    logs
      .trim()
      .split("\n")
      .map((one) => JSON.parse(one)),
  ).toMatchObject([10, 20, 30, 40, 50].map((index) => ({ index, text: `${index}` })));
  expect(await cli.output("logs", "sweep", "--grep", "e30")).toMatch(/^\w+ 30:stderr:1:e30\n$/);
  expect((await cli.blanket("get", "sweep", saved)).code).toBe(0);
  expect(readdirSync(saved)).toEqual([
    "10",
    "20",
    "30",
    "40",
    "50",
    "blanket.items.csv",
    "items.tsv",
  ]);
  for (const index of ["10", "20", "30"]) {
    expect(readFileSync(join(saved, index, "seed"), "utf8")).toBe(`s${index}\n`);
    expect(readFileSync(join(saved, index, "blanket.stderr.log"), "utf8")).toBe(`e${index}\n`);
  }
});

test("a search selects and names items, and never joins their lines", async () => {
  const mended = join(await tempDirectory(), "mended");
  const command = `printf frog$i; [ $i != 2 ] || [ -e ${mended} ]`;
  const { id } = await submit(command, { range: "1-3", pack: 3 });
  async function found(...args: string[]): Promise<string> {
    const { out, code } = await cli.blanket("logs", "--grep", ...args);
    expect(code).toBe(0);
    return out.replaceAll(/^\w+ ?/gm, "");
  }
  await client.wait(id);
  expect(await found("frog", id, "--failed")).toBe(frogs(2));
  expect(await found("1frog", id)).toBe("");
  writeFileSync(mended, "");
  await cli.output("retry", id, "--wait");
  expect(await found("frog", id)).toBe(frogs(1, 2, 3));
  // Without an id, the run that the retry has replaced counts too, as a replaced member does.
  expect(await found("frog")).toBe(frogs(1, 2, 3, 2));
});

function frogs(...indexes: number[]): string {
  return indexes.map((index) => `${index}:stdout:1:frog${index}\n`).join("");
}

test.each([
  { save: ["export"], load: "import" },
  { save: ["backup"], load: "restore" },
])("$load brings back the logs, outputs and results of items", async ({ save, load }) => {
  const command = "echo $i | tee out; echo R=r$i > $BLANKET_OUTPUT; [ $i != 2 ]";
  const { id } = await submit(command, { range: "1-3", pack: 3 }, { name: load, outputs: ["out"] });
  await client.wait(id);
  const saved = join(await tempDirectory(), "saved");
  expect(await cli.blanket(...save, saved)).toMatchObject({ code: 0 });
  const fresh = await startTestNode();
  onTestFinished(() => fresh.dispose());
  const { blanket } = createCli(fresh.url);
  expect(await blanket(load, saved)).toMatchObject({ code: 0 });
  expect((await blanket("logs", id, "--failed")).out).toBe("2\n");
  const line = `cat inputs/${load}/*/out; cut -f4 blanket.inputs/${load}.tsv`;
  const dependent = await blanket("run", "--after-any", id, "--follow", "--", line);
  expect(dependent).toMatchObject({ code: 0, out: "1\n3\nR\nr1\nr2\nr3\n" });
});

test("get blames the missing files of a restored pack, and still finds its outputs", async () => {
  const { id } = await submit("touch out", { range: "1-3", pack: 3 }, { outputs: ["out"] });
  await client.wait(id);
  const directory = await tempDirectory();
  expect(await cli.blanket("backup", "--no-results", join(directory, "backup"))).toMatchObject({
    code: 0,
  });
  const fresh = await startTestNode();
  onTestFinished(() => fresh.dispose());
  const { blanket } = createCli(fresh.url);
  expect(await blanket("restore", join(directory, "backup"))).toMatchObject({ code: 0 });
  const outputs = await blanket("get", id, join(directory, "outputs"), "--outputs");
  expect(outputs.code, outputs.err).toBe(0);
  for (const item of ["1", "2", "3"])
    expect(readdirSync(join(directory, "outputs", item))).toEqual(["out"]);
  const { code, err } = await blanket("get", id, join(directory, "saved"));
  expect(code).toBe(1);
  expect(err).toMatch(/1\/.*\n.*2\/.*\n.*3\//);
  expect(readFileSync(join(directory, "saved", "items.tsv"), "utf8")).toBe(
    "folder\tstate\titem\n1\tSUCCESS\t1\n2\tSUCCESS\t2\n3\tSUCCESS\t3\n",
  );
  expect(err).not.toContain("declares outputs");
});

test("a timeout, a signal or a leftover process concerns only its item", async () => {
  const command = "case $i in 1) sleep 600;; 2) kill 0;; 3) (sleep 0.1; echo late) & ;; esac; cat";
  const { id } = await submit(command, { range: "1-4", pack: 4 }, { timeout: "3s" });
  expect(await outputOf(id)).toEqual({ 3: "late\n" });
  expect(await statesOf(id)).toBe("TIMEDOUT ERROR SUCCESS SUCCESS");
});

test("a timeout sends TERM to the processes that left the item's group", async () => {
  const command = `setsid -w sh -c 'trap "echo stopped; exit" TERM; sleep 600 & wait'; true`;
  const { id } = await submit(command, { range: "1-1", pack: 2 }, { timeout: "3s" });
  expect(await outputOf(id)).toEqual({ 1: "stopped\n" });
});

test("a pack's reason has the warnings of the items that succeeded", async () => {
  const { id } = await submit("[ $i = 1 ] || setsid -f sleep 600", { range: "1-3", pack: 3 });
  expect((await client.wait(id)).state).toBe("SUCCESS");
  const [pack] = JSON.parse(await cli.output("ps", "--group", id, "--json"));
  expect(pack.reason).toMatch(/^#2 and 1 more: Killed 1 process that the command left running/);
});

test("the limit on logs applies to each item", async () => {
  const environment = { BLANKET_LOG_BYTES_MAX: `${limits.logBytesMaxMin}` };
  const small = await startTestNode({ environment });
  onTestFinished(() => small.dispose());
  const { blanket } = createCli(small.url);
  const half = limits.logBytesMaxMin / 2;
  const line = `head -c $(({} == 2 ? ${3 * half} : ${half})) /dev/zero; echo; echo end{}`;
  await blanket("run", "--array", "1-3", "--pack", "3", "--name", "loud", "--wait", "--", line);
  const saved = join(await tempDirectory(), "saved");
  const { code, err } = await blanket("get", "loud", saved);
  expect(code).toBe(1);
  expect(err.match(/\d\/blanket\.\w+\.log/g)).toEqual(["2/blanket.stdout.log"]);
  const logOf = (index: number) => readFileSync(join(saved, `${index}/blanket.stdout.log`), "utf8");
  expect([logOf(1).length, logOf(3).length]).toEqual([half + 6, half + 6]);
  const [marker = "", cutBytes] = /\n\[cut: (\d+) bytes.*\n/.exec(logOf(2)) ?? [];
  expect(logOf(2).length - marker.length + Number(cutBytes)).toBe(3 * half + 6);
  expect((await blanket("logs", "loud", "--tail", "1")).out).toBe("end1\nend2\nend3\n");
  const [pack] = JSON.parse((await blanket("ps", "--group", "loud", "--json")).out);
  const raw = await small.request("GET", `/task/${pack.id}/log/raw?item=2`);
  expect((await raw.text()) === logOf(2)).toBe(true);
});

test("items that wait for a retry count towards the limit of failures", async () => {
  const array = { range: "1-6", pack: 6, maxFailures: 2 };
  const { id } = await submit("false", array, { retries: 1 });
  expect((await client.wait(id)).group).toMatchObject({ failed: 2, skipped: 4 });
});

test("a pack stops at the limit of failures", async () => {
  const array = { range: "1-6", pack: 4, maxFailures: 2, maxParallel: 1 };
  const { id } = await submit("[ $i = 2 ]", array, { timeout: 0 });
  expect((await client.wait(id)).group).toMatchObject({ succeeded: 1, failed: 2, skipped: 3 });
  expect(await statesOf(id)).toBe("ERROR SUCCESS ERROR SKIPPED SKIPPED SKIPPED");
});

test("a cancellation keeps the items that have succeeded", async () => {
  const held = join(await tempDirectory(), "held");
  const command = `trap 'exit 0' TERM; [ $i != 2 ] || { sleep 600 & touch ${held}; wait; }`;
  const { id } = await submit(command, { range: "1-3", pack: 3 });
  await eventually("the second item runs", () => existsSync(held));
  await cli.output("cancel", id);
  expect((await client.wait(id)).group).toMatchObject({ succeeded: 1, cancelled: 2 });
  expect(await statesOf(id)).toBe("SUCCESS STOPPED STOPPED");
});

test("a cancelled item that catches TERM keeps its pipeline", async () => {
  const held = join(await tempDirectory(), "held");
  const program = `process.on("SIGTERM", () => setTimeout(() => process.exit(console.log("saved")), 100));
    setInterval(Date, 1000); fs.writeFileSync("${held}", "")`;
  const command = `${process.execPath} -e '${program}' | cat; echo next`;
  const { id } = await submit(command, { range: "1-1", pack: 2 });
  await eventually("the item runs", () => existsSync(held));
  await cli.output("cancel", id);
  expect(await outputOf(id)).toEqual({ 1: "saved\n" });
});

test("the id of a running item cancels its pack, and says so", async () => {
  const { id } = await submit("[ $i = 1 ] || sleep 600", { range: "1-3", pack: 3 });
  await eventually("item 2 runs", async () => (await statesOf(id)) === "SUCCESS RUNNING WAITING");
  const [pack] = await client.tasks({ parent: id });
  const item = await node.request("GET", `/task/${pack.id}?item=2`);
  expect(await item.json()).toMatchObject({ state: "RUNNING", progress: 0 });
  expect(await cli.output("cancel", pack.id)).toContain("all unfinished items of its pack");
});

test("logs does not claim that the items which it printed have not run", async () => {
  const held = join(await tempDirectory(), "held");
  const command = `echo $i; [ $i != 3 ] || { touch ${held}; sleep 600; }`;
  const { id } = await submit(command, { range: "1-4", pack: 4 });
  await eventually("the third item runs", async () => {
    const { group } = await client.task(id);
    return existsSync(held) && group.succeeded === 2 && group.running === 1;
  });
  const { out, err } = await cli.blanket("logs", id);
  await cli.output("cancel", id);
  expect(out).toMatch(/^1\n2\n/);
  expect(err).toContain("not run yet: at most 1 of 4 members");
});

test("a follower gets the output of an item before its pack ends", async () => {
  const seen = join(await tempDirectory(), "seen");
  const command = `echo $i; until [ $i = 1 ] || [ -e ${seen} ]; do sleep 0.02; done`;
  const { id } = await submit(command, { range: "1-3", pack: 3 });
  await client.follow(id, ({ bytes }) => writeFileSync(seen, bytes, { flag: "a" }));
  expect(readFileSync(seen, "utf8")).toBe("1\n2\n3\n");
});

test("the death of the runner fails only the item that it was running", async () => {
  const { id } = await submit("[ $i != 2 ] || kill -9 $PPID", { range: "1-3", pack: 3 });
  expect((await client.wait(id)).state).toBe("ERROR");
  expect(await statesOf(id)).toBe("SUCCESS ERROR SKIPPED");
});

test("a packed step masks secrets, retries single items and passes on their data", async () => {
  const directory = await tempDirectory();
  const [witness, mended] = ["witness", "mended"].map((name) => join(directory, name));
  const setting = cli.start(["secret", "set", "KEY"]);
  setting.child.stdin?.end("open-sesame");
  expect((await setting.ended).code).toBe(0);
  await apply(
    "flow",
    `[steps.list]
command = 'printf "WORD,N\\na b,1\\nc,2\\nd,3\\n" > rows.csv'
[steps.work]
each = { step = "list", file = "rows.csv" }
pack = 3
secrets = ["KEY"]
outputs = ["out"]
retry = { attempts = 2, delay = "10ms", on_exit = [7] }
command = '''
printf {{.N}} >> ${witness}
[ $N$BLANKET_ATTEMPT != 11 ] || exit 7
printf %s "$KEY $WORD $NODE_OPTIONS open"
echo "R=$N" > $BLANKET_OUTPUT
if [ $N != 2 ] || [ -e ${mended} ]; then grep ,$N inputs/list/rows.csv > out; fi'''
[steps.join]
needs = ["work"]
command = 'cat inputs/work/*/out blanket.inputs/work.tsv'
`,
  );
  const { id } = await node.submit({ type: "flow", environment: { NODE_OPTIONS: "--odd" } });
  expect((await client.wait(id)).state).toBe("ERROR");
  writeFileSync(mended, "");
  expect((await cli.blanket("retry", id)).code).toBe(0);
  await client.wait(id);
  expect(await outputOf(id)).toEqual({
    "work/1": "*** a b --odd open",
    "work/2": "*** c --odd open",
    "work/3": "*** d --odd open",
    join: "a b,1\nc,2\nd,3\nindex\tstate\titem\tR\n1\tSUCCESS\ta b\t1\n2\tSUCCESS\tc\t2\n3\tSUCCESS\td\t3\n",
  });
  expect(readFileSync(witness, "utf8").split("").toSorted().join("")).toBe("11223");
  const saved = join(directory, "saved");
  await client.download(id, saved, { step: "work", outputs: true });
  expect(readdirSync(saved, { recursive: true, encoding: "utf8" }).toSorted().join(" ")).toBe(
    "1 1/out 2 2/out 3 3/out blanket.items.csv items.tsv",
  );
});
