/**
 * Goal: client commands need nothing that only Linux has.
 * Method: they run in a Node.js that reports macOS, cannot load native modules, and exits if the
 * program touches /proc or /sys.
 *
 * @module-tag smoke
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { createCli } from "../../support/cli.ts";
import { startTestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const macOs = String.raw`
  Object.defineProperty(process, "platform", { value: "darwin" });
  for (const fs of [require("node:fs"), require("node:fs/promises")]) {
    for (const [name, real] of Object.entries(fs)) {
      if (!/^(open|read|stat|lstat|access|exists)/.test(name)) continue;
      fs[name] = (path, ...rest) =>
        /^\/(proc|sys)\b/.test(String(path)) ? process.exit(99) : real(path, ...rest);
    }
  }
  require("node:module").syncBuiltinESMExports();
`;

test("client commands work on macOS, and `service` says that it needs Linux", async () => {
  const directory = await tempDirectory();
  const preload = join(directory, "macos.cjs");
  writeFileSync(preload, macOs);
  const node = await startTestNode();
  onTestFinished(() => node.dispose());
  const NODE_OPTIONS = `--no-addons --require ${preload}`;
  const blanket = (...args) => createCli(node.url).start(args, { NODE_OPTIONS }).ended;

  expect((await blanket("version")).out).toContain("darwin");
  for (const args of [
    ["run", "-f", preload, "--follow", "--", "cat macos.cjs"],
    ["ps"],
    ["ls", "nodes"],
    ["show", "last"],
    ["logs", "last"],
    ["get", "last", join(directory, "results")],
    ["export", join(directory, "export")],
    ["import", join(directory, "export")],
  ]) {
    expect(await blanket(...args), args.join(" ")).toMatchObject({ code: 0 });
  }
  expect(await blanket("service", "install", "--print")).toMatchObject({ code: 2, out: "" });
});

const withoutTimes = `
  const fs = require("node:fs");
  fs.futimesSync = fs.lutimesSync = () => {
    throw Object.assign(new Error("not permitted"), { code: "EPERM" });
  };
  require("node:module").syncBuiltinESMExports();
`;

test("a download to a share that refuses times saves the files, and says what it lacks", async () => {
  const directory = await tempDirectory();
  const preload = join(directory, "share.cjs");
  writeFileSync(preload, withoutTimes);
  const node = await startTestNode();
  onTestFinished(() => node.dispose());
  const out = join(directory, "out");
  const args = ["run", "--get", out, "--", "mkdir d; echo 1 > d/a; ln -s d/a link"];
  for (let run = 1; run <= 2; run += 1) {
    expect(
      await createCli(node.url).start(args, { NODE_OPTIONS: `--require ${preload}` }).ended,
    ).toMatchObject({
      code: 0,
      err: expect.stringContaining("left out the modification times"),
    });
  }
  expect(readFileSync(join(out, "link"), "utf8")).toBe("1\n");
});

const withoutDirectorySync = `
  const fs = require("node:fs/promises");
  const { open } = fs;
  fs.open = async (path, ...rest) => {
    if (path === __dirname) throw Object.assign(new Error("not permitted"), { code: "EPERM" });
    return open(path, ...rest);
  };
  require("node:module").syncBuiltinESMExports();
`;

test("a backup to a share that cannot sync a directory says that the file was written", async () => {
  const directory = await tempDirectory();
  const preload = join(directory, "share.cjs");
  writeFileSync(preload, withoutDirectorySync);
  const node = await startTestNode();
  onTestFinished(() => node.dispose());
  const file = join(directory, "all.gz");
  const options = { NODE_OPTIONS: `--require ${preload}` };
  expect(await createCli(node.url).start(["backup", file], options).ended).toMatchObject({
    code: 1,
    err: expect.stringContaining(`the backup is in ${file}, but`),
  });
  expect(readFileSync(file).length).toBeGreaterThan(0);
});
