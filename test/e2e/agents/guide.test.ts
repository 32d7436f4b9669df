/**
 * Goal: an agent can run the experiments of docs/agents.md, and the examples of its skill file.
 * Method: bash runs each `sh` fence against a real node. The reference MCP client starts the server
 * from the printed settings, and makes the calls of each `mcp` fence.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { createCli } from "../../support/cli.ts";
import { checkout } from "../../support/fault-tree.ts";
import { follow, patternOf, stepsOf } from "../../support/guide.ts";
import { needs } from "../../support/needs.ts";
import { removeAll, startTestNode, type TestNode } from "../../support/node.ts";
import { openTerminal, pageText } from "../../support/printed-commands.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { testTool } from "../../support/test-tools.ts";

const page = "docs/agents.md";
const printedId = "7c1d20e4";
const PATH = `${join(checkout, "bin")}:${process.env["PATH"]}`;

let node: TestNode;
beforeAll(async () => {
  node = await startTestNode({ args: ["--slots", "4"] });
});
afterAll(() => node.dispose());

async function openProject() {
  const home = await tempDirectory();
  onTestFinished(() => removeAll(home));
  const project = join(home, "frogs");
  mkdirSync(project);
  const env = { HOME: home, PATH, BLANKET_URL: node.url };
  const shell = openTerminal({ cwd: project, env, rewrite: (lines) => `set -e\n${lines}` });
  return { home, project, env, shell };
}

async function openSession(server: object) {
  const python = join(await testTool("mcp"), "bin/python");
  const script = join(import.meta.dirname, "mcp_session.py");
  const child = spawn(python, [script, JSON.stringify(server)], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  const closed = once(child, "close");
  onTestFinished(async () => {
    child.stdin.end();
    await closed;
  });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return async (name: string, given: object) => {
    child.stdin.write(`${JSON.stringify([name, given])}\n`);
    return JSON.parse((await lines.next()).value);
  };
}

test("an agent runs the two rounds of the guide", { timeout: 180_000 }, async () => {
  needs("python3");
  const { home, project, env, shell } = await openProject();
  copyFileSync(join(checkout, "docs/examples/fit.py"), join(project, "fit.py"));
  const steps = [...stepsOf(page)];
  let token = "";
  let best = "";
  let image = "";
  let call;
  const run = async (commands: string) => {
    const printed = await shell.run(commands);
    if (commands.includes("token create")) token = printed.trim();
    return printed;
  };

  async function connect(settings: string) {
    const server = JSON.parse(settings.replace("/home/ada/frogs", project)).mcpServers.blanket;
    // As a desktop client does, it starts the server in the home.
    call = await openSession({ ...server, cwd: home, env: { ...env, BLANKET_TOKEN: token } });
  }

  async function exchange(printed: string) {
    const [, name, given, result] = /^(\w+) (.*)\n([^]*)/.exec(printed.trim());
    const content = await call(name, JSON.parse(given.replace(printedId, best)));
    const text = content.type === "image" ? `(${content.mimeType})` : content.text.trim();
    expect(text, printed).toMatch(patternOf(result.replace(printedId, "")));
    if (name === "list") best ||= JSON.parse(text.split("\n")[0]).id;
    image ||= content.data ?? "";
  }

  for (const [, language, body] of pageText(page).matchAll(/^```(\w+)\n([^]*?)^```$/gm)) {
    if (language === "sh") await follow({ run }, steps.splice(0, 1));
    if (language === "json") await connect(body);
    if (language === "mcp") for (const printed of body.split("\n\n")) await exchange(printed);
  }

  await shell.run(`blanket get ${best} --file loss.png`);
  expect(image).toBe(readFileSync(join(project, "loss.png"), "base64"));
  writeFileSync(join(home, "notes"), "private");
  const outside = await call("submit", { command: "cat notes", files: ["../notes"] });
  expect(outside.text).toMatch(/^FIELD_INVALID/);
});

test("the examples of the skill file work in their order", { timeout: 180_000 }, async () => {
  needs("python3");
  const { project, shell } = await openProject();
  const cli = createCli(node.url);
  const skill = await cli.output("help", "--skill");
  expect(skill).toMatch(/^---\nname: blanket\ndescription: [^:#\n]{1,1024}\n---\n/);
  expect(skill.split(/\s+/).length).toBeLessThan(900);

  mkdirSync(join(project, "images"));
  writeFileSync(join(project, "images/cat.jpg"), "cat");
  const report = "mkdir -p out; echo 1 > out/report.csv";
  writeFileSync(join(project, "analyse.sh"), `#!/bin/sh\n${report}\n`, { mode: 0o755 });
  const train = `import os, sys\nprint("loss=" + sys.argv[1], file=open(os.environ["BLANKET_OUTPUT"], "a"))`;
  writeFileSync(join(project, "train.py"), train);
  const start = async (DEFAULT_COMMAND: string) =>
    (await node.submit({ type: "bash_task", environment: { DEFAULT_COMMAND } })).id;
  const ended = await start("true");

  const fences = [...skill.matchAll(/^```sh\n([^]*?)\n```$/gm)];
  const examples = fences.flatMap(([, lines]) => lines.split("\n"));
  expect(examples.length).toBeGreaterThan(10);
  for (const example of examples) {
    // Each example gets a task in the state that it is meant for.
    let id = ended;
    if (example.startsWith("blanket get")) await node.reaches(await start(report), "SUCCESS");
    if (example.startsWith("blanket cancel")) id = await start("sleep 600");
    if (example.startsWith("blanket retry")) {
      id = await start("false");
      await node.reaches(id, "ERROR");
    }
    await shell.run(example.replaceAll(/\b(?:0e4f|9ab0)\b/g, id));
  }
});
