/**
 * Goal: `backup` and `restore` never lose a secret or an earlier backup without saying so.
 * Method: real nodes, a terminal, and places that cannot take the file.
 *
 * @module-tag smoke
 */
import { lstatSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { launcher } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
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
  shell(`set -e; cd ${place}; ${line}`, { BLANKET_URL: url });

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
    code: 0,
    out: expect.stringMatching(/Left out:[^]*the secret PASSWORD/),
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
  writeFileSync(join(place, "saved"), "earlier");
  const big = "blanket run --output o --wait -- 'head -c 300000 /dev/urandom > o'";
  const { code, err } = await type(old, place, `${big}; ulimit -f 100; blanket backup saved`);
  expect([code, err]).toEqual([1, expect.stringContaining("saved is unchanged")]);
  expect(readdirSync(place)).toEqual(["saved"]);
  expect(readFileSync(join(place, "saved"), "utf8")).toBe("earlier");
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
  writeFileSync(join(place, "plain"), await (await old.request("POST", "/backup", {})).text());
  expect(
    await type(fresh, place, "head -c -99 plain > short; blanket restore short"),
  ).toMatchObject({
    code: 2,
  });
  expect(await type(fresh, place, "blanket restore plain")).toMatchObject({ code: 0 });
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
