/**
 * Goal: files with names that are not UTF-8, or with mode 000, are fetched exactly, and anything
 * that is left out is named.
 * Method: two nodes without root's file privileges. One runs the tasks; the CLI talks to both.
 *
 * @module-tag smoke
 */
import { execFileSync } from "node:child_process";
import { chmodSync, chownSync, existsSync, lstatSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { createCli, launcher, short } from "../../support/cli.ts";
import { joinTestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import { needs } from "../../support/needs.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";
import { treeOf } from "../../support/tarballs.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

needs("setpriv", "tar", "gzip");

const isRoot = process.getuid?.() === 0;
/**
 * Without its capabilities, root is bound by file modes like any user, and can still read dist/.
 */
const program = isRoot
  ? ["setpriv", "--bounding-set=-all", "--inh-caps=-all", launcher]
  : [launcher];

const oddFiles = String.raw`
mkdir $'d\xff' locked locked/inner; echo one > $'d\xff/caf\xe9'; echo two > $'d\xff/caf\xe8'
ln -s $'d\xff/caf\xe9' link; echo secret > locked/inner/file; ln -s locked/inner/file to-locked
chmod 000 locked/inner/file locked/inner locked $'d\xff' .`;

const nodes: Record<string, TestNode> = {};
let odd = "";

async function run(command: string) {
  const { id } = await nodes.holder.submit({
    type: "bash_task",
    tags: ["node:holder"],
    environment: { DEFAULT_COMMAND: command },
  });
  for (const node of Object.values(nodes)) await node.reaches(id, "SUCCESS");
  return id;
}

const directoryOf = (id: string) => join(nodes.holder.dataDirectory, "results", id);

beforeAll(async () => {
  nodes.holder = await startTestNode({ program, args: ["--name", "holder"] });
  nodes.other = await joinTestCluster(nodes.holder, { name: "other", program });
  odd = await run(oddFiles);
});

afterAll(() => Promise.all(Object.values(nodes).map((node) => node.dispose())));

describe.each(["holder", "other"])("through the node %s", (name) => {
  const text = async (path: string) =>
    (await nodes[name].request("GET", `/results/${odd}/${path}`)).text();

  test("odd files are listed and downloaded", async () => {
    expect(JSON.parse(await text("d%FF"))).toMatchObject([
      { name: String.raw`caf\xe8`, encodedName: "caf%E8", sizeBytes: 4 },
      { name: String.raw`caf\xe9`, encodedName: "caf%E9", sizeBytes: 4 },
    ]);
    const paths = ["d%ff/caf%E9", "link", "locked/inner/file", "to-locked"];
    expect(await Promise.all(paths.map(text))).toEqual(["one\n", "one\n", "secret\n", "secret\n"]);
    // The node also unlocks the directory for a moment to copy the log's tail, in the background.
    await eventually("its mode is 000", () => (lstatSync(directoryOf(odd)).mode & 0o777) === 0);
  });

  test("get saves them with their exact names", async () => {
    const place = join(await tempDirectory(), "out");
    await createCli(nodes[name].url).output("get", odd, place);
    expect(treeOf(place)).toMatchObject({
      "d\xff/caf\xe9": expect.stringMatching(/^file 4 /),
      "d\xff/caf\xe8": expect.stringMatching(/^file 4 /),
      link: "link to d\xff/caf\xe9",
      "locked/inner/file": expect.stringMatching(/^file 7 /),
    });
  });
});

test("they are measured, exported and removed", async () => {
  const cli = createCli(nodes.other.url);
  const answer = await nodes.other.request("HEAD", `/task/${odd}/archive.tar.gz`);
  expect(Number(answer.headers.get("x-blanket-tar-bytes"))).toBeGreaterThanOrEqual(13 * 512);
  expect(await cli.output("get", odd, "--file", String.raw`d\xff/caf\xe9`, "-o", "-")).toBe(
    "one\n",
  );
  const backup = join(await tempDirectory(), "backup");
  await cli.output("export", backup);
  const names = execFileSync("tar", ["--quoting-style=literal", "-tzf", `${backup}/${odd}.tar.gz`]);
  expect(names.toString("latin1").split("\n")).toContain("d\xff/caf\xe9");
  await cli.output("rm", odd);
  await eventually("the directory is gone", () => !existsSync(directoryOf(odd)));
});

test("pipes and the links of a virtual environment are named, and the exit code is 0", async () => {
  const id = await run(
    String.raw`mkfifo $'pipe\e'; mkdir bin; ln -s /usr/bin/env bin/python; :>pyvenv.cfg`,
  );
  const { code, err } = await createCli(nodes.other.url).blanket("get", id, "-");
  expect(code).toBe(0);
  expect(err).toMatch(
    /left out bin\/python: .*\/usr\/bin\/env.*\n.*left out pipe.*: it is a named pipe\n/,
  );
  expect(err).not.toContain("\u001b");
});

test("unreadable files are named, and the exit code is 1", async () => {
  // Only root can create another user's files, but anyone can exceed PATH_MAX.
  const id = await run(
    'echo kept > kept; d=$(printf "d%.0s" {1..250}); for i in {1..17}; do mkdir $d; cd $d; done',
  );
  const lost = [/left out d{250}.*too long/];
  if (isRoot) {
    writeFileSync(join(directoryOf(id), "theirs"), "x");
    mkdirSync(join(directoryOf(id), "their-directory"));
    for (const name of ["theirs", "their-directory"]) {
      chmodSync(join(directoryOf(id), name), 0o700);
      chownSync(join(directoryOf(id), name), 12_345, 12_345);
      lost.push(new RegExp(`${short(id)}: left out ${name}: .*permission`));
    }
  }
  const cli = createCli(nodes.other.url);
  const out = await tempDirectory();
  const commands = [
    ["get", id, `${out}/a`],
    ["get", id, `${out}/a.tgz`],
    ["export", `${out}/b`],
  ];
  const results = await Promise.all(commands.map((args) => cli.blanket(...args)));
  const isKept = existsSync(`${out}/a/kept`);
  execFileSync("rm", ["-rf", directoryOf(id), `${out}/a`]);
  for (const { code, err } of results) {
    expect(code).toBe(1);
    for (const pattern of lost) expect(err).toMatch(pattern);
  }
  expect(isKept).toBe(true);
});
