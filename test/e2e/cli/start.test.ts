/**
 * Goal: the CLI's code cache never changes what a command does, and every module of the image runs.
 * Method: a copy of the launcher and the loader. Most cases give it an image of a few lines.
 *
 * @module-tag smoke
 */
import { execFile } from "node:child_process";
import * as fs from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";

import { expect, test } from "vitest";

import { encodeImage } from "../../../scripts/cli-image.ts";
import { createCodeCache } from "../../../src/cli/loader/code-cache.ts";
import { openImage } from "../../../src/cli/loader/image.ts";
import { createLoader } from "../../../src/cli/loader/loader.ts";
import { checkout } from "../../support/fault-tree.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const imagePath = "dist/cli/modules.image";
const wrapped = (body: string) => `(function (module, exports, require) {${body}})`;

async function install(body = 'console.log(require("word").word)') {
  const top = await tempDirectory();
  let root = join(top, "it's é 100%");
  for (const path of ["bin", "dist/cli/entry.cjs"]) {
    fs.cpSync(join(checkout, path), join(root, path), { recursive: true });
  }
  fs.symlinkSync(join(checkout, "node_modules"), join(root, "node_modules"));
  const cache = join(top, ".cache/blanket/compiled");
  const image = join(root, imagePath);
  /** With the same hash and another word, the output shows whether the cache was used. */
  function build(word: string, hash = "a", path = image) {
    const sources = new Map([
      ["dist/cli/start.js", wrapped(`exports.start = async (argv) => {${body}}`)],
      ["word", wrapped(`exports.word = "${word}"`)],
    ]);
    fs.writeFileSync(path, encodeImage(hash, sources));
  }
  async function run(variables = {}, argv = ["run"]) {
    const env = { PATH: process.env["PATH"], HOME: top, ...variables };
    const options = { env, timeout: 60_000, killSignal: "SIGKILL" } as const;
    const ended = await promisify(execFile)(join(root, "bin/blanket"), argv, options);
    return (ended.stdout + ended.stderr).trim();
  }
  async function warm() {
    await run();
    await run();
    return join(cache, `${fs.readdirSync(cache)[0]}`);
  }
  const move = () => fs.renameSync(root, (root = join(top, "moved")));
  build("old");
  return { top, cache, image, build, run, warm, move };
}

test("the cache is complete after two runs, and serves a moved installation", async () => {
  const { build, run, warm, move } = await install();
  const file = await warm();
  const { mtimeMs } = fs.statSync(file);
  build("new");
  move();
  expect(await run()).toBe("old");
  expect(fs.statSync(file).mtimeMs).toBe(mtimeMs);
  expect(await run({ NODE_OPTIONS: "--max-old-space-size=99" })).toBe("old");
});

test("another build, Node.js or CPU does not use the cache", async () => {
  const { build, run, warm, top } = await install();
  await warm();
  build("new");
  const preload = join(top, "other.cjs");
  for (const key of ["version", "arch"]) {
    fs.writeFileSync(preload, `Object.defineProperty(process, "${key}", { value: "other" })`);
    expect(await run({ NODE_OPTIONS: `--require ${preload}` })).toBe("new");
  }
  build("new", "b");
  expect(await run()).toBe("new");
});

test("runs without a cache", async () => {
  const { build, run, warm } = await install();
  await warm();
  build("new");
  for (const variables of [
    { HOME: undefined },
    { HOME: "/dev/null" },
    { HOME: "/proc/nothing" },
    { XDG_CACHE_HOME: "relative" },
    { NODE_DISABLE_COMPILE_CACHE: "1" },
    { DEBUG: "1" },
  ]) {
    expect(await run(variables)).toBe("new");
  }
});

test.each<[string, (file: string) => void]>([
  ["is empty", (file) => fs.truncateSync(file)],
  ["has a hole", (file) => fs.writeFileSync(file, fs.readFileSync(file).fill(0, 500, 900))],
  ["others can write", (file) => fs.chmodSync(file, 0o620)],
])("ignores a file that %s", async (_, spoil) => {
  const { build, run, warm } = await install();
  spoil(await warm());
  build("new");
  expect(await run()).toBe("new");
});

test("ignores another user's file, and leaves another user's home alone", async ({ skip }) => {
  skip(process.getuid?.() !== 0, "needs root");
  const { build, run, warm, top } = await install();
  fs.chownSync(await warm(), 1, 1);
  build("new");
  expect(await run()).toBe("new");
  const HOME = join(top, "other");
  fs.mkdirSync(HOME);
  fs.chownSync(HOME, 1, 1);
  expect([await run({ HOME }), fs.readdirSync(HOME)]).toEqual(["new", []]);
});

test("commands can fill the cache together, and it stays small", async () => {
  const { run, cache } = await install();
  expect(await Promise.all([run(), run(), run(), run()])).toEqual(Array(4).fill("old"));
  for (let index = 0; index < 120; index += 1) fs.writeFileSync(join(cache, `${index}.code`), "");
  await run({}, ["show"]);
  expect(fs.readdirSync(cache)).toHaveLength(100);
});

test("a cached command sees its own arguments, variables, time zone and locale", async () => {
  const { run, warm } = await install(
    "console.log(...argv, process.env.A, new Date(0).getHours(), (0.5).toLocaleString())",
  );
  await warm();
  const argv = ["run", "--version", "--help", "-e", "--"];
  expect(await run({ A: "a", TZ: "Asia/Tokyo", LC_ALL: "de_DE" }, argv)).toContain(
    `${argv.join(" ")} a 9 0,5`,
  );
});

test("a running command keeps its build during an upgrade", async () => {
  const { build, run, image } = await install(
    'require("node:fs").renameSync(argv[1], argv[2]); console.log(require("word").word)',
  );
  build("new", "b", `${image}.new`);
  expect(await run({}, ["run", `${image}.new`, image])).toBe("old");
});

test("a command that can never finish does not report success", async () => {
  const { run } = await install("await new Promise(() => {})");
  await expect(run()).rejects.toMatchObject({ code: 13 });
});

test("each module of the real image exports what its file does, and has its imports", () => {
  const path = join(checkout, imagePath);
  const image = openImage(path);
  const url = (id: string) => pathToFileURL(join(checkout, id)).href;
  const loader = createLoader({
    image,
    cache: createCodeCache(undefined, ""),
    command: "all",
    url,
    importFile: () => Promise.reject(new Error("not while a module loads")),
  });
  const require = createRequire(url(""));
  const kinds = (exports) =>
    Object.entries(exports)
      .filter(([name]) => name !== "__esModule")
      .map(([name, value]) => `${name}: ${typeof value}`)
      .toSorted();
  const ids = new Set(["dist/cli/start.js"]);
  for (const id of ids) {
    expect(image.source(id), id).toBeDefined();
    const loaded = loader.load(id);
    // A package of ES modules is one bundle, with no file of its own.
    if (fs.statSync(join(checkout, id)).isDirectory()) continue;
    const real = require(join(checkout, id));
    expect(kinds(loaded), id).toEqual(kinds(real));
    if (id.endsWith(".json")) expect(loaded, id).toEqual(real);
    const imports = `${image.source(id)}`.matchAll(/(?:require|__host\.load)\("(?!node:)(.+?)"\)/g);
    // oclif asks for TypeScript only to load plugins, which Blanket does not have.
    for (const [, other = ""] of imports) if (other !== "typescript") ids.add(other);
  }
  expect(ids.size).toBeGreaterThan(400);
  expect([...ids].filter((id) => id.endsWith(".json"))).not.toEqual([]);
});

/** At the exit, V8 is compiling in the background, and buffers have used up the heap's limit. */
const compilingAtExit = `
  const { setFlagsFromString } = require("node:v8");
  const large = Array.from({ length: 10 }, (_, n) => Function("a", ("a += a % 7 + " + n + ";").repeat(3000)));
  for (const each of large) each(1);
  setFlagsFromString("--expose-gc");
  require("node:vm").runInNewContext("gc()");
  setFlagsFromString("--no-expose-gc");
  process.prependListener("exit", () => {
    for (const each of large) for (let n = 0; n < 12; n++) each(n);
    globalThis.buffers = Array.from({ length: 20 }, () => new ArrayBuffer(2 ** 20));
  });`;

test.for(["process.exitCode = 3", "process.exit(3)"])(
  "a command that ends with %s does not wait for ever for V8's compiler",
  async (end) => {
    const { run } = await install(compilingAtExit + end);
    await expect(run({ NODE_DISABLE_COMPILE_CACHE: "1" })).rejects.toMatchObject({ code: 3 });
  },
);
