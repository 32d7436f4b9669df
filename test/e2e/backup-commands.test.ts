/**
 * Goal: `backup` and `restore` never lose a secret or an earlier backup without saying so.
 * Method: real nodes, a terminal, and places that cannot take the file.
 *
 * @module-tag smoke
 */
import { globSync, lstatSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { launcher } from "../support/cli.ts";
import { joinTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import { pageText } from "../support/printed-commands.ts";
import { shell } from "../support/shell.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { startOnTerminal } from "../support/terminal.ts";

let old: TestNode;
beforeAll(async () => {
  old = await startTestNode({ args: ["--name", "rabbit"] });
  await old.request("PUT", "/secret/PASSWORD", { value: "hunter2" });
  await old.request("PUT", "/task_type/tell", {
    command: "test $PASSWORD = hunter2",
    secrets: ["PASSWORD"],
  });
  await old.request("PUT", "/schedule/yearly", { when: "@yearly", task: { type: "tell" } });
});
afterAll(() => old.dispose());

async function startFresh() {
  const node = await startTestNode({ args: ["--name", "heron"] });
  onTestFinished(() => node.dispose());
  return node;
}

const type = ({ url }: TestNode, place: string, line: string) =>
  shell(`set -e; cd ${place}; ${line}`, { BLANKET_URL: url, BLANKET_BACKUP_PASSPHRASE: "frogs" });

/** Types one answer at each prompt. */
async function answering({ url }: TestNode, args: readonly string[], ...answers: string[]) {
  const terminal = startOnTerminal([launcher, ...args], { BLANKET_URL: url });
  for (const [index, answer] of answers.entries()) {
    const prompt = index === 0 ? "Passphrase" : "Repeat it";
    await eventually(`it asks: ${prompt}`, () => terminal.out().includes(prompt));
    terminal.type(`${answer}\r`);
  }
  return { code: await terminal.ended, out: terminal.out() };
}

test("the passphrase is typed twice and unseen, and outlasts a rotated cluster secret", async () => {
  const [place, fresh] = [await tempDirectory(), await startFresh()];
  const file = join(place, "saved");
  expect(await type(old, place, "blanket token rotate")).toMatchObject({ code: 0 });
  expect(await answering(old, ["backup", file], "frogs", "frgos")).toMatchObject({ code: 2 });
  expect(readdirSync(place)).toEqual([]);
  expect(await answering(old, ["backup", file], "")).toMatchObject({
    code: 1,
    out: expect.stringMatching(/Missing:[^]*the secret PASSWORD/),
  });
  const saved = await answering(old, ["backup", file], "grün frogs", "grün frogs");
  expect(saved).toMatchObject({ code: 0, out: expect.stringContaining("1 secret") });
  expect(saved.out).not.toContain("frogs");

  expect(await answering(fresh, ["restore", file], "toads")).toMatchObject({ code: 2 });
  expect(await answering(fresh, ["restore", file], "grün frogs")).toMatchObject({ code: 0 });
  expect((await type(fresh, place, "blanket why yearly")).out).toContain("restore --resume");
  expect(await type(fresh, place, "blanket restore --resume")).toMatchObject({
    code: 0,
    err: expect.stringContaining("blanket schedule backfill"),
  });
  expect(await type(fresh, place, "blanket submit tell --wait")).toMatchObject({ code: 0 });
});

test("a backup that does not fit leaves the earlier one, and no other file", async () => {
  const place = await tempDirectory();
  await type(old, place, "blanket backup saved");
  const earlier = readFileSync(join(place, "saved"));
  const big = "blanket run --output o --wait -- 'head -c 300000 /dev/urandom > o'";
  const { code, err } = await type(old, place, `${big}; ulimit -f 100; blanket backup saved`);
  expect([code, err]).toEqual([1, expect.stringContaining("saved is unchanged")]);
  expect(readdirSync(place)).toEqual(["saved"]);
  expect(readFileSync(join(place, "saved"))).toEqual(earlier);
});

test("a backup replaces neither another cluster's backup nor any other file", async () => {
  const [place, fresh] = [await tempDirectory(), await startFresh()];
  await type(old, place, "blanket backup saved; echo 'print(1)' > keep.py; : > empty");
  for (const name of ["saved", "keep.py"]) {
    const before = readFileSync(join(place, name));
    expect(await type(fresh, place, `blanket backup ${name}`)).toMatchObject({ code: 2 });
    expect(readFileSync(join(place, name))).toEqual(before);
  }
  const again = await type(fresh, place, "blanket backup empty; blanket backup empty");
  expect(again).toMatchObject({ code: 0 });
});

test("a backup to a symbolic link is written where the link points", async () => {
  const place = await tempDirectory();
  const links = "mkdir disk; touch disk/saved; ln -s disk/saved link; ln -s unmounted/saved broken";
  expect(await type(old, place, `${links}; blanket backup link`)).toMatchObject({ code: 0 });
  expect(lstatSync(join(place, "disk/saved")).size).toBeGreaterThan(0);
  expect(await type(old, place, "blanket backup broken")).toMatchObject({ code: 2 });
  for (const name of ["link", "broken"])
    expect(lstatSync(join(place, name)).isSymbolicLink()).toBe(true);
});

test("a backup from the REST API is restored as it is", async () => {
  const [place, fresh] = [await tempDirectory(), await startFresh()];
  writeFileSync(
    join(place, "plain"),
    await (await old.request("POST", "/backup", { secrets: false })).text(),
  );
  expect(
    await type(fresh, place, "head -c -99 plain > short; blanket restore short"),
  ).toMatchObject({
    code: 2,
  });
  expect(await type(fresh, place, "blanket restore plain")).toMatchObject({ code: 0 });
});

test("an incomplete backup has the rest, exits with 1, and leaves the whole one", async () => {
  const [place, fresh] = [await tempDirectory(), await startFresh()];
  const bare = (line: string) => type(old, place, `BLANKET_BACKUP_PASSPHRASE= blanket ${line}`);
  const odd = "ln -s /etc/hostname link; mkdir many; cd many; seq 1100 | xargs -I@ ln -s /@ @";
  await type(old, place, `blanket run --name scored --wait -- 'echo 0.93 > score; ${odd}'`);
  expect(await type(old, place, "blanket backup saved")).toMatchObject({ code: 0 });
  const whole = readFileSync(join(place, "saved"));
  expect(await bare("backup saved")).toMatchObject({
    code: 1,
    out: expect.stringContaining("saved.partial"),
    err: expect.stringContaining("--no-secrets"),
  });
  expect(readFileSync(join(place, "saved")).equals(whole)).toBe(true);
  expect(await type(fresh, place, "blanket restore saved.partial")).toMatchObject({ code: 1 });
  expect((await type(fresh, place, "blanket get scored --file score -o -")).out).toBe("0.93\n");

  const killed = "touch -d '1 day ago' .blanket-backup-killed; touch .blanket-backup-running";
  await type(old, place, killed);
  expect(await bare("backup --no-secrets saved")).toMatchObject({ code: 0 });
  expect(readdirSync(place)).toEqual([".blanket-backup-running", "saved"]);
  await type(old, place, "blanket rm scored");
});

test("backups in the directories of tasks do not contain each other", async () => {
  const [place, source, fresh] = [await tempDirectory(), await startFresh(), await startFresh()];
  const job = `echo note > note; ${launcher} backup $RANDOM.bin`;
  const nights = `blanket run --wait -- 'head -c 200000 /dev/urandom > model'
    blanket schedule add night @yearly --output '*.bin' -- '${job}'
    for n in 1 2 3; do blanket schedule run night --wait; done
    blanket run --after $(blanket ps -q --schedule night -a | head -1) --wait -- ls -R inputs
    blanket backup saved`;
  const { code, err } = await type(source, place, nights);
  expect([code, err]).toEqual([0, expect.stringContaining("an earlier backup")]);
  expect(lstatSync(join(place, "saved")).size).toBeLessThan(300_000);
  const restored = "blanket restore saved >&2; blanket get night --file note -o -";
  expect(await type(fresh, place, restored)).toMatchObject({ code: 0, out: "note\n" });
});

test("an upload is saved once, and each restored member has its own state of it", async () => {
  const [place, source, fresh] = [await tempDirectory(), await startFresh(), await startFresh()];
  const work = "case {} in 1) echo changed > in/note;; 2) rm in/note;; esac";
  const sweep = `mkdir in; head -c 1200000 /dev/urandom > in/big; echo kept > in/note
    chmod 750 in/big; cp in/big single; ln -s big in/link
    blanket run -f in -f single --name sweep --array 1-4 --wait -- '${work}'
    blanket run -f in --name packed --array 1-4 --pack 2 --wait -- '${work}'
    blanket backup saved`;
  const get = (to: string) => `blanket get sweep ${to}; blanket get packed ${to}/packed`;
  expect(await type(source, place, `${sweep}; ${get("before")}`)).toMatchObject({ code: 0 });
  expect(lstatSync(join(place, "saved")).size).toBeLessThan(3_000_000);
  const list = (top: string) =>
    `<(cd ${top}; find . -type f ! -name '*items*' -printf '%p %m %Ts\\n' | sort)`;
  const compare = `diff -r before after; diff ${list("before")} ${list("after")}`;
  const restored = await type(fresh, place, `blanket restore saved; ${get("after")}; ${compare}`);
  expect(restored.code, restored.out + restored.err).toBe(0);
  const [copy] = globSync(join(fresh.dataDirectory, "results/*/single"));
  expect(lstatSync(copy).nlink).toBe(4);
});

test("a sleeping machine's results stay in the last backup that had them", async () => {
  const place = await tempDirectory();
  const server = await startFresh();
  const desk = await joinTestCluster(server, { name: "desk", args: ["--sleeps"] });
  onTestFinished(() => desk.dispose());
  await type(server, place, "blanket run -t node:desk --wait -- touch made; blanket backup saved");
  const whole = readFileSync(join(place, "saved"));
  await desk.kill("SIGTERM");
  await eventually("it is asleep", async () =>
    (await type(server, place, "blanket ls nodes")).out.includes("asleep"),
  );
  expect(await type(server, place, "blanket backup saved; blanket backup saved")).toMatchObject({
    code: 0,
    err: expect.stringMatching(/the results of 1 task .*desk is asleep/),
  });
  expect(readdirSync(place)).toEqual(["saved", "saved.whole"]);
  expect(readFileSync(join(place, "saved.whole")).equals(whole)).toBe(true);
});

test("the manual's nightly job keeps one file, which has results and secrets", async () => {
  const [place, source, fresh] = [await tempDirectory(), await startFresh(), await startFresh()];
  const page = pageText("docs/backup.md");
  const [recipe] = /^# backup\.toml[^`]+/m.exec(page);
  const [add] = /blanket schedule add backup [^`]+/.exec(page);
  const local = recipe.replace("/mnt", place).replace(" blanket ", ` ${launcher} `);
  writeFileSync(join(place, "backup.toml"), local);
  const nights = `mkdir backups; printf frogs | blanket secret set BACKUP_PASSPHRASE
    blanket apply backup.toml; ${add}; blanket run --name model --wait -- 'echo weights > model'
    for n in 1 2; do blanket schedule run backup --wait; done`;
  expect(await type(source, place, nights)).toMatchObject({ code: 0 });
  expect(readdirSync(join(place, "backups"))).toEqual(["cluster.backup"]);
  const restored = "blanket restore backups/* >&2; blanket get model --file model -o -";
  expect(await type(fresh, place, restored)).toMatchObject({ code: 0, out: "weights\n" });
});

test("an import adds the files that an earlier one lacked", async () => {
  const [place, source, fresh] = [await tempDirectory(), await startFresh(), await startFresh()];
  await type(source, place, "blanket run --name model --wait -- 'echo w > m'; blanket export e");
  const imports = "blanket import - < e/tasks.jsonl; blanket import e; blanket import e";
  const line = `{ ${imports}; } >&2; blanket get model --file m -o -`;
  expect(await type(fresh, place, line)).toMatchObject({ code: 0, out: "w\n" });
});

test("a data set returns with its versions, which share their files, and a task reads it", async () => {
  const [place, source, fresh] = [await tempDirectory(), await startFresh(), await startFresh()];
  const puts = `mkdir in; head -c 3000000 /dev/urandom > in/big
    for n in 1 2 3; do echo $n > in/n; blanket data put cats in; done`;
  const reads = "blanket run --name reads --in 1h --data cats@2 -- 'cat cats/n'";
  const saved = await type(source, place, `${puts}; ${reads}; blanket backup saved`);
  expect(saved).toMatchObject({ code: 0, out: expect.stringContaining("3 data set versions") });
  expect(lstatSync(join(place, "saved")).size).toBeLessThan(4_000_000);

  const restores = "blanket restore saved; blanket restore saved; blanket restore --resume";
  const runs =
    "blanket edit reads --in 0s; blanket wait reads; blanket data get cats out; diff -r in out";
  const line = `{ ${restores}; ${runs}; } >&2; blanket logs reads`;
  expect(await type(fresh, place, line)).toMatchObject({ code: 0, out: "2\n" });
  const copies = globSync(`${fresh.dataDirectory}/datasets/cats/*/big`);
  expect(copies.map((path) => lstatSync(path).nlink)).toEqual([3, 3, 3]);
});

test.each(["--scope read", "--scope submit", "--scope submit --types tell"])(
  "a token with %s can neither back up nor restore",
  async (flags) => {
    const place = await tempDirectory();
    const { out } = await type(
      old,
      place,
      `blanket backup saved >&2; blanket token create ${flags}`,
    );
    for (const line of ["backup other", "restore saved", "restore --resume"]) {
      expect(await type(old, place, `BLANKET_TOKEN=${out.trim()} blanket ${line}`)).toMatchObject({
        code: 5,
        err: expect.stringMatching(/scope|restricted/),
      });
    }
    expect(readdirSync(place)).toEqual(["saved"]);
  },
);
