/**
 * Goal: a user can run an array, find what failed, retry it and collect the results.
 * Method: one `blanket node`; every command is a process of its own.
 *
 * @module-tag smoke
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { psGroup } from "../../../src/cli/groups/member-table.ts";
import { readPsOptions } from "../../../src/cli/ps/ps.ts";
import { createClient } from "../../../src/client/client.ts";
import { createCli, type Cli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";
import { pageText, printedCommands } from "../../support/printed-commands.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

let node: TestNode;
let cli: Cli;

beforeAll(async () => {
  node = await startTestNode();
  cli = createCli(node.url);
});

afterAll(() => node.dispose());

test("an array reports its failure, and keeps its order after a retry", async () => {
  const mended = join(await tempDirectory(), "mended");
  const line = `echo {}; [ {} != 2 ] || [ -e ${mended} ]`;
  const first = await cli.blanket(
    "run",
    "--array",
    "1-3%2",
    "--name",
    "sweep",
    "--wait",
    "--",
    line,
  );
  expect(first.code).toBe(1);
  expect(first.err).toMatch(
    /3 members: 2 succeeded, 1 failed.*\n {2}2: .*exit 1: \[ failed on line 1.*\n.*blanket retry/,
  );
  expect(await cli.output("ps")).toMatch(/^ID.*\n.*ERROR.*sweep \(3\)\n1 ended/);

  const withTable = await cli.blanket("retry", "sweep", "--each", "sheet.csv");
  expect([withTable.code, withTable.err]).toEqual([2, expect.stringContaining("is a table")]);

  writeFileSync(mended, "");
  expect(await cli.output("retry", "sweep", "--wait")).toMatch(/reruns 1 of 3.*\n.*3 succeeded/);
  const [logs, members] = await Promise.all([
    cli.blanket("logs", "sweep"),
    cli.output("ps", "--group", "sweep", "--template", "{{.index}} {{.state}}"),
  ]);
  expect(logs.out).toBe("1\n2\n3\n");
  expect(logs.err.match(/^==> \d/gm)).toHaveLength(3);
  expect(members).toBe("1 SUCCESS\n2 SUCCESS\n3 SUCCESS\n");
});

test("a download has a row for each member of nested and packed arrays", async () => {
  const directory = await tempDirectory();
  const at = (name: string) => join(directory, name);
  writeFileSync(at("sheet.csv"), 'name,state\n"""Hello, he said",-1.5e3\n=1+1,"a\nb"\n');
  const inner =
    'steps.in = { command = "exit 1", matrix = { N = [1, 2] }, pack = 2, max_failures = 1 }';
  writeFileSync(at("inner.toml"), inner);
  writeFileSync(at("outer.toml"), 'steps.s = { type = "inner", each = { file = "sheet.csv" } }');
  await cli.output("apply", at("inner.toml"), at("outer.toml"));
  await cli.blanket(
    "submit",
    "outer",
    "-f",
    `${at("sheet.csv")}:sheet.csv`,
    "--name",
    "o",
    "--wait",
  );
  expect((await cli.blanket("get", "o", at("out"))).code).toBe(0);
  expect(readFileSync(at("out/blanket.items.csv"), "utf8").split("\r\n")).toEqual([
    "folder,state,item,name,row_state,N",
    's/1,ERROR,"""Hello, he said","""Hello, he said",-1.5e3,',
    `s/2,ERROR,'=1+1,'=1+1,"a\nb",`,
    's/1/in/1,ERROR,N=1,"""Hello, he said",-1.5e3,1',
    's/1/in/2,SKIPPED,N=2,"""Hello, he said",-1.5e3,2',
    `s/2/in/1,ERROR,N=1,'=1+1,"a\nb",1`,
    `s/2/in/2,SKIPPED,N=2,'=1+1,"a\nb",2`,
    "",
  ]);
});

async function psText(group: string, flags: object, columns?: number): Promise<string> {
  const screen = { columns, colour: false, isTerminal: columns !== undefined, now: Date.now() };
  const options = readPsOptions({ group, ...flags });
  const parts = psGroup(createClient({ url: node.url }), group, options, screen);
  return (await Array.fromAsync(parts)).join("");
}

test("the manual's command prints the best run", async () => {
  const page = "docs/arrays.md";
  const outputs: string[] = [];
  for (const { line } of printedCommands({ page, section: "Find the best run" })) {
    const words = line.match(/'[^']*'|\S+/g).map((word) => word.replaceAll("'", ""));
    outputs.push(await cli.output(...words.slice(1)));
  }
  expect(outputs[1]).toMatch(/RAN +lr +depth +loss +ITEM\n.* 1 +4 +1e-4 +lr=1 depth=4\nshowing/);
  expect(pageText(page)).toContain(`\`\`\`text\n${outputs[2]}\`\`\``);
});

test.each([undefined, 4])("a retried sweep shows its last results (pack: %s)", async (pack) => {
  const client = createClient({ url: node.url });
  const directory = await tempDirectory();
  const line = `exec > $BLANKET_OUTPUT; case $lr in
    1) printf 'loss=nan\\nstate==1+1\\nlr=\\033[2J\\n';;
    3) echo loss=0.5; echo constructor=a,b;;
    4) mkdir ${directory}/once && { echo loss=0; echo stale=1; exit 1; }; echo loss=1e-3;; esac`;
  const array = { matrix: { lr: [1, 2, 3, 4] }, pack };
  const environment = { DEFAULT_COMMAND: line };
  const { id } = await node.submit({ type: "bash_task", environment, array });
  const losses = async () =>
    (await client.members(id, { results: true })).members.map(({ result }) => result?.loss);
  await client.wait(id);
  expect(await losses()).toEqual(["nan", undefined, "0.5", "0"]);
  await node.request("PUT", `/task/${id}/retry`);
  await client.wait(id);
  expect(await losses()).toEqual(["nan", undefined, "0.5", "1e-3"]);

  expect(await psText(id, { sort: "loss", template: "{{.index}}" })).toBe("4\n3\n1\n2\n");
  expect(await psText(id, { sort: "loss:desc", limit: "1", template: "{{.index}}" })).toBe("3\n");
  const best = await client.ranking(id, { sort: "variable.lr", descending: true, limit: 2 });
  expect(best).toMatchObject({ total: 4, members: [{ index: 4 }, { index: 3 }] });
  expect(best.resultNames).toEqual(["constructor", "loss", "lr", "state"]);
  expect(await client.ranking(id, { states: ["ERROR"] })).toMatchObject({ total: 0 });
  for (const sort of ["stale", "toString", "loss:up", ""])
    await expect(psText(id, { sort })).rejects.toMatchObject({ code: "COMMAND_INVALID" });
  const table = await psText(id, {}, 200);
  expect(table).toMatch(/^ID +INDEX +lr +constructor +loss +result_lr +state +STATE/);
  expect(table).not.toContain("\u001B");
  expect(await psText(id, { sort: "loss" }, 40)).toMatch(/INDEX +loss +STATE[^]*1 of 5.*-o wide/);

  await client.download(id, join(directory, "out"));
  expect(readFileSync(join(directory, "out/blanket.items.csv"), "utf8").split("\r\n")).toEqual([
    "folder,state,item,lr,constructor,loss,result_lr,result_state",
    "1,SUCCESS,lr=1,1,,nan,\u001B[2J,'=1+1",
    "2,SUCCESS,lr=2,2,,,,",
    '3,SUCCESS,lr=3,3,"a,b",0.5,,',
    "4,SUCCESS,lr=4,4,,1e-3,,",
    "",
  ]);
});

test("each member gets its own file, and its own folder of results", async () => {
  const directory = await tempDirectory();
  const paths = ["-a b.txt", "it's $(true).txt"].map((name) => join(directory, name));
  for (const [number, path] of paths.entries()) writeFileSync(path, `file ${number}\n`);
  const [list, out] = [join(directory, "list"), join(directory, "out")];
  writeFileSync(list, paths.join("\n"));
  const flags = ["--each", list, "--upload-items", "--follow", "--get", out];
  const ended = await cli.blanket("run", ...flags, "--", "cat {} | tee copy");
  expect(ended).toMatchObject({ code: 0, out: "file 0\nfile 1\n" });
  expect(readdirSync(out)).toEqual(["1", "2", "blanket.items.csv", "items.tsv"]);
  expect(readFileSync(join(out, "items.tsv"), "utf8")).toContain("\n1\tSUCCESS\t./-a b.txt\n2\t");
  expect(readFileSync(join(out, "2/copy"), "utf8")).toBe("file 1\n");
});

test("why names what a blocked task waits for", async () => {
  const first = await cli.submitted("bash_task", "--in", "1h", "--name", "first");
  const second = await cli.submitted("bash_task", "--after", "last");
  expect(await cli.output("why", second)).toContain(`first must succeed: ${first.slice(0, 8)}`);
});

test("apply and validate warn about a step's missing type, and run about foreign flags", async () => {
  const file = join(await tempDirectory(), "flow.toml");
  writeFileSync(file, '[steps.a]\ntype = "nosuch"\n');
  expect((await cli.blanket("apply", file)).err).toContain("runs the type nosuch");
  const [checked, jobs, dependency] = await Promise.all([
    cli.output("validate", "flow"),
    cli.blanket("run", "-j4", "--", "true"),
    cli.blanket("run", "--dependency=afterok:x", "--", "true"),
  ]);
  expect(checked).toContain("warning: the step a of flow runs the type nosuch");
  expect(jobs.err).toContain("did you mean --max-parallel?");
  expect(dependency.err).toContain("did you mean --after?");
});

test("a table fills in its columns, and a dry run shows the same commands", async () => {
  const table = join(await tempDirectory(), "pairs.txt");
  writeFileSync(table, "src\tDst\na.txt\tb $(c)\n");
  const command = ["--", "echo", "{.}", "out/{2}"];
  const guessed = await cli.blanket("run", "--each", table, "--dry-run", ...command);
  expect(guessed).toMatchObject({ code: 2, err: expect.stringContaining("looks like a table") });
  const flags = ["run", "--each", table, "--each-format", "table", "-q"];
  expect((await cli.blanket(...flags, "--dry-run", ...command)).out).toBe("echo a 'out/b $(c)'\n");
  expect((await cli.blanket(...flags, "--follow", ...command)).out).toBe("a out/b $(c)\n");
  expect(await cli.output("ps")).toContain("echo {.} out/{2}");
  const matrix = ["--matrix", "A=1,2", "--matrix", "B=1,2,3,4,5,6", "--dry-run", "--json"];
  const planned = JSON.parse(await cli.output("run", ...matrix, "--", "echo", "{A}-{2}"));
  expect([planned.count, planned.commands[9]]).toEqual([12, "echo 2-4"]);
});

test("a name that is no column, or an item that would become a header, is refused", async () => {
  const refusal = (text: string) => ({ code: 2, err: expect.stringContaining(text) });
  expect(await cli.blanket("run", "--matrix", "LR=1,2", "--", "echo", "{lr}")).toMatchObject(
    refusal("the columns are {LR}"),
  );
  const list = join(await tempDirectory(), "s.csv");
  writeFileSync(list, "liver\nheart\n");
  const flags = ["run", "--each", list, "-q", "--follow"];
  expect(await cli.blanket(...flags, "--", "echo {}")).toMatchObject(refusal("--each-format"));
  expect(await cli.blanket("submit", "echo_task", "--each", list)).toMatchObject(refusal("liver"));
  const printed = async (...words: string[]) => (await cli.blanket(...flags, ...words)).out;
  expect(await printed("--each-format", "lines", "--", "echo {}")).toBe("liver\nheart\n");
  expect(await printed("--each-format", "table", "--", "echo {}")).toBe("heart\n");
  expect(await printed("--", "echo {liver}")).toBe("heart\n");
});

test("a dry run of a workflow lists its steps and items", async () => {
  const sheet = join(await tempDirectory(), "samples.csv");
  writeFileSync(sheet, "sample\nA\nB\n");
  const steps = { align: { command: "true", each: { file: "samples.csv" } } };
  await node.request("PUT", "/task_type/tried", { steps });
  const { out, err } = await cli.blanket(
    "submit",
    "tried",
    "-f",
    `${sheet}:samples.csv`,
    "--dry-run",
  );
  expect(out).toMatch(/^align +2 +- +A, B$/m);
  expect(err).toContain("would run 1 step of tried; nothing was submitted");
  expect(await (await node.request("GET", "/task/?types=tried")).json()).toEqual([]);
});

test("a step joins an array in item order, and get saves one step or only outputs", async () => {
  const directory = await tempDirectory();
  const at = (path: string) => join(directory, path);
  writeFileSync(
    at("joined.toml"),
    `[steps.part]
array = "9-10"
command = 'echo "$BLANKET_ITEM" | tee scratch > out.txt'
outputs = ["*.txt"]
[steps.join]
needs = ["part"]
command = 'blanket inputs part out.txt -0 | xargs -0 cat > all.txt'
outputs = ["**/*.txt"]
[steps.unused]
needs = ["part"]
if = "failure"
command = "true"
`,
  );
  await cli.output("apply", at("joined.toml"));
  await cli.output("submit", "joined", "--name", "joined", "--wait");
  const get = (...words: string[]) => cli.blanket("get", "joined", ...words);
  const saved = (path: string) =>
    readdirSync(at(path), { recursive: true, encoding: "utf8" }).toSorted().join(" ");
  expect((await get("--step", "join", "--file", "all.txt", "-o", "-")).out).toBe("9\n10\n");
  await get(at("all"), "--outputs");
  expect(saved("all")).toBe(
    "blanket.items.csv items.tsv join join/all.txt part part/10 part/10/out.txt part/9 part/9/out.txt",
  );
  await get(at("part"), "--step", "part", "--outputs");
  expect(saved("part")).toBe("10 10/out.txt 9 9/out.txt blanket.items.csv items.tsv");
  await get(at("join"), "--step", "join", "--outputs");
  expect(saved("join")).toBe("all.txt");
  expect(await get("--step", "nothing")).toMatchObject({
    code: 2,
    err: expect.stringContaining("part, join"),
  });
  expect((await get("--step", "unused")).code).toBe(4);
});

test("a nested run asks for approval, and its retry prints a plan", async () => {
  const gate = { steps: { go: { approve: "Go?", command: "echo went" } } };
  const steps = {
    up: { command: "echo up" },
    lint: { command: "false", allow_failure: true },
    site: { type: "gate", needs: ["up"] },
    down: { command: "echo down", needs: ["site"], if: "always" },
  };
  await node.request("PUT", "/task_type/gate", gate);
  await node.request("PUT", "/task_type/gated", { steps });
  const id = await cli.submitted("gated");
  const asks = () =>
    eventually("it asks", async () => (await cli.output("why", id)).includes("site/go, or"));
  await asks();
  expect((await cli.blanket("doctor")).out).toMatch(/note.*of gated waits for approval/);
  await cli.output("reject", id);
  expect((await cli.blanket("wait", id)).code).toBe(1);

  const planned = await cli.output("retry", id, "--dry-run");
  expect(planned).toMatch(/would rerun 2 of 4.*site \(resumes\).*keep +up, lint\n.*--from STEP/s);
  expect(await cli.blanket("retry", id, "--from", "up", "-q")).toMatchObject({
    out: `${id}\n`,
    err: "",
  });
  await asks();
  const waited = await cli.blanket("wait", id, "--timeout", "1s");
  expect(waited.err.match(/site\/go waits for approval: Go\?/g)).toHaveLength(1);
  await cli.output("approve", id, "site/go");
  expect(await cli.output("wait", id)).toContain("succeeded");
  expect((await cli.blanket("logs", id)).out).toBe("up\nwent\ndown\n");
  expect(await cli.output("show", id)).toMatch(/lint +ERROR.*allowed to fail/);
});

test("a retry takes the flags and files of an edit", async () => {
  const file = join(await tempDirectory(), "note");
  writeFileSync(file, "from a file\n");
  const id = (await cli.blanket("run", "-q", "--wait", "--", 'echo "$WHO"; cat note')).out.trim();
  const retried = await cli.blanket("retry", id, "-e", "WHO=otter", "-f", file, "--follow");
  expect(retried).toMatchObject({ code: 0, out: "otter\nfrom a file\n" });
});

test("the summary quotes a line with words, and not the rule below it", async () => {
  const line = String.raw`printf 'ошибка\n=====\n\n-----\n' >&2; exit {}`;
  const { err } = await cli.blanket("run", "--array", "1-1", "--wait", "--", line);
  expect(err).toContain("exit 1\n    ошибка\n");
});
