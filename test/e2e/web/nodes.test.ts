import { expect, onTestFinished } from "vitest";

import { expectAccessible, test } from "../../support/browser.ts";
import { joinTestCluster, startTestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import { installWebOn } from "../../support/web-cluster.ts";

test("a node gets a worker and is drained", { tags: ["smoke"] }, async ({ open, node }) => {
  const page = await open("nodes");
  onTestFinished(async () => {
    await node.request("PUT", "/node/otter/uncordon");
  });
  const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const dialog = page.getByRole("dialog");
  await page.getByRole("region", { name: "otter" }).getByText("busy").waitFor();
  await page.getByRole("cell", { name: "otter-1" }).waitFor();
  await expectAccessible(page);

  await click("Add a node");
  expect(await dialog.getByLabel("Copy the join token").count()).toBe(0);
  await click("Show the join token");
  await dialog.getByLabel("Copy the join token").waitFor();
  await click("Close");

  await page.getByRole("link", { name: "otter", exact: true }).click();
  await page.getByRole("heading", { name: "Recent tasks" }).waitFor();
  await click("Launch workers");
  await dialog.getByRole("textbox", { name: "Tags" }).fill("web-drain");
  await click("Launch");
  const worker = page.locator(".nodes-workers tr", { hasText: "web-drain" });
  await worker.getByRole("button", { name: "Pause" }).click();
  await worker.getByRole("button", { name: "Resume" }).click();
  await node.request("PUT", "/task_type/web-drain", { command: "sleep 600", tags: ["web-drain"] });
  const { id } = await node.submit({ type: "web-drain", name: "last one" });
  onTestFinished(async () => {
    await node.request("PUT", `/task/${id}/cancel`);
    await node.request("DELETE", "/task_type/web-drain");
  });
  await worker.getByRole("link", { name: "last one" }).waitFor();
  await worker.getByRole("cell", { name: /^[\d.]+ [KM]B$/ }).waitFor();
  await worker.getByRole("button", { name: "Pause" }).click();
  await worker.getByText("Pauses after this task").waitFor();
  await worker.getByRole("button", { name: "Resume" }).click();
  await worker.getByText("Pauses after this task").waitFor({ state: "detached" });
  await page.getByText("CPUs reserved").waitFor();
  await page.getByText(/^memory.*enforced/).waitFor();

  await click("Cordon");
  await page.getByText("Cordoned: 1 task still running").waitFor();
  await click("Drain");
  await dialog.getByRole("button", { name: "Drain" }).click();
  await page.getByText("Draining: 1 task still running").waitFor();
  await expectAccessible(page);
  await node.request("PUT", `/task/${id}/cancel`);
  await page.getByText("Cordoned and idle: it can be stopped").waitFor();
  await click("Uncordon");
  await page.getByRole("button", { name: "Cordon", exact: true }).waitFor();

  await worker.getByRole("button", { name: "Stop" }).click();
  await dialog.getByRole("button", { name: "Stop" }).click();
  await worker.waitFor({ state: "detached" });
});

test("a dead node's task is recovered", { tags: ["smoke"] }, async ({ open }) => {
  const nodes = await startTestCluster([{ name: "stays" }, { name: "lost" }, { name: "too" }]);
  onTestFinished(() => Promise.all(nodes.map((node) => node.dispose())));
  const [stays, lost, too] = nodes;
  installWebOn(stays);
  const environment = { DEFAULT_COMMAND: "exec sleep 600" };
  const { id } = await lost.submit({ type: "bash_task", environment, tags: ["node:lost"] });
  await stays.reaches(id, "RUNNING");
  await Promise.all([lost.kill("SIGKILL"), too.kill("SIGKILL")]);
  const isDead = async (name: string) =>
    (await (await stays.request("GET", `/node/${name}`)).json()).state === "dead";
  await eventually("both are dead", async () => (await isDead("lost")) && isDead("too"), 60_000);

  const page = await open(`${stays.url}/ui/nodes`);
  await page.getByRole("link", { name: "lost", exact: true }).click();
  const remove = page.getByRole("button", { name: "Remove for good" });
  expect(await remove.getAttribute("data-tone")).toBe("danger");
  await remove.click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText(`1 task with an unknown outcome: ${id.slice(0, 8)}`).waitFor();
  await dialog.getByRole("heading", { name: "Remove lost and too from the cluster" }).waitFor();
  expect(await dialog.locator("code").innerText()).toContain("blanket token rotate");
  expect(await dialog.innerText()).not.toContain("`");
  await expectAccessible(page);
  await dialog.getByRole("button", { name: "Remove 2 nodes" }).click();
  await page.getByText("Removed lost and too.").waitFor();
  expect((await stays.task(id)).state).toBe("LOST");

  // The absence of a machine that sleeps calls for no recovery.
  const desk = await joinTestCluster(stays, { name: "desk", args: ["--sleeps"] });
  onTestFinished(() => desk.dispose());
  await page.goto(`${stays.url}/ui/nodes/desk`);
  await page.getByText("Sleeps", { exact: true }).waitFor();
  await desk.kill("SIGKILL");
  await page.getByText("Asleep", { exact: true }).waitFor();
  expect(await page.getByRole("button", { name: "Remove for good" }).count()).toBe(0);

  // A real wake would send packets to this machine's network, so the page gets other answers.
  const wakeOnLan = { interfaces: [{ mac: "", cidr: "" }], state: "ready", pausedUntil: null };
  await page.route("**/node/*/wake", (route) => {
    wakeOnLan.state = "waking";
    return route.fulfill({ status: 202, json: {} });
  });
  await page.route("**/node/", async (route) => {
    const real = await (await route.fetch()).json();
    const json = real.map((node) => (node.sleeps ? Object.assign(node, { wakeOnLan }) : node));
    return route.fulfill({ json });
  });
  await page.getByRole("button", { name: "Wake" }).click();
  await page.getByText("Waking", { exact: true }).waitFor();
  await page.unrouteAll({ behavior: "ignoreErrors" });
});
