/**
 * What all pages share: the address, signing in, and losing the node.
 *
 * @module-tag smoke
 */
import { once } from "node:events";
import { createServer, request, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";

import type { Page } from "playwright-core";
import { expect, onTestFinished } from "vitest";

import { expectAccessible, test, type WebNode } from "../../support/browser.ts";
import { joinTestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import { installWebOn } from "../../support/web-cluster.ts";

test("works behind a path prefix, from a deep link on another site", async ({ open, node }) => {
  const strays: string[] = [];
  const port = await listen((incoming, outgoing) => {
    const { method, url = "", headers } = incoming;
    if (!url.startsWith("/ops/blanket/")) {
      strays.push(url);
      return void outgoing.writeHead(404).end();
    }
    const target = node.url + url.slice("/ops/blanket".length);
    const forwarded = request(target, { method, headers }, (answer) => {
      outgoing.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders();
      answer.pipe(outgoing);
    });
    outgoing.once("close", () => forwarded.destroy());
    incoming.pipe(forwarded.on("error", () => outgoing.destroy()));
  });
  const root = `http://127.0.0.1:${port}/ops/blanket`;
  const { id } = await node.submit({ type: "echo_task", name: "behind-a-proxy" });
  const chat = await listen((_incoming, outgoing) => {
    outgoing.setHeader("content-type", "text/html");
    outgoing.end(`<a href="${root}/ui/tasks/${id}">look</a>`);
  });

  const page = await open(`http://localhost:${chat}/`);
  await page.getByRole("link", { name: "look" }).click();
  await page.getByRole("heading", { name: "behind-a-proxy" }).waitFor();
  await section(page, "Tasks").click();
  await page.getByRole("heading", { name: "Tasks", exact: true }).waitFor();
  expect(page.url()).toBe(`${root}/ui/tasks`);

  await page.goto(`${root}/ui/manual/readme`);
  await page
    .getByRole("article")
    .getByRole("img")
    .first()
    .evaluate((image) => image.decode());
  await page.getByRole("main").getByRole("link", { name: "Tutorial" }).first().click();
  await page.waitForURL(`${root}/ui/manual/tutorial`);

  await page.getByRole("banner").getByRole("link", { name: "REST API" }).click();
  await page.getByRole("heading", { name: "REST API" }).waitFor();
  expect(strays.filter((url) => url !== "/favicon.ico")).toEqual([]);
});

test("asks another machine for a token, and hides what it may not do", async ({ open, node }) => {
  const page = await open("no/such.page", { extraHTTPHeaders: { "x-forwarded-for": "192.0.2.7" } });
  const newTask = page.getByRole("link", { name: "New task" });
  await signIn(page, "guessed");
  expect(await page.getByRole("alert").innerText()).toContain("invalid");
  await expectAccessible(page);

  await signIn(page, await createToken(node, { name: "viewer", scope: "read" }));
  await page.getByText("There is no such page").waitFor();
  expect([await newTask.count(), await section(page, "Nodes").count()]).toEqual([0, 1]);
  await page.getByRole("button", { name: "Sign out" }).click();

  const restricted = { name: "greeter", scope: "submit", types: ["echo_task"] };
  await signIn(page, await createToken(node, restricted));
  await newTask.waitFor();
  expect(await section(page, "Nodes").count()).toBe(0);
  await newTask.click();
  await page.getByRole("button", { name: "Submit" }).waitFor();
  expect(await page.getByText(/Add a variable|Drop files|Working directory/).count()).toBe(0);
  await section(page, "Manual").click();
  await page.getByRole("heading", { name: "Blanket manual" }).waitFor();
  await page.goto(`${node.url}/ui/schedules?new`);
  await page.getByText("not available with this token").waitFor();

  await page.goto("about:blank");
  await node.request("DELETE", "/token/greeter");
  await page.goto(`${node.url}/ui/`);
  expect(await page.getByRole("alert").innerText()).toContain("revoked");
});

test("signs in once with a link, and asks before it replaces a token", async ({ open, node }) => {
  const { code } = await (await node.request("POST", "/token/link")).json();
  const url = `${node.url}/ui/#link=${code}`;
  // A link preview.
  await (await fetch(url)).text();
  const page = await open(url, { extraHTTPHeaders: { "x-forwarded-for": "192.0.2.7" } });
  await page.getByRole("button", { name: "Sign out" }).waitFor();
  expect(page.url()).toBe(`${node.url}/ui/`);

  await page.goto(url);
  await page.getByRole("button", { name: "Sign in with the link" }).click();
  expect(await page.getByRole("alert").innerText()).toContain("has been used");
  await page.getByRole("button", { name: "Continue without the link" }).click();
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.getByText("blanket web link").waitFor();
});

test("reports a killed node, and catches up when it is back", async ({ open, node, nodes }) => {
  let badger = await joinTestCluster(node, { name: "badger", args: ["--slots", "0"] });
  onTestFinished(async () => {
    await badger.kill("SIGTERM");
    await eventually("badger is removed", async () => {
      await node.request("DELETE", "/node/badger");
      const lists = nodes.map(async (each) => (await each.request("GET", "/node/")).text());
      return !(await Promise.all(lists)).join().includes("badger");
    });
    await badger.dispose();
  });
  installWebOn(badger);
  const { id } = await node.submit({ type: "echo_task", name: "before", tags: ["nowhere"] });
  const expectedErrors = /net::ERR_|status of 503/;
  const page = await open(`${badger.url}/ui/tasks/${id}`, { expectedErrors });
  await page.getByRole("heading", { name: "before" }).waitFor();

  await badger.kill("SIGKILL");
  const banner = page.getByText("Lost the connection to badger");
  await banner.waitFor();
  await eventually("the task is renamed", async () => {
    return (await nodes[1].request("PATCH", `/task/${id}`, { name: "meanwhile" })).ok;
  });
  expect(await page.getByRole("heading", { name: "before" }).count()).toBe(1);

  badger = await badger.restart(["--slots", "0"]);
  await page.getByRole("heading", { name: "meanwhile" }).waitFor();
  await banner.waitFor({ state: "detached" });
  await node.request("DELETE", `/task/${id}`);
});

test("a page whose script is missing says so, and the others still work", async ({ open }) => {
  const page = await open("no/such.page", { expectedErrors: /net::ERR_/ });
  await page.route("**/assets/nodes-page-*.js", (route) => route.abort());
  await section(page, "Nodes").click();
  await page.getByText("This page could not be shown").waitFor();
  await section(page, "Types").click();
  await page.getByRole("heading", { name: /types/i }).first().waitFor();
  expect(await page.getByText("This page could not be shown").count()).toBe(0);
});

function section(page: Page, name: string) {
  return page.getByRole("navigation", { name: "Sections" }).getByRole("link", { name });
}

async function signIn(page: Page, token: string): Promise<void> {
  await page.getByLabel("Access token").fill(token);
  await page.getByRole("button", { name: "Sign in" }).click();
}

async function createToken(node: WebNode, body: object): Promise<string> {
  return ((await (await node.request("POST", "/token/", body)).json()) as { token: string }).token;
}

/** Returns the port of a server that runs until the test ends. */
async function listen(listener: RequestListener): Promise<number> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  return (server.address() as AddressInfo).port;
}
