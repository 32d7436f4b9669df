/**
 * Goal: the manual's Jupyter recipe gives its owner a notebook, and a `read` token no way in.
 * Method: the commands as docs/interactive.md prints them, with a real JupyterLab.
 */
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { gunzipSync } from "node:zlib";

import { expect, onTestFinished, test } from "vitest";
import { WebSocket } from "ws";

import { createCli, launcher } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode } from "../support/node.ts";
import { openTerminal, pageText } from "../support/printed-commands.ts";
import { testTool } from "../support/test-tools.ts";

async function startNode() {
  const HOME = mkdtempSync(join(tmpdir(), "blanket-jupyter-"));
  mkdirSync(join(HOME, ".jupyter"));
  writeFileSync(join(HOME, ".jupyter/jupyter_server_config.py"), "c.ServerApp.allow_root = True");
  // Otherwise the server asks the internet for its news and extensions.
  const offline = 'c.LabApp.news_url = None\nc.LabApp.extension_manager = "readonly"';
  writeFileSync(join(HOME, ".jupyter/jupyter_lab_config.py"), offline);
  const PATH = `${await testTool("jupyter")}/bin:${dirname(launcher)}:${process.env["PATH"]}`;
  const node = await startTestNode({ environment: { HOME, PATH } });
  onTestFinished(async () => {
    await node.dispose();
    rmSync(HOME, { recursive: true, force: true });
  });
  return { node, cwd: HOME, env: { ...process.env, PATH, BLANKET_URL: node.url } };
}

/** Returns the value of an expression, which a new kernel computes. */
async function runCell(url: string, token: string, code: string): Promise<string> {
  const headers = { authorization: `token ${token}` };
  const kernel = await (await fetch(`${url}/api/kernels`, { method: "POST", headers })).json();
  const socket = new WebSocket(`${url}/api/kernels/${kernel.id}/channels`, { headers });
  onTestFinished(() => socket.terminate());
  const messages = [];
  socket.on("message", (text: Buffer) => messages.push(JSON.parse(String(text))));
  await once(socket, "open");
  const header = { msg_id: "1", msg_type: "execute_request", session: "1", version: "5.3" };
  const content = { code, silent: false };
  socket.send(
    JSON.stringify({ channel: "shell", header, parent_header: {}, metadata: {}, content }),
  );
  const isResult = (message) => message.header.msg_type === "execute_result";
  const result = await eventually("the cell has run", () => messages.find(isResult), 60_000);
  return result.content.data["text/plain"];
}

// jupyter/notebook#1994 and jupyter-server/jupyter_server#1212.
test("the recipe runs a cell, and leaves its token nowhere", async () => {
  const { node, cwd, env } = await startNode();
  const cli = createCli(node.url);
  const tokenOf = async (...flags) => (await cli.blanket("token", "create", ...flags)).out.trim();
  const BLANKET_TOKEN = await tokenOf("--scope", "submit", "--user", "ada", "--own");
  const owner = openTerminal({ cwd, env: { ...env, BLANKET_TOKEN } });
  const printed = pageText("docs/interactive.md").matchAll(/^\$ (blanket .*\bnotebook\b.*)/gm);
  const [run, link, forward] = Array.from(printed, ([, line]) => line);

  await owner.run(run);
  const token = await eventually(
    "the server has started",
    async () => /token=(\S+)/.exec((await owner.start(link).ended).out)?.[1],
    120_000,
  );
  const forwarding = owner.start(`exec ${forward}`);
  onTestFinished(() => void forwarding.child.kill());
  const url = await eventually("it listens", () => /http:\S+/.exec(forwarding.out())?.[0]);
  await eventually("it answers", async () => (await fetch(`${url}/api`)).ok);
  expect((await fetch(`${url}/api/kernels`, { method: "POST" })).status).toBe(403);
  expect((await fetch(`${url}/lab?token=${token}`)).url).not.toContain("login");
  // Jupyter logs this request with its token, even one from JUPYTER_TOKEN.
  expect((await fetch(`${url}/api/contents/absent?token=${token}`)).status).toBe(404);
  expect(await runCell(url, token, "6 * 7")).toBe("42");

  const readToken = await tokenOf("--scope", "read");
  const reader = openTerminal({ cwd, env: { ...env, BLANKET_TOKEN: readToken } });
  expect((await reader.start(link).ended).err).toContain("needs scope submit");
  expect(await reader.run("blanket logs --grep absent")).toContain("404");
  const { out: found } = await reader.start("blanket logs --grep token").ended;
  expect(found).toBe("");
  const headers = { authorization: `Bearer ${readToken}` };
  const archive = await fetch(`${node.url}/task/notebook/archive.tar.gz`, { headers });
  const files = String(gunzipSync(await archive.arrayBuffer()));
  const views = await reader.run("blanket show notebook --json && blanket logs notebook 2>&1");
  expect(files + views + node.output()).not.toContain(token);
  await owner.run("blanket cancel notebook");
});
