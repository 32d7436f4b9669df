/**
 * Goal: a browser reaches a task's server through `forward`, but no page can enter a task.
 * Method: Chromium, and a task on otter whose page is the foreign origin.
 * @module-tag smoke
 */
import { existsSync } from "node:fs";
import { join } from "node:path";

import type { Page } from "playwright-core";
import { expect, onTestFinished } from "vitest";

import { expectAccessible, test, type WebNode } from "../../support/browser.ts";
import { createCli, short } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";

const server = `http.createServer((_, page) => page.end("<!doctype html><h1>Notebook</h1>"))
  .listen(process.env.PORT_WEB, "127.0.0.1", () => fs.writeFileSync("ready", ""))`;

async function startServer(node: WebNode) {
  const environment = { DEFAULT_COMMAND: `'${process.execPath}' -e '${server}'` };
  const fields = { tags: ["node:otter"], tty: true, ports: ["web"], environment };
  const { id } = await node.submit({ type: "bash_task", ...fields });
  onTestFinished(async () => {
    await node.request("PUT", `/task/${id}/cancel`);
  });
  return node.reaches(id, "RUNNING");
}

/** Runs `touch NAME` in the task, and says whether the WebSocket had opened. */
function touchFrom(page: Page, url: string, name: string): Promise<boolean> {
  return page.evaluate(
    ([address = "", command]) =>
      new Promise<boolean>((resolve) => {
        const socket = new WebSocket(address);
        let hasOpened = false;
        socket.addEventListener("open", () => {
          hasOpened = true;
          socket.send(JSON.stringify({ kind: "open", command }));
        });
        socket.addEventListener("close", () => resolve(hasOpened));
      }),
    [url.replace("http", "ws"), `touch ${name}`],
  );
}

test("a page opens through forward, and cannot enter a task", async ({ nodes, node, open }) => {
  const { id } = await startServer(node);
  const has = (name: string) => existsSync(join(nodes[1].dataDirectory, "results", id, name));
  const forward = createCli(node.url).start(["forward", id]);
  onTestFinished(() => void forward.child.kill());
  const url = await eventually(
    "both listen",
    () => has("ready") && /http:\S+/.exec(forward.out())?.[0],
  );
  const foreign = await open(url, { expectedErrors: /WebSocket.* 403/ });
  expect(await foreign.locator("h1").innerText()).toBe("Notebook");

  const exec = `${node.url}/task/${id}/exec`;
  expect(await touchFrom(foreign, exec, "foreign")).toBe(false);
  expect(await touchFrom(await open("tasks"), exec, "own")).toBe(true);
  expect([has("foreign"), has("own")]).toEqual([false, true]);
});

test("a running task shows its ports and commands, and can be edited", async ({ node, open }) => {
  const { id, addresses } = await startServer(node);
  const page = await open(`tasks/${id}`);
  await page.getByRole("link", { name: "Details" }).click();
  for (const text of ["attach ID", "shell ID", "forward ID web"])
    await page.getByText(`blanket ${text.replace("ID", short(id))}`, { exact: true }).waitFor();
  await page.getByText(addresses["web"] ?? "no address", { exact: true }).waitFor();
  await expectAccessible(page);

  await page.getByRole("button", { name: "Edit", exact: true }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Name", { exact: true }).fill("notebook");
  expect(await dialog.locator("label").allTextContents()).toEqual([
    "Name",
    "Timeout",
    "Checkpoint paths",
    "Labels",
  ]);
  await dialog.getByLabel("Timeout").fill("1ms");
  await dialog.getByText("from its start has passed. To stop the task, cancel it.").waitFor();
  await dialog.getByRole("button", { name: "Save" }).click();
  await dialog.getByRole("alert").getByText("would stop it at once").waitFor();
  await dialog.getByLabel("Timeout").fill("5h");
  await dialog.getByText(/5h from its start ends at .*, in 4h/).waitFor();
  await dialog.getByRole("button", { name: "Save" }).click();
  await dialog.waitFor({ state: "detached" });
  expect(await node.task(id)).toMatchObject({
    state: "RUNNING",
    name: "notebook",
    timeout: 18_000,
  });
});
