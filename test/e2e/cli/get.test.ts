/**
 * Goal: the files of a task come to the user whole, in the form that was asked for, or not at all.
 * Method: one `blanket node` whose task has written what is awkward to carry; every command is a
 * process of its own.
 *
 * @module-tag smoke
 */
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from "node:fs";
import type { ServerResponse } from "node:http";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

import { afterAll, beforeAll, expect, test } from "vitest";

import { createCli, launcher, short, type Cli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { needs } from "../../support/needs.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";
import { serveWith } from "../../support/odd-server.ts";
import { expectFailed } from "../../support/refusal.ts";
import { shownTask } from "../../support/shown.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { startOnTerminal } from "../../support/terminal.ts";

const command = `
mkdir -p out/empty && echo frogs > out/a.txt && printf '#!/bin/sh\\n' > run.sh && chmod +x run.sh
ln -s out/a.txt latest && ln -s "$PWD/out" inside && ln -s /etc/hostname outside
mkfifo pipe && echo said
`;

let node: TestNode;
let cli: Cli;
let id: string;

beforeAll(async () => {
  node = await startTestNode();
  cli = createCli(node.url);
  id = await cli.submitted("bash_task", "-e", `DEFAULT_COMMAND=${command}`, "--wait");
});

afterAll(() => node.dispose());

const omissions = () =>
  `${short(id)}: left out outside: it is a link to /etc/hostname, outside the directory\n` +
  `${short(id)}: left out pipe: it is a named pipe\n` +
  "blanket: the download is incomplete: 1 file or directory was left out; the rest was saved. " +
  "What a link leads to is still on the task's node: have the task copy it, or exclude the link.\n";

test("a directory holds all that the task has written, and links where they lead to it", async () => {
  const directory = join(await tempDirectory(), "frogs");
  const { out: said, ...ended } = await cli.blanket("get", short(id), directory);
  expect(ended).toEqual({ code: 1, err: omissions() });
  expect(said).toMatch(
    new RegExp(`^saved ${short(id)} to ${directory}: 4 files, \\d+ B; 2 skipped\\n$`),
  );
  expect(readdirSync(directory).toSorted()).toEqual(
    ["blanket.stderr.log", "blanket.stdout.log", "inside", "latest", "out", "run.sh"].toSorted(),
  );
  expect(readFileSync(join(directory, "latest"), "utf8")).toBe("frogs\n");
  expect(readFileSync(join(directory, "inside/a.txt"), "utf8")).toBe("frogs\n");
  expect(readFileSync(join(directory, "blanket.stdout.log"), "utf8")).toBe("said\n");
  expect(existsSync(join(directory, "out/empty"))).toBe(true);
  expect(lstatSync(join(directory, "run.sh")).mode & 0o100).toBe(0o100);
});

test("an excluded link is no loss, and neither is one in an export", async () => {
  const directory = await tempDirectory();
  const got = await cli.blanket("get", id, join(directory, "got"), "--exclude", "outside");
  expect([got.code, (await cli.blanket("export", join(directory, "all"))).code]).toEqual([0, 0]);
});

test("a place where nothing can be written is refused at once, with the reason", async () => {
  const taken = join(await tempDirectory(), "taken");
  writeFileSync(taken, "mine\n");
  for (const [place, reason] of [
    [taken, "a file is in the way"],
    [join(taken, "below"), "a file is in the way"],
    [join(taken, "frogs.tar.gz"), "a file is in the way"],
    ["/proc/frogs", "it cannot be created there"],
  ] as const) {
    const said = `DIR is "${place}`;
    const ended = await cli.blanket("get", id, place);
    expectFailed(ended, 2, said);
    expect(ended.err).toContain(`; ${reason}, so choose another path.`);
  }
  expect(readFileSync(taken, "utf8")).toBe("mine\n");
});

test("an archive is the same each time, in a file or on stdout", async () => {
  needs("tar", "gzip");
  const file = join(await tempDirectory(), "frogs.tar.gz");
  expect(await cli.blanket("get", "last", file)).toMatchObject({ code: 1, err: omissions() });
  const answer = await fetch(`${node.url}/task/${id}/archive.tar.gz`);
  expect(Buffer.from(await answer.arrayBuffer())).toEqual(readFileSync(file));
  expect(execFileSync("tar", ["-tzf", file], { encoding: "utf8" })).toContain("out/a.txt\n");
  const { out } = await cli.blanket("get", id, "-");
  expect(out.length).toBeGreaterThan(100);
});

test("nothing of the user's is replaced, and what fails leaves nothing", async () => {
  const directory = await tempDirectory();
  mkdirSync(join(directory, "mine"));
  writeFileSync(join(directory, "mine/a"), "mine");
  expect(await cli.blanket("get", id, join(directory, "mine"))).toMatchObject({
    code: 2,
    err: expect.stringContaining("the directory is not empty") as string,
  });
  const waits = await cli.submitted("bash_task", "--tags", "nobody");
  expect(await cli.blanket("get", waits, join(directory, "new"))).toMatchObject({
    code: 4,
    err: expect.stringContaining("it has not started yet") as string,
  });
  expect(readdirSync(directory)).toEqual(["mine"]);
  expect((await cli.blanket("get", id, join(directory, "no/such/a.tar.gz"))).code).toBe(2);
});

/** A node that answers with an archive as the test says. */
async function getsFrom(answer: (reply: ServerResponse) => void) {
  const { url } = await serveWith(({ url: path = "" }, reply) => {
    if (path.endsWith(".tar.gz")) answer(reply);
    else reply.end(JSON.stringify(shownTask({ id })));
  });
  const file = join(await tempDirectory(), "frogs.tar.gz");
  const terminal = startOnTerminal([launcher, "get", id, file], { BLANKET_URL: url });
  return { terminal, said: `saved ${short(id)} to ${file}\r\n` };
}

test("a terminal shows how much of how much has come, and nothing of it stays", async () => {
  needs("tar");
  const directory = await tempDirectory();
  writeFileSync(join(directory, "noise"), randomBytes(98_000));
  const zipped = gzipSync(execFileSync("tar", ["-b1", "-cC", directory, "noise"]), { level: 0 });
  // Each poll below adds a byte, and all of them together must stay below 51 KB.
  let sent = 50_100;
  let reply: ServerResponse | undefined;
  const { terminal, said } = await getsFrom((begun) => {
    reply = begun.setHeader("x-blanket-tar-bytes", 100_000);
    reply.write(zipped.subarray(0, sent));
  });
  await eventually("half of it is shown", () => {
    // Shown with the next chunk, where the last one came too soon after another.
    if (reply !== undefined) reply.write(zipped.subarray(sent, (sent += 1)));
    return terminal.out().includes("[##########----------]  50 %  50 KB of 100 KB");
  });
  reply?.end(zipped.subarray(sent));
  expect(await terminal.ended).toBe(0);
  expect(terminal.out().endsWith(`\r\u001B[K${said}`)).toBe(true);
});

test("a terminal shows a count alone where the node does not know how much there is", async () => {
  const emptyTarball = gzipSync(Buffer.alloc(1_024), { level: 0 });
  const { terminal, said } = await getsFrom((reply) => reply.end(emptyTarball));
  expect(await terminal.ended).toBe(0);
  expect(terminal.out()).toBe(`\r\u001B[K${short(id)}: 1.0 KB\r\u001B[K${said}`);
});

/** Serves half of a task's files, and then nothing more. */
async function serveHalf(end: "hangs" | "breaks off"): Promise<Cli> {
  needs("tar", "gzip");
  const directory = await tempDirectory();
  writeFileSync(join(directory, "noise"), randomBytes(1_000_000));
  const archive = execFileSync("tar", ["-cz", "-C", directory, "noise"], { maxBuffer: 2_000_000 });
  const { url } = await serveWith((request, reply) => {
    if (request.url?.includes("archive") !== true) return reply.end(JSON.stringify(shownTask()));
    const half = archive.subarray(0, archive.length / 2);
    return reply.write(half, () => end === "breaks off" && reply.destroy());
  });
  return createCli(url);
}

test("Ctrl-C in the middle leaves nothing", async () => {
  const directory = await tempDirectory();
  const { child, ended } = (await serveHalf("hangs")).start(["get", "0e", join(directory, "new")]);
  await eventually("a part is there", () => existsSync(join(directory, "new/noise")));
  child.kill("SIGINT");
  await ended;
  expect([child.signalCode, readdirSync(directory)]).toEqual(["SIGINT", []]);
});

test("a terminal that goes away in the middle leaves nothing", async () => {
  const directory = await tempDirectory();
  const { child, ended } = (await serveHalf("hangs")).start(["get", "0e", join(directory, "new")]);
  await eventually("a part is there", () => existsSync(join(directory, "new/noise")));
  // From the terminal and from its shell.
  child.kill("SIGHUP");
  child.kill("SIGHUP");
  await ended;
  expect(readdirSync(directory)).toEqual([]);
});

test("what breaks off on its way to stdout is said", async () => {
  const ended = await (await serveHalf("breaks off")).blanket("get", "0e", "-");
  expect(ended).toMatchObject({
    code: 1,
    err: "blanket: the connection closed before the response was complete; try again.\n",
  });
});
