/**
 * Goal: the less common ways to install Blanket also run tasks.
 * Method: real npm; see support/installation.ts.
 */
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { createInstallSite } from "../support/installation.ts";
import { needs } from "../support/needs.ts";

needs("git", "tar");

let site;
beforeAll(async () => {
  site = await createInstallSite();
});
afterAll(() => site.remove());

test("a project that installs from git runs a task and keeps its own Node.js", async () => {
  const project = await site.installInProject("project", `git+file://${site.repository}`);
  await site.expectOwnNode(project);
  await site.expectToRunTask(join(project, "node_modules/.bin/blanket"));
});

test("a fresh clone runs a task after npm ci, and its scripts use Node 26", async () => {
  const clone = site.directory("clone");
  await site.run(clone, "git", "clone", "-q", site.repository, ".");
  await site.run(clone, "npm", "ci");
  expect(await site.run(clone, "node_modules/.bin/node", "--version")).toBe(process.version);
  await site.expectToRunTask(join(clone, "bin/blanket"));
});

test("without install scripts, it runs at once or after the command that it prints", async () => {
  const program = await site.installGlobally("bare", await site.pack(), "--ignore-scripts");
  const printed = await site.run(site.home, program, "version").catch(({ stderr }) => stderr);
  const [, command = "true"] = /run `(.+)`/.exec(printed) ?? [];
  await site.run(site.home, "sh", "-c", command);
  await site.expectToRunTask(program);
});
