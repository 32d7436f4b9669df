/**
 * Goal: the packed tarball and a git URL each install a Blanket that runs tasks, whatever the
 * version of the system's Node.js, and a project can use the client with its own Node.js.
 * Method: real npm; see support/installation.ts. More cases are in package-more.test.ts.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { version } from "../../src/core/version.ts";
import { checkout, runTool } from "../support/fault-tree.ts";
import { createInstallSite } from "../support/installation.ts";
import { needs } from "../support/needs.ts";

needs("git", "tar");

const stale = ["dist/client/renamed.js", "dist/client/renamed.d.ts", "dist/removed/file.js"];

const smoke = { tags: ["smoke"] };

let site;
let tarball;
let project;

beforeAll(async () => {
  site = await createInstallSite();
  for (const file of stale) {
    mkdirSync(join(site.repository, file, ".."), { recursive: true });
    writeFileSync(join(site.repository, file), "");
  }
  tarball = await site.pack();
  project = await site.installInProject("project", tarball);
});
afterAll(() => site.remove());

test("packing removes stale files from dist/, and changes no source", smoke, async () => {
  expect(stale.filter((file) => existsSync(join(site.repository, file)))).toEqual([]);
  expect(await site.run(site.repository, "git", "status", "--short")).toBe("");
});

async function expectGlobalInstall(kind, source) {
  const program = await site.installGlobally(kind, source);
  const node = await site.expectToRunTask(program);
  await site.run(site.home, program, "web", "install", "--data", node.dataDirectory);
  expect((await node.request("GET", "/ui/")).status).toBe(200);
  const commit = await site.run(site.repository, "git", "rev-parse", "--short=8", "HEAD");
  const printed = await site.run(site.home, program, "version", "--json");
  expect(JSON.parse(printed)).toMatchObject({ version, commit });
}

test("a global installation from a tarball runs a task and knows its commit", smoke, () =>
  expectGlobalInstall("tarball", tarball),
);

// It builds the package once more, so only `npm run test:long` runs it.
test("so does one from a git URL", () =>
  expectGlobalInstall("git URL", `git+file://${site.repository}`));

test("a project that installs the package keeps its own Node.js", smoke, async () => {
  await site.expectOwnNode(project);
});

test(
  "a project runs a node, and the documented client example on its own Node.js",
  smoke,
  async () => {
    const node = await site.expectToRunTask(join(project, "node_modules/.bin/blanket"));
    writeFileSync(join(project, "example.js"), example());
    const printed = await site.run(project, "env", `BLANKET_URL=${node.url}`, "node", "example.js");
    expect(printed).toBe("1\n4\n9\nSUCCESS 9");
  },
);

test("the client has types", smoke, async () => {
  const wrong = [
    "submit({ type: 1 })",
    'wait("a", { timeoutMs: "1s" })',
    'follow("a", ({ text }) => text)',
    'download("a", "b", { onProgress: ({ phase }) => phase === "none" })',
  ]
    .map((call) => `// @ts-expect-error\nawait client.${call};\n`)
    .join("");
  writeFileSync(join(project, "typed.ts"), example() + wrong);
  const types = ["--types", "node", "--typeRoots", join(checkout, "node_modules/@types")];
  const flags = ["--noEmit", "--strict", "--module", "nodenext", "--target", "es2022", ...types];
  expect(await runTool(project, "tsc", [...flags, "typed.ts"])).toMatchObject({
    stdout: "",
    code: 0,
  });
});

function example() {
  return /^```js\n([^]*?)^```$/m.exec(
    readFileSync(join(checkout, "docs/javascript.md"), "utf8"),
  )[1];
}
