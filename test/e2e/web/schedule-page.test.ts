/** Goal: a schedule's page admits what is wrong, and its buttons act once. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";

import { expect, onTestFinished } from "vitest";

import { expectAccessible, test } from "../../support/browser.ts";
import { startTestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { installWebOn } from "../../support/web-cluster.ts";

const bash = (command: string) => ({
  type: "bash_task",
  environment: { DEFAULT_COMMAND: command },
});

test("an edited @always schedule offers to restart its run", async ({ open, node }) => {
  const path = "/schedule/web-server-1a2b";
  const title = "Serve `the` board";
  const running = async () =>
    (await node.request("GET", "/task/?schedule=web-server-1a2b&states=RUNNING")).json();
  await node.request("PUT", path, { title, when: "@always", task: bash("sleep 600") });
  onTestFinished(async () => {
    await node.request("DELETE", path);
    for (const { id } of await running()) await node.request("PUT", `/task/${id}/cancel`);
  });
  const page = await open("schedules/web-server-1a2b");
  await page.getByRole("cell", { name: "Running" }).waitFor();
  await node.request("PATCH", path, { task: bash("sleep 601") });
  await page.getByText("1 run still uses the task as it was before").waitFor();
  await page.getByText("Old version").waitFor();
  await expectAccessible(page);

  await page.getByRole("button", { name: "Restart the run" }).click();
  const dialog = page.getByRole("dialog", { name: `Restart the run of ${title}?` });
  await dialog.getByRole("button", { name: "Restart" }).click();
  await page.getByText("Old version").waitFor({ state: "detached" });
  await expect
    .poll(running, { timeout: 20_000 })
    .toMatchObject([{ defaultEnv: { DEFAULT_COMMAND: "sleep 601" } }]);
  await page.getByRole("button", { name: "Delete" }).click();
  await page.getByRole("dialog", { name: `Delete ${title}?` }).waitFor();
});

test("each Duplicate makes another copy", async ({ open, node }) => {
  const names = ["web-twin", "web-twin-copy", "web-twin-copy-2"];
  await node.request("PUT", "/schedule/web-twin", {
    title: "Twin",
    when: "@yearly",
    task: bash("true"),
  });
  onTestFinished(async () => {
    for (const name of names) await node.request("DELETE", `/schedule/${name}`);
  });
  const page = await open("schedules");
  for (const title of ["Twin (copy)", "Twin (copy 2)"]) {
    await page.goto(`${node.url}/ui/schedules/web-twin/duplicate`);
    await page.getByRole("button", { name: "Create schedule" }).click();
    await page.getByRole("heading", { name: title, exact: true }).waitFor();
  }
  expect(page.url()).toMatch(/web-twin-copy-2$/);
});

test("a double click starts one run, whose alert does not arrive", async ({ open }) => {
  const receiver = createServer((_request, response) => response.writeHead(404).end());
  await once(receiver.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void receiver.close());
  const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`;
  const config = join(await tempDirectory(), "blanket.toml");
  writeFileSync(config, `[channels.ops]\nkind = "webhook"\nurl = "${url}"\ndefault = true\n`);
  const node = await startTestNode({ args: ["--config", config] });
  onTestFinished(node.dispose);
  installWebOn(node);
  const schedule = { when: "@yearly", overlap: "allow", task: bash("exit 1") };
  await node.request("PUT", "/schedule/nightly", schedule);

  const page = await open(`${node.url}/ui/schedules/nightly`);
  // With this delay, the node can answer the first click before the second one.
  await page.getByRole("button", { name: "Run now" }).dblclick({ delay: 100 });
  await page.getByText(/Its alerts do not reach ops.*404/).waitFor();
  expect(await (await node.request("GET", "/task/?schedule=nightly")).json()).toHaveLength(1);
});
