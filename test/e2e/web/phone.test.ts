/**
 * Goal: every page fits a small phone, however long the names, commands and tags are.
 * Method: a node of its own, so that the node's name and tags can be long too.
 *
 * @module-tag smoke
 */
import type { Page, Request } from "playwright-core";
import { expect, onTestFinished } from "vitest";

import { test } from "../../support/browser.ts";
import { eventually } from "../../support/eventually.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";
import { bashTask } from "../../support/tasks.ts";
import { installWebOn } from "../../support/web-cluster.ts";

/** A word that a browser cannot break by itself. */
const long = (start: string) => start.padEnd(48, "withoutanybreak");
const names = {
  node: long("node"),
  tag: long("tag"),
  type: long("type"),
  flow: long("flow"),
  step: long("step"),
  pool: long("pool"),
  data: long("data"),
  file: long("file"),
  schedule: long("schedule"),
  running: long("running"),
};
const title = "Back up the photos of the whole family to the disk in the attic";

async function put(node: TestNode, path: string, body: object): Promise<void> {
  const response = await node.request("PUT", path, body);
  if (!response.ok) throw new Error(await response.text());
}

async function addTasks(node: TestNode) {
  const { tag, type, flow, step, pool, file, running } = names;
  const variable = long("VARIABLE").toUpperCase();
  await put(node, `/task_type/${type}`, {
    description: long("description"),
    command: `echo ${long("output")}; sleep 600`,
    tags: [tag],
    concurrency: { pool, limit: 1 },
    environment: { default: [{ name: variable, value: long("value") }] },
  });
  const steps = { [step]: { command: "false" }, last: { command: "true", needs: [step] } };
  await put(node, `/task_type/${flow}`, { steps });
  const writes = `echo ${long("text")} | tee ${file}; echo ${long("loss")}=1 > $BLANKET_OUTPUT`;
  const labels = { [long("key")]: long("label") };
  const tasks = {
    running: await node.submit({ type, name: running, labels }),
    waiting: await node.submit({ type, name: long("waiting"), tags: [long("nowhere")] }),
    done: await node.submit(bashTask(writes)),
    failed: await node.submit({ ...bashTask(long("missing")), retries: 1 }),
    flow: await node.submit({ type: flow }),
    sweep: await node.submit({
      ...bashTask(`${writes}; [ $BLANKET_INDEX = 1 ]`),
      array: { items: [long("first"), long("second")] },
    }),
  };
  await node.reaches(tasks.running.id, "RUNNING");
  await node.reaches(tasks.done.id, "SUCCESS");
  for (const { id } of [tasks.failed, tasks.flow, tasks.sweep]) await node.reaches(id, "ERROR");
  return tasks;
}

/** Returns the path of each page, and of each of its tabs. */
async function addContent(node: TestNode): Promise<readonly string[]> {
  const { type, flow, pool, data, file, schedule } = names;
  const tasks = await addTasks(node);
  await put(node, "/schedule/a-healthy-one", { title, when: "@hourly", task: { type } });
  await put(node, `/schedule/${schedule}`, { when: "@daily", task: bashTask(long("missing")) });
  const [run] = await (await node.request("POST", `/schedule/${schedule}/run`)).json();
  await node.reaches(run.id, "ERROR");
  await eventually("the data set is stored", async () => {
    const response = await node.request("POST", `/data/${data}/import`, { task: tasks.done.id });
    return (await response.json()).state === "done";
  });
  const tabs = (path: string, ...each: string[]) => [path, ...each.map((tab) => `${path}/${tab}`)];
  return [
    "",
    "tasks",
    `tasks?label=${long("key")}`,
    "tasks?members=true",
    "tasks?view=failures",
    ...tabs(`tasks/${tasks.running.id}`, "details", "charts"),
    `tasks/${tasks.waiting.id}`,
    `tasks/${tasks.done.id}/files?file=${file}`,
    ...tabs(`tasks/${tasks.failed.id}`, "details"),
    ...tabs(`tasks/${tasks.flow.id}`, "gantt"),
    `tasks/${tasks.sweep.id}`,
    `submit?from=${tasks.running.id}`,
    "schedules",
    "schedules?new",
    ...tabs(`schedules/${schedule}`, "edit", "duplicate"),
    ...tabs("nodes", names.node),
    ...tabs("pools", pool),
    ...tabs("data", data),
    ...tabs("types", type, `${type}/edit`, flow),
    "types?new",
    "manual",
  ];
}

/** Returns a function that shows a page and waits for its parts. A link is faster than a reload. */
function visitor(page: Page): (path: string) => Promise<void> {
  const pending = new Set<Request>();
  page.on("request", (request) => {
    if (!/\/(events|log)\b/.test(new URL(request.url()).pathname)) pending.add(request);
  });
  page.on("requestfinished", (request) => pending.delete(request));
  page.on("requestfailed", (request) => pending.delete(request));
  const follow = (path: string) =>
    page.evaluate((href) => {
      const anchor = Object.assign(document.createElement("a"), { href });
      document.body.append(anchor);
      anchor.click();
      anchor.remove();
    }, `/ui/${path}`);
  const isLoaded = async () => {
    const isShown = await page.evaluate(() => {
      const heading = document.querySelector("main h1")?.textContent ?? "Error";
      const isReal = heading !== "Not found" && heading !== "Error";
      return isReal && document.querySelector(".loading") === null;
    });
    return isShown && pending.size === 0;
  };
  return async (path) => {
    // The previous page would stay until the script of the next one has loaded.
    await follow("unknown");
    await follow(path);
    await eventually(`/ui/${path} has loaded`, isLoaded);
  };
}

/** The window never scrolls, but `main` can, and a card hides what does not fit. */
function tooWide(page: Page): Promise<readonly string[]> {
  return page.evaluate(() =>
    [...document.querySelectorAll("html, main, .sidebar, nav[aria-label=Sections], .card")]
      .filter(({ scrollWidth, clientWidth }) => scrollWidth > clientWidth)
      .map((box) => `${box.tagName} ${box.className}: ${box.textContent.slice(0, 40)}`),
  );
}

function isCut(element: Element): boolean {
  return element.scrollWidth > element.clientWidth || element.scrollHeight > element.clientHeight;
}

test("every page fits a phone of 320 pixels", { timeout: 180_000 }, async ({ open }) => {
  const node = await startTestNode({
    args: ["--name", names.node, "--tags", names.tag, "--slots", "4"],
  });
  onTestFinished(node.dispose);
  installWebOn(node);
  const paths = await addContent(node);
  // A phone needs a token, and so has one more button in the header.
  const page = await open(`${node.url}/ui/unknown`, {
    viewport: { width: 320, height: 640 },
    extraHTTPHeaders: { "x-forwarded-for": "192.0.2.7" },
  });
  // One owner has no table.
  const hours = { running: 1, waiting: 1, cpuHours: 12_345.67, gpuHours: 1_234.56 };
  const owners = [long("ada"), "ben"].map((name) => ({ name, ...hours }));
  await page.route("**/owner/", (route) => route.fulfill({ json: owners }));
  const { token } = await (await node.request("POST", "/token/", { scope: "admin" })).json();
  await page.getByLabel("Access token").fill(token);
  expect(await tooWide(page)).toEqual([]);
  await page.getByRole("button", { name: "Sign in" }).click();

  await page.getByText("There is no such page").waitFor();
  const visit = visitor(page);
  for (const path of paths) {
    await visit(path);
    expect.soft(await tooWide(page), path).toEqual([]);
  }

  await visit("");
  await page.getByRole("cell", { name: "12345.67" }).first().waitFor();
  await visit("nodes");
  await page.locator(".nodes-workers").getByRole("link", { name: names.running }).waitFor();

  await visit("schedules");
  const titles = page.getByRole("table").getByRole("link", { name: /^(schedule|Back up)/ });
  expect(await titles.allInnerTexts()).toEqual([names.schedule, title]);
  expect(await titles.last().evaluate(isCut)).toBe(false);
  const timeline = await page.getByRole("heading", { name: "Next 24 hours" }).boundingBox();
  expect((await titles.last().boundingBox())?.y).toBeLessThan(timeline?.y ?? 0);

  await visit("tasks");
  await page.getByRole("button", { name: "Filters" }).click();
  await page.getByLabel("Type", { exact: true }).selectOption(names.type);
  expect(await page.locator(".task-summary", { hasText: names.running }).evaluate(isCut)).toBe(
    false,
  );
  expect(await tooWide(page)).toEqual([]);
  await page.close();
});
