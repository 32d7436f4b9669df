/**
 * Restricted tokens, oversized imports and terminal escapes, with a real node and the real CLI.
 *
 * @module-tag smoke
 */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

import { afterAll, beforeAll, expect, test } from "vitest";

import { tarHeader } from "../../../src/archive/tar-header.ts";
import { createCli, launcher } from "../../support/cli.ts";
import { startTestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { startOnTerminal } from "../../support/terminal.ts";

let node, cli;
beforeAll(async () => {
  node = await startTestNode({ environment: { BLANKET_UPLOAD_BYTES_MAX: "1MB" } });
  cli = createCli(node.url);
});
afterAll(() => node.dispose());

test("a restricted token runs its type through the CLI, and nothing else", async () => {
  await node.submit({ type: "bash_task" });
  const made = await cli.blanket(
    "token",
    "create",
    "--scope",
    "submit",
    "--types",
    "echo_task,echo",
  );
  expect(made).toMatchObject({
    code: 0,
    err: expect.stringContaining("no node has the task type echo."),
  });
  const as = (...args) => cli.start(args, { BLANKET_TOKEN: made.out.trim() }).ended;
  const file = join(await tempDirectory(), "a.txt");
  writeFileSync(file, "text");
  const [allowed, ...refused] = await Promise.all([
    as("submit", "echo_task", "-e", "MESSAGE=hi", "--follow"),
    as("submit", "echo_task", "-e", "BASH_ENV=$(id>&2)"),
    as("submit", "echo_task", "-f", file),
    as("run", "id"),
  ]);
  expect(allowed).toMatchObject({ code: 0, out: "hi\n" });
  expect(refused.map(({ code }) => code)).toEqual([5, 5, 5]);
  const { out } = await as("ps");
  expect(out).toContain("echo_task");
  expect(out).not.toContain("bash_task");
  expect(await cli.output("token", "ls")).toMatch(/TYPES\n.* echo,echo_task\n/);
});

test("an import that is too large or has too long a name is refused and leaves nothing", async () => {
  const ended = await node.reaches((await node.submit({ type: "echo_task" })).id, "SUCCESS");
  const lines = (await (await node.request("GET", "/task/export")).text()).trim().split("\n");
  const id = "00000000-0000-8000-8000-000000000001";
  const line = JSON.parse(lines.find((one) => one.includes(ended.id)).replaceAll(ended.id, id));
  async function status(path, sizeBytes, spec = {}) {
    const record = { ...line.record, origin: "elsewhere", decided: { ...line.record.decided } };
    record.decided.spec = { ...record.decided.spec, ...spec };
    const tar = [tarHeader({ kind: "file", path, sizeBytes }), Buffer.alloc(sizeBytes + 1024)];
    const body = new FormData();
    body.append("data", JSON.stringify({ ...line, record }));
    body.append(`${id}.tar.gz`, new Blob([gzipSync(Buffer.concat(tar))]));
    return (await fetch(`${node.url}/task/import`, { method: "POST", body })).status;
  }
  expect(await status("bomb", 16 * 1024 * 1024)).toBe(413);
  expect(await status("n".repeat(300), 512)).toBe(400);
  expect(await status("fine", 512, { name: "n".repeat(300) })).toBe(400);
  expect(existsSync(join(node.dataDirectory, "results", id))).toBe(false);
  expect(await status("fine", 512)).toBe(201);
});

test("users' text is escaped on a terminal, and unchanged in a pipe and in logs", async () => {
  const text = "A\u001B]0;title\u0007\u001B[31m\u009B2J\r\u202E\u200FZ";
  const { id } = await node.submit({
    type: "bash_task",
    name: "A\u202EZ",
    environment: { TEXT: text, DEFAULT_COMMAND: 'printf %s "$TEXT"; exec sleep 600' },
  });
  const waiting = await node.submit({ type: "echo_task", tags: ["A\u202E\u200FZ"] });
  await node.reaches(id, "RUNNING");
  await node.request("PUT", `/task/${id}/progress`, { progress: 1, note: text });
  async function onTerminal(...args) {
    const shown = startOnTerminal([launcher, ...args], { BLANKET_URL: node.url, NO_COLOR: "" });
    await shown.ended;
    return shown.out().replaceAll("\r\n", "\n");
  }
  const template = ["ps", "--name", "A\u202EZ", "--template", "{{.progressNote}}"];
  const commands = [
    template,
    ["ps"],
    ["ps", "--json"],
    ["ls", "tasks", "-o", "wide"],
    ["show", id],
    ["show", waiting.id],
    ["why", waiting.id],
    ["pause", waiting.id, `${text}!`],
    ["export", "--all", "-"],
  ];
  for (const args of commands) {
    const out = await onTerminal(...args);
    expect(out, args.join(" ")).toMatch(/A.*Z/);
    // oxlint-disable-next-line no-control-regex
    const uncoloured = out.replaceAll(/\u001B\[3[123]m([A-Z]+)\u001B\[39m/g, "$1");
    expect(uncoloured, args.join(" ")).not.toMatch(/[^\P{Cc}\n]|\p{Bidi_Control}/u);
  }
  expect(await onTerminal("ps")).toContain("\u001B[32mRUNNING\u001B[39m");
  expect(JSON.parse(await onTerminal("show", id, "--json")).progressNote).toBe(text);
  expect(await cli.output(...template)).toBe(`${text}\n`);
  expect(await onTerminal("logs", id)).toBe(text);
});
