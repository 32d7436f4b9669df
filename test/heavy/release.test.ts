/**
 * Goal: the release archive is all that a machine needs, and a commit has only one archive.
 * Method: the real archive, unpacked outside the checkout; see support/release.ts.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { version } from "../../src/core/version.ts";
import { checkout, runTool } from "../support/fault-tree.ts";
import { needs } from "../support/needs.ts";
import { buildArchive, unpack, userId } from "../support/release.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { refusalOnTerminal } from "../support/terminal.ts";

needs("tar");

let out: string;
let archive: string;
beforeAll(async () => {
  out = mkdtempSync(join(tmpdir(), "blanket-release-"));
  archive = await buildArchive(out);
});
afterAll(() => rmSync(out, { recursive: true, force: true }));

test("two nodes join, run a task and serve the web UI", { tags: "smoke" }, async () => {
  const { run, startNode, home } = await unpack(archive);
  await expect(run("sh", "-c", "command -v node")).rejects.toMatchObject({ stdout: "" });
  const rabbit = await startNode("rabbit");
  writeFileSync(join(home, "join.token"), await run("blanket", "token", "-u", rabbit.url));
  await startNode("otter", "--join", "@join.token");

  const task = ["-t", "node:otter", "--follow", "--", "blanket progress 50 && id -u"];
  expect(await run("blanket", "run", "-u", rabbit.url, ...task)).toBe(userId);
  const packed = ["--array", "1-2", "--pack", "2", "--follow", "--", "printf {}"];
  expect(await run("blanket", "run", "-u", rabbit.url, ...packed)).toBe("12");
  const report = await rabbit.request("GET", "/health/report");
  expect(await report.text()).toContain("koffi is loaded");
  const ping = `echo '{"jsonrpc":"2.0","id":1,"method":"ping"}'; until [ -s pong ]; do sleep 0.1; done`;
  const ask = `(${ping}) | blanket mcp -u ${rabbit.url} >pong 2>&1; cat pong`;
  expect(JSON.parse(await run("sh", "-c", ask))).toMatchObject({ id: 1, result: {} });

  await run("blanket", "web", "install", "--data", rabbit.dataDirectory);
  const page = await (await rabbit.request("GET", "/ui/")).text();
  const [script] = /assets\/[\w-]+\.js/.exec(page) ?? [];
  expect((await rabbit.request("GET", `/ui/${script}`)).status).toBe(200);
});

test("mistakes on a terminal get advice", { tags: "smoke" }, async () => {
  const { tree } = await unpack(archive);
  for (const [line, advice] of [
    ["ps --bogus", "see `blanket ps --help`"],
    ["ps --limit", "--limit N"],
    ["run", "blanket run -- make test"],
    ["show 0e4f 9ab0", "blanket show ID"],
  ]) {
    expect(await refusalOnTerminal(join(tree, "bin/blanket"), line)).toContain(advice);
  }
});

test("it has the client, completions, a man page and the licences", async () => {
  needs("man");
  const { run, startNode, tree } = await unpack(archive);
  const read = (path: string) => readFileSync(join(tree, path), "utf8");
  expect(await runTool(out, "sha256sum", ["-c", "SHA256SUMS"])).toMatchObject({ code: 0 });
  expect(JSON.parse(read("release.json"))).toMatchObject({
    version,
    arch: process.arch,
    build: expect.stringMatching(/^[\da-f]{12}$/),
  });
  expect(await run("blanket", "completion", "bash")).toContain("complete ");
  expect(await run("blanket", "completion", "--line", "blanket run --foll")).toContain("--follow");
  expect(await run("man", "-M", join(tree, "share/man"), "blanket")).toContain("--secret-file");
  expect(read("THIRD-PARTY-LICENSES.md")).toMatch(/The LevelDB Authors[^]*## fastify /);
  expect(read("dist/web/licenses.md")).toContain("## preact ");
  expect(read(`node_modules/node-linux-${process.arch}/LICENSE`)).toContain("Node.js");

  const { url } = await startNode("rabbit");
  const program = `const { createClient } = await import(process.argv[1]);
    const client = createClient({ url: process.argv[2] });
    console.log((await client.submit({ type: "echo_task" })).task.type);
    client.close();`;
  const node = join(tree, `node_modules/node-linux-${process.arch}/bin/node`);
  expect(await run(node, "-e", program, join(tree, "dist/client/index.js"), url)).toBe("echo_task");
});

test("a build for one architecture keeps the checksum of the other's archive", async () => {
  const directory = await tempDirectory();
  const other = `blanket-${version}-linux-${process.arch === "x64" ? "arm64" : "x64"}.tar.gz`;
  writeFileSync(join(directory, other), "built earlier");
  const { stdout: line } = await runTool(directory, "sha256sum", [other]);
  writeFileSync(join(directory, "SHA256SUMS"), `${line}0  gone.tar.gz\n`);
  await buildArchive(directory);
  const checked = await runTool(directory, "sha256sum", ["--strict", "-c", "SHA256SUMS"]);
  expect(checked).toMatchObject({ code: 0, stdout: expect.stringMatching(/arm64.*OK\n.*x64.*OK/) });
});

test("a build at another path, time and umask is identical, and needs no network", async () => {
  needs("git", "faketime");
  const top = await tempDirectory();
  /** Builds the last commit. Hard links are much faster than a copy, but need one file system. */
  async function sums(name: string, umask: string, ...prefix: readonly string[]) {
    const script = `umask ${umask} && git clone -q "$0" "${name}" && cd "${name}" &&
      { cp -al "$0/node_modules" . || cp -af "$0/node_modules" .; } &&
      npm_config_offline=true npm_config_cache=$PWD/empty "$@"`;
    const release = ["npm", "run", "-s", "release", "--", "--arch", process.arch];
    const ended = await runTool(top, "sh", ["-c", script, checkout, ...prefix, ...release]);
    expect(ended).toMatchObject({ code: 0 });
    // Each file's sum too, so that a failure names the file that differs.
    const list = "tar -xzf *.tar.gz && find . -type f -exec sha256sum {} + | sort -k 2";
    const listed = await runTool(join(top, name, "release"), "sh", ["-c", list]);
    expect(listed.stdout).toContain("release.json");
    return listed.stdout;
  }
  const later = ["env", "TZ=Asia/Tokyo", "faketime", "--exclude-monotonic", "-f", "+400d"];
  const [first, second] = await Promise.all([
    sums("one", "022"),
    sums("another/with a space", "077", ...later),
  ]);
  expect(second).toBe(first);
});

test("a download that differs from the lock file is refused", async () => {
  const copy = await tempDirectory();
  const { files } = JSON.parse(readFileSync(join(checkout, "package.json"), "utf8"));
  for (const path of [...files.filter((each: string) => !each.startsWith("!")), "package.json"]) {
    cpSync(join(checkout, path), join(copy, path), { recursive: true });
  }
  cpSync(join(checkout, "scripts"), join(copy, "scripts"), { recursive: true });
  for (const name of ["src", "node_modules"]) symlinkSync(join(checkout, name), join(copy, name));
  const lock = readFileSync(join(checkout, "package-lock.json"), "utf8");
  writeFileSync(join(copy, "package-lock.json"), lock.replaceAll("sha512-", "sha512-other"));
  const arch = process.arch === "x64" ? "arm64" : "x64";
  const ended = await runTool(copy, "node", ["scripts/release/main.ts", "--arch", arch]);
  expect(ended).toMatchObject({ code: 1, stderr: expect.stringContaining("sha512-other") });
});
