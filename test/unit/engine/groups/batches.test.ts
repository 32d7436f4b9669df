/**
 * Goal: a member gets several items, and a retry repeats only those whose own inputs have changed.
 * Method: whole engines in virtual time. Each command notes the items that it finds.
 */
import { describe, expect, onTestFinished, test, vi } from "vitest";

import { itemBatchesFeature } from "../../../../src/core/features.ts";
import { limits } from "../../../../src/core/limits.ts";
import { itemLines } from "../../../../src/present/item-notes.ts";
import { changeLines } from "../../../../src/present/step-changes.ts";
import { startBatchCluster as start, type Texts } from "../../../support/batch-cluster.ts";
import { reading } from "../../../support/data-cluster.ts";
import { range, trio } from "../../../support/group-cluster.ts";

const named = (names: string) => Object.fromEntries(names.split(" ").map((one) => [one, one]));

const firstOf = (runs) => runs.find(({ environment }) => environment["BLANKET_INDEX"] === "1");

const onData = (files: string, batch?: number) => ({
  ...reading("texts"),
  array: { items: { kind: "data", files } as const, ...(batch && { batch }) },
});

describe("an array", () => {
  test("embeds 300 texts with 6 loads, and 20 more among them with one", async () => {
    const {
      put,
      job,
      ended,
      runs,
      again,
      script,
      submit,
      read,
      runsOf,
      restartAll,
      current,
      remove,
    } = await start(trio);
    const old = Array.from({ length: 300 }, (_, number) => `t${1000 + number}`);
    const added = old.filter((_, number) => number % 15 === 0).map((name) => `${name}b`);
    script.work = { runMs: 60_000, compute: (_, found) => ({ out: found["blanket.batch"] }) };
    await put("texts", named(old.join(" ")));
    const group = await ended(await job("work", { ...onData("texts", 50), outputs: ["out"] }));
    expect(group).toMatchObject({
      state: "SUCCESS",
      group: { total: 6, batch: { size: 50, items: 300 } },
    });
    expect(group.requires).toContain(itemBatchesFeature);
    expect([runs.length, new Set(runs.map(({ node }) => node)).size]).toEqual([6, 3]);

    await put("texts", named([...old, ...added].join(" ")));
    await remove("texts@1");
    await restartAll();
    const { ran, view } = await again(group, { edit: reading("texts") });
    expect(ran).toEqual([added.join(" ")]);
    expect(view.group).toMatchObject({ total: 7, succeeded: 7, batch: { items: 320 } });
    for (const node of trio)
      expect((await current(group, {}, node))[6]).toBe("7:texts/t1000b and 19 more");

    await ended(
      await submit({
        name: "join",
        environment: { LABEL: "join" },
        after: [{ task: group.id, on: "success" }],
      }),
    );
    const outputs = await Promise.all(
      [1, 2, 3, 4, 5, 6, 7].map((index) => read(runsOf("join")[0], `inputs/work/${index}/out`)),
    );
    expect(outputs.join("").split("\0").slice(0, -1).toSorted()).toEqual(
      [...old, ...added].map((name) => `texts/${name}`).toSorted(),
    );
    script.work = { files: { out: "" } };
    // The kept batches no longer count, so the items are cut evenly again.
    const whole = await again(group, { edit: { environment: { X: "1" } } });
    expect(whole.ran.map((batch) => batch.split(" ").length)).toEqual([50, 50, 50, 50, 50, 50, 20]);
  });

  test("cuts a range or a table into batches, which have no single item", async () => {
    const { job, ended, batches, runsOf, current, upload, read } = await start();
    const group = await ended(
      await job("work", { array: { items: { kind: "range", ranges: [[10, 50, 10]] }, batch: 2 } }),
    );
    expect(await batches()).toEqual(["10 20", "30 40", "50"]);
    expect(await current(group)).toEqual(["1:10 and 1 more", "2:30 and 1 more", "3:50"]);
    expect(runsOf("work")[0].environment).not.toHaveProperty("BLANKET_ITEM");
    expect(runsOf("work")[0].environment).not.toHaveProperty("BLANKET_ROWS_FILE");
    const files = [await upload("s.csv", "id,size\na,1\nb,2\n")];
    await ended(
      await job("rows", { files, array: { items: { kind: "file", path: "s.csv" }, batch: 2 } }),
    );
    expect(await read(runsOf("rows")[0], "blanket.batch.jsonl")).toBe(
      '{"id":"a","size":"1"}\n{"id":"b","size":"2"}\n',
    );
  });

  test("lists every item of a batch, masked, and ends a page that has many", async () => {
    const { job, at, upload } = await start();
    const page = ({ id }) => at((control) => control.members(id, { items: true }));
    const files = [await upload("s.csv", "id,KEY\na,1\nb,2\nc,3\n")];
    const rows = await job("rows", {
      files,
      array: { items: { kind: "file", path: "s.csv" }, batch: 2 },
    });
    const row = (id: string) => ({ item: id, variables: { id, KEY: "***" } });
    expect((await page(rows)).members.map(({ batch }) => batch)).toEqual([
      [row("a"), row("b")],
      [row("c")],
    ]);
    const { total, members } = await page(await job("many", range(10_001, { batch: 10_000 })));
    expect([total, members.length]).toEqual([2, 1]);
  });

  test("gives a batch only its uploads, and compares new ones by content", async () => {
    const { job, ended, checksums, runsOf, read, again, current } = await start(trio);
    const { items, files } = await checksums(named("a b c d e f"));
    const group = await ended(await job("work", { files, array: { items, batch: 2 } }));
    const first = firstOf(runsOf("work"));
    expect(await Promise.all(["a", "b", "c"].map((path) => read(first, path)))).toEqual([
      "a",
      "b",
      undefined,
    ]);
    async function retryOn(contents: Texts) {
      const list = await checksums(contents);
      return (await again(group, { items: list.items, edit: { files: list.files } })).ran;
    }
    expect(await retryOn({ ...named("a aa b c d e f"), d: "edited" })).toEqual(["aa c", "d"]);
    expect(await retryOn({ ...named("d e f"), d: "edited" })).toEqual([]);
    expect(await current(group)).toEqual(["1:e and 1 more", "2:d"]);
  });

  test("refuses an upload that an item of the same path would hide", async () => {
    const { checksums, job, ended, script, retryWith, upload } = await start();
    script.work = { exits: [1] };
    const { items, files } = await checksums(named("in/a in/b"));
    const group = await ended(await job("work", { files, array: { items } }));
    const retry = async (path: string) =>
      retryWith(group, { edit: { files: [await upload(path, "new")] } });
    await expect(retry("in/a")).rejects.toMatchObject({ code: "FIELD_INVALID" });
    await retry("run.sh");
  });

  test("refuses an empty list, which would drop every result", async () => {
    const { job, ended, retryWith, upload, current } = await start();
    const group = await ended(
      await job("work", { array: { items: { kind: "list", items: ["a"] } } }),
    );
    const edit = { files: [await upload("list", "\n")] };
    await expect(
      retryWith(group, { items: { kind: "file", path: "list" }, edit }),
    ).rejects.toMatchObject({ code: "FIELD_INVALID" });
    expect(await current(group)).toEqual(["1:a"]);
  });

  /** Inserts an item before `b`. */
  async function moveB(lab, fields, b = "b") {
    const array = { items: { kind: "list", items: ["a", b] } };
    const group = await lab.ended(await lab.job("work", { ...fields, array }));
    const edit = { files: [await lab.upload("list", `a\nnew\n${b}\n`)] };
    const { ran, steps } = await lab.again(group, { items: { kind: "file", path: "list" }, edit });
    return { ran, note: itemLines(steps)[0] };
  }

  test("keeps a moved member if nothing that it was sent names the index", async () => {
    const lab = await start();
    const files = [await lab.tree("src", { "go.sh": "echo $BLANKET_ITEM" })];
    expect(await moveB(lab, { files })).toEqual({
      ran: ["new"],
      note: "The array keeps 1 moved member (2 is now 3).",
    });
  });

  test.each<[string, Texts]>([
    ["its script", { "go.sh": "seed=$BLANKET_INDEX" }],
    ["a module", { "go.sh": "python3 -m seeds", "seeds.py": 'environ["BLANKET_INDEX"]' }],
    ["a compiled program", { go: "\u007FELF\0BLANKET_INDEX\0" }],
    ["UTF-16", { "go.dll": Buffer.from("BLANKET_INDEX", "utf16le").toString() }],
    ["an archive", { "go.jar": "compressed" }],
  ])("repeats a moved member that may read its index in %s", async (_where, texts) => {
    const lab = await start();
    const environment = { LABEL: "work", RUN: "bash ./src/go.sh" };
    expect(await moveB(lab, { environment, files: [await lab.tree("src", texts)] })).toEqual({
      ran: ["b", "new"],
      note: expect.stringContaining("The array may read BLANKET_INDEX"),
    });
  });

  test("repeats a moved member whose uploads are too large to search", async () => {
    const lab = await start();
    const files = [await lab.upload("one", "12345"), await lab.upload("two", "67890")];
    const limit = vi.spyOn(limits, "indexSearchBytesMax", "get").mockReturnValue(12);
    onTestFinished(() => limit.mockRestore());
    expect((await moveB(lab, { files })).ran).toEqual(["b", "new"]);
  });

  test("repeats a moved member that has a cwd, or whose line names the index", async () => {
    expect((await moveB(await start(), { cwd: "/srv" })).ran).toEqual(["b", "new"]);
    expect((await moveB(await start(), {}, "b$BLANKET_INDEX")).ran).toHaveLength(2);
  });

  test("without batch, repeats only changed files, unless one that all may read has changed", async () => {
    const { put, job, ended, again } = await start();
    await put("texts", named("a.txt c.txt d.txt labels"));
    const group = await ended(await job("work", onData("texts/*.txt")));
    await put("texts", { ...named("a.txt b.txt c.txt labels"), "d.txt": "edited" });
    expect((await again(group, { edit: reading("texts") })).ran).toEqual(["b.txt", "d.txt"]);
    await put("texts", { ...named("a.txt b.txt"), labels: "edited" });
    expect((await again(group, { edit: reading("texts") })).ran).toEqual(["a.txt", "b.txt"]);
  });

  test.each([
    ["its one item", 'command = "run $BLANKET_ITEM"', "batch"],
    ["its one item in a template", 'command = "run {{.BLANKET_ITEM}}"', "batch"],
    ["the first of its items", 'command = "run $BLANKET_ITEMS"', "batch"],
    ["an array that sh lacks", `executor = "sh"\ncommand = 'run "\${BLANKET_ITEMS[@]}"'`, "batch"],
    ["steps", '[steps.a]\ncommand = "a"', "batch"],
  ])("refuses a type that has %s", async (_what, toml, field) => {
    const { apply, submit } = await start();
    await apply("tool", toml);
    await expect(submit({ type: "tool", ...range(4, { batch: 2 }) })).rejects.toMatchObject({
      code: "FIELD_INVALID",
      details: { field },
    });
  });
});

describe("a step", () => {
  test("takes batches of files, and passes them to its follower", async () => {
    const { workflow, tree, ended, batches, again, script, runsOf, read, apply } = await start();
    const toml = (size: number) => `[steps]
work = { command = "work", each = { files = "in/*" }, uses = [], batch = ${size} }
next = { command = "next", each = { follow = "work" }, uses = [] }`;
    const run = await ended(
      await workflow(toml(2), { files: [await tree("in", named("a c e g"))] }),
    );
    expect([await batches(), await batches("next")]).toEqual([
      ["a c", "e g"],
      ["a c", "e g"],
    ]);
    expect(
      await Promise.all(
        ["in/a", "in/c", "in/e"].map((path) => read(firstOf(runsOf("work")), path)),
      ),
    ).toEqual(["a", "c", undefined]);

    script.work = { exits: [1] };
    const files = [await tree("in", named("a b c d e g"))];
    expect((await again(run, { edit: { files } }, "ERROR")).ran).toEqual(["b d"]);
    script.work = {};
    await apply("flow", toml(1));
    expect([(await again(run)).ran, await batches("next")]).toEqual([
      ["b", "d"],
      ["b", "d"],
    ]);
    const edited = [await tree("in", { ...named("a b c d e g"), g: "edited" })];
    expect((await again(run, { edit: { files: edited } })).ran).toEqual(["e g"]);
  });

  test("takes the files of a data set", async () => {
    const { put, workflow, ended, again } = await start(trio);
    await put("texts", named("a c e"));
    const run = await ended(
      await workflow(
        '[steps]\nwork = { command = "work", data = ["texts"], each = { data = "texts" }, batch = 2 }',
      ),
    );
    await put("texts", named("a b c e"));
    expect((await again(run, { edit: reading("texts") })).ran).toEqual(["b"]);
  });

  test("fails before it starts if its command expects a column", async () => {
    const { workflow, upload, ended, runs, step } = await start();
    const toml = '[steps]\nwork = { command = "work $size", each = { file = "s.csv" }, batch = 2 }';
    const run = await ended(
      await workflow(toml, { files: [await upload("s.csv", "id,size\na,1\n")] }),
    );
    expect([run.state, runs]).toEqual(["ERROR", []]);
    expect((await step(run, "work")).reason).toContain("BLANKET_ROWS_FILE");
  });

  test("gets its item without an entry in uses, and is told about uses", async () => {
    const { workflow, tree, ended, again, read, runsOf } = await start();
    const toml = `[steps]
work = { command = "work", each = { files = "in/*" }, uses = [] }
all = { command = "all", each = { files = "in/*" } }`;
    const run = await ended(await workflow(toml, { files: [await tree("in", named("a c"))] }));
    expect(await read(runsOf("work/in/c")[0], "in/c")).toBe("c");
    const { ran, steps } = await again(run, {
      edit: { files: [await tree("in", { a: "edited", b: "b", c: "c" })] },
    });
    expect(ran).toEqual(["a", "b"]);
    expect(changeLines(steps).at(-1)).toMatch(
      /^Each member of all .*uses = \["{{.BLANKET_ITEM}}"\]/,
    );
    const mistaken = '[steps]\nwork = { command = "work", uses = ["HF_ENDPOINT"] }';
    await expect(workflow(mistaken, { environment: { HF_ENDPOINT: "x" } })).rejects.toThrow(
      '"$HF_ENDPOINT"',
    );
  });
});

describe("a step whose items are the outputs of another", () => {
  async function startSplit(each: string, files: Texts, names?: string[]) {
    const lab = await start(names);
    lab.script.next = { compute: (environment) => ({ out: environment["BLANKET_ITEM"] ?? "" }) };
    const toml = `[steps]
split = { command = "split", uses = ["$V"], outputs = ["extra"] }
work = { command = "work", uses = [], ${each} }
next = { command = "next", uses = [], each = { follow = "work" }, outputs = ["out"] }
join = { command = "join", uses = [], needs = ["next"] }`;
    lab.script.split = { files: { extra: "", ...files } };
    const run = await lab.ended(await lab.workflow(toml));
    let version = 0;
    async function splitInto(next: Texts, behaviour = {}, state = "SUCCESS") {
      lab.script.split = { files: { extra: "", ...next }, ...behaviour };
      version += 1;
      return (await lab.again(run, { edit: { environment: { V: String(version) } } }, state)).ran;
    }
    return { ...lab, run, splitInto };
  }
  const parts = 'each = { step = "split", files = "p/*" }';

  test("repeats only the members and followers whose file has changed", async () => {
    const { splitInto, batches, read, runsOf, restartAll, current, run } = await startSplit(
      parts,
      named("p/b p/c p/d"),
      trio,
    );
    expect(await splitInto({ ...named("p/a p/b p/c"), "p/d": "edited" })).toEqual(["a", "d"]);
    expect(await batches("next")).toEqual(["a", "d"]);
    const joined = [1, 2, 3, 4].map((index) => read(runsOf("join")[0], `inputs/next/${index}/out`));
    expect((await Promise.all(joined)).map((item) => item.at(-1)).join("")).toBe("abcd");
    await restartAll();
    expect(await splitInto(named("p/a p/c"))).toEqual([]);
    expect(await current(run, { step: "work" }, "otter")).toEqual([
      "1:inputs/split/p/a",
      "2:inputs/split/p/c",
    ]);
  });

  test("keeps its batches, also across a round in which the other step failed", async () => {
    const { splitInto, batches, steps, run } = await startSplit(
      `${parts}, batch = 2`,
      named("p/a p/c p/e p/g"),
    );
    expect(await splitInto(named("p/a p/b p/c p/d p/e p/g"))).toEqual(["b d"]);
    await splitInto({}, { exits: [1] }, "ERROR");
    expect(await steps(run)).toMatchObject({ work: "SKIPPED", next: "SKIPPED" });
    expect(await splitInto(named("p/a p/b p/c p/d p/e p/f p/g"))).toEqual(["f"]);
    expect(await batches("next")).toEqual(["f"]);
  });

  test("repeats all if something that each member gets has changed, or on request", async () => {
    const list = 'each = { step = "split", file = "list" }';
    const { splitInto, again, run } = await startSplit(list, { list: "a\nc\n" });
    expect(await splitInto({ list: "a\nb\nc\n" })).toEqual(["b"]);
    expect(await splitInto({ list: "a\nb\n", extra: "edited" })).toEqual(["a", "b"]);
    expect(await splitInto({ list: "a\nb\n", extra: "edited" }, { result: "N=2" })).toEqual([
      "a",
      "b",
    ]);
    expect((await again(run, { from: ["split"] })).ran).toEqual(["a", "b"]);
  });
});
