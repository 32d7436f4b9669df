/** @module-tag smoke */
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { createCli, launcher } from "../../support/cli.ts";
import { startTestNode } from "../../support/node.ts";
import { expectFailed } from "../../support/refusal.ts";
import { shell } from "../../support/shell.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { startOnTerminal } from "../../support/terminal.ts";

test("turns the UI of the running node on and off, without a restart", async () => {
  const node = await startTestNode();
  onTestFinished(() => node.dispose());
  const cli = createCli(node.url);
  const status = async () => (await node.request("GET", "/ui/tasks")).status;
  expect(await status()).toBe(404);
  expect(await cli.output("web", "install")).toContain(`${node.url}/ui/`);
  expect(await status()).toBe(200);
  await cli.output("web", "install");
  expect(await cli.blanket("web", "link")).toMatchObject({
    out: expect.stringMatching(/^http:\S+\/ui\/#link=[0-9a-f]{32}\n$/),
    err: expect.stringContaining("ssh -L"),
  });
  await cli.output("web", "remove");
  expect(await status()).toBe(404);
  expect(readdirSync(node.dataDirectory).filter((name) => name.startsWith("web"))).toEqual([]);
});

test("link draws its QR code at a terminal, in its own colours", async () => {
  const link = { code: "7d3f", owner: "ada", tokenExpiresAt: "", nodeUrl: "http://192.0.2.1:8773" };
  const server = createServer((_request, response) => {
    response.writeHead(201, { "content-type": "application/json" }).end(JSON.stringify(link));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const terminal = startOnTerminal([launcher, "web", "link"], {
    BLANKET_URL: `127.0.0.1:${server.address().port}`,
  });
  expect(await terminal.ended).toBe(0);
  expect(terminal.out()).toContain("http://192.0.2.1:8773/ui/#link=7d3f");
  expect(terminal.out()).toContain("\u001B[38;5;16;48;5;231m    █▀▀▀▀▀█");
});

test("deletes files that were placed by hand only with --force", async () => {
  const data = await tempDirectory();
  const index = join(data, "web/index.html");
  mkdirSync(join(data, "web"));
  writeFileSync(index, "mine");
  const cli = createCli("http://127.0.0.1:1");
  expectFailed(await cli.blanket("web", "remove", "--data", data), 2, "--force");
  expect(readFileSync(index, "utf8")).toBe("mine");

  const forced = await shell(`umask 077; blanket web install --force --data '${data}'`);
  expect(forced).toMatchObject({ code: 0, err: expect.stringContaining("no node has used") });
  expect(readFileSync(index, "utf8")).toContain("<title>Blanket</title>");
  expect(statSync(index).mode & 0o777).toBe(0o644);
});
