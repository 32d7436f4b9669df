/**
 * Nothing of a caller stays in a browser that has signed out, or whose token was refused.
 *
 * @module-tag smoke
 */
import type { Page } from "playwright-core";
import { expect } from "vitest";

import { expectAccessible, test, type WebNode } from "../../support/browser.ts";

const remote = { extraHTTPHeaders: { "x-forwarded-for": "192.0.2.7" } };
const form = "submit";

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const signedOut = (page: Page) => page.getByLabel("Access token").waitFor();
const commandField = (page: Page) => page.getByLabel("Command", { exact: true });
const stored = (page: Page) => page.evaluate("JSON.stringify([sessionStorage, localStorage])");
const secretIn = async (page: Page) => /blanket_access_\w+/.exec(await stored(page))?.[0];

async function signIn(page: Page, token: string, isRemembered = false): Promise<void> {
  await page.getByLabel("Access token").fill(token);
  await page.getByLabel("Remember on this device").setChecked(isRemembered);
  await button(page, "Sign in").click();
  await button(page, "Sign out").waitFor();
}

async function createToken(node: WebNode, scope = "submit") {
  return (await node.request("POST", "/token/", { scope, user: "ada" })).json();
}

async function linkTo(node: WebNode): Promise<string> {
  const { code } = await (await node.request("POST", "/token/link")).json();
  return `${node.url}/ui/#link=${code}`;
}

async function statusOf(node: WebNode, token: string | undefined): Promise<number> {
  const headers = { authorization: `Bearer ${token}` };
  return (await fetch(`${node.url}/whoami`, { headers })).status;
}

async function openTab(beside: Page, node: WebNode): Promise<Page> {
  const tab = await beside.context().newPage();
  await tab.goto(`${node.url}/ui/${form}`);
  return tab;
}

test("a sign-out ends every tab, and revokes only a link's token", async ({ open, nodes }) => {
  const [node, otter] = nodes;
  const pasted = await createToken(node);
  const away = await open(form, remote);
  await signIn(away, pasted.token);
  await commandField(away).fill("hunter2");
  await away.goto("about:blank");
  const first = await openTab(away, node);
  await signIn(first, pasted.token);
  const linked = await away.context().newPage();
  await linked.goto(await linkTo(node));
  await button(linked, "Sign out").waitFor();
  const secret = await secretIn(linked);
  const second = await openTab(away, node);
  await commandField(second).fill("hunter2");
  expect(await statusOf(otter, secret)).toBe(200);

  await button(first, "Sign out").click();
  await away.goBack();
  for (const tab of [first, linked, second, away]) {
    await signedOut(tab);
    expect(await stored(tab)).not.toMatch(/hunter2|blanket_access/);
  }
  expect([await statusOf(otter, secret), await statusOf(otter, pasted.token)]).toEqual([401, 200]);

  await signIn(first, pasted.token, true);
  await button(second, "Sign out").click();
  await signedOut(first);
  expect(await statusOf(node, pasted.token)).toBe(200);
  await node.request("DELETE", `/token/${pasted.id}`);
});

test("says so if the token could not be revoked, and tries again", async ({ open, node }) => {
  const page = await open(await linkTo(node), { ...remote, expectedErrors: /net::ERR_/ });
  await button(page, "Sign out").waitFor();
  const replaced = await secretIn(page);
  await page.goto(await linkTo(node));
  await button(page, "Sign in with the link").click();
  await button(page, "Sign out").waitFor();
  expect(await statusOf(node, replaced)).toBe(401);

  const secret = await secretIn(page);
  await page.context().setOffline(true);
  await button(page, "Sign out").click();
  await page.getByRole("heading", { name: "The token was not revoked" }).waitFor();
  await expectAccessible(page);
  expect([await secretIn(page), await statusOf(node, secret)]).toEqual([undefined, 200]);
  await page.context().setOffline(false);
  await button(page, "Try again").click();
  await signedOut(page);
  expect(await statusOf(node, secret)).toBe(401);
});

test("a refused token takes its drafts, but not another tab's token", async ({ open, node }) => {
  const [early, late] = [await createToken(node), await createToken(node)];
  const page = await open(form, remote);
  await signIn(page, early.token);
  await commandField(page).fill("hunter2");
  const other = await openTab(page, node);
  await signIn(other, late.token, true);
  await page.reload();
  expect(await commandField(page).inputValue()).toBe("hunter2");

  await node.request("DELETE", `/token/${early.id}`);
  await page.getByText("expired or was revoked").waitFor();
  expect(await stored(page)).not.toContain("hunter2");
  await page.getByLabel("Access token").fill("mistyped");
  await button(page, "Sign in").click();
  await page.getByRole("alert").getByText("invalid").waitFor();
  expect(await page.getByRole("alert").innerText()).not.toMatch(/`|blanket context/);
  await other.reload();
  await button(other, "Sign out").waitFor();
  await signIn(page, late.token);
  expect(await commandField(page).inputValue()).toBe("");
  await node.request("DELETE", `/token/${late.id}`);
});
