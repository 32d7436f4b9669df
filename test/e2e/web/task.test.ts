import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Page } from "playwright-core";
import { expect, onTestFinished } from "vitest";

import { expectAccessible, test } from "../../support/browser.ts";

const smoke = { tags: ["smoke"] };
const bash = (command: string, variables = {}) => ({
  type: "bash_task",
  environment: { DEFAULT_COMMAND: command, ...variables },
});
const click = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).click();
const line = (page: Page, text: string | RegExp) => page.locator(".log-line", { hasText: text });

async function downloaded(page: Page, button: string): Promise<Buffer> {
  const [download] = await Promise.all([page.waitForEvent("download"), click(page, button)]);
  return readFileSync(await download.path());
}

test("task text and files never run, and load with a token", smoke, async ({ node, open }) => {
  const html = "<img src=x onerror=window.ran=1>";
  const script = "<script>top.ran=1</script>";
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9">${script}</svg>`;
  const command = String.raw`printf '\e[31m%s\e[0m\n1%%\r100%%\n' "$HTML$SCRIPT"; mkdir 'a #%'
    echo "$SCRIPT" > "a #%/$HTML.html"; echo "$SVG" > 'a #%/plot.svg'`;
  const variables = { HTML: html, SCRIPT: script, SVG: svg };
  const { id } = await node.submit({ ...bash(command, variables), name: html });
  const created = await node.request("POST", "/token/", { scope: "read", name: "task-page" });
  const { token } = (await created.json()) as { token: string };
  await node.reaches(id, "SUCCESS");

  // The header makes the node treat the browser as remote.
  const page = await open(`tasks/${id}`, { extraHTTPHeaders: { "x-forwarded-for": "192.0.2.1" } });
  await page.getByLabel("Access token").fill(token);
  await click(page, "Sign in");
  await line(page, "100%").waitFor();
  expect(await page.locator(".log-line").allInnerTexts()).toEqual([html + script, "100%"]);
  expect(await page.locator(".log-fg").innerText()).toBe(html + script);
  expect(await page.locator("h1").innerText()).toBe(html);
  expect(await page.getByRole("button", { name: "Remove" }).count()).toBe(0);
  expect(String(await downloaded(page, "Download the log"))).toContain("1%\r100%\n");
  await expectAccessible(page);

  await page.getByRole("link", { name: "Details" }).click();
  await page.getByText(svg, { exact: true }).waitFor();
  await page.getByRole("link", { name: "Files" }).click();
  await page.getByRole("link", { name: "a #%" }).click();
  await page.getByRole("link", { name: `${html}.html` }).click();
  await page.locator("pre", { hasText: script }).waitFor();
  expect(String(await downloaded(page, `Download ${html}.html`))).toBe(`${script}\n`);
  await page.getByRole("link", { name: "plot.svg" }).click();
  expect(await page.getByAltText("plot.svg").getAttribute("src")).toMatch(/^data:image\/svg/);
  expect((await downloaded(page, "Download all")).readUInt16BE()).toBe(0x1f8b);
  await expectAccessible(page);
  expect(await page.evaluate("window.ran")).toBeUndefined();
  await node.request("DELETE", "/token/task-page");
});

test("a long log opens at its end, resumes, and is searched", smoke, async ({ node, open }) => {
  const command = "seq -f 'line %.0f.' 40000; until [ -e go ]; do sleep 0.05; done; echo last";
  const { id } = await node.submit(bash(command));
  const page = await open(`tasks/${id}`);
  await line(page, "line 40000.").waitFor();
  await page.getByRole("region", { name: "Log output" }).hover();
  await page.mouse.wheel(0, -100);
  await page.getByRole("button", { name: "Follow", pressed: false }).waitFor();
  await click(page, "Follow");

  const setHidden = (value: boolean) =>
    page.evaluate(`Object.defineProperty(document, "hidden", { value: ${value}, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"))`);
  const closed = page.waitForEvent("requestfailed", (each) => each.url().includes("/log/bytes"));
  await Promise.all([closed, setHidden(true)]);
  writeFileSync(join((await node.task(id)).resultDir, "go"), "");
  await node.reaches(id, "SUCCESS");
  await setHidden(false);
  await line(page, "last").waitFor();
  const texts = await page.locator(".log-line").allInnerTexts();
  expect(texts.slice(-3)).toEqual(["line 39999.", "line 40000.", "last"]);

  await page.getByLabel("Search the log").fill("LINE 7.");
  const isAt = async (text: string, status: string) => {
    await page.getByText(status, { exact: true }).waitFor();
    await page.locator(".log-line[aria-current]", { hasText: text }).waitFor();
  };
  await isAt("line 7.", "1 of 1");
  await line(page, "line 6.").waitFor();
  await page.getByLabel("Search the log").fill("0.");
  await isAt("line 40000.", "4,000 of 4,000");
  await click(page, "Next match");
  await isAt("line 10.", "1 of 4,000");
  await click(page, "Previous match");
  await click(page, "Previous match");
  await isAt("line 39990.", "3,999 of 4,000");
  await page.getByLabel("Search the log").fill("toad");
  await page.getByText("No matches").waitFor();
});

test(
  "a waiting task is explained, edited, cancelled and retried",
  smoke,
  async ({ node, open }) => {
    const { id } = await node.submit({ ...bash("true", { DAY: "monday" }), tags: ["no-such-tag"] });
    const page = await open(`tasks/${id.slice(0, 8)}`);
    await page.getByText("lacks no-such-tag").nth(2).waitFor();
    await click(page, "Edit");
    await page.getByLabel("Value of DAY").fill("friday");
    await node.request("PATCH", `/task/${id}`, { priority: 7 });
    await click(page, "Save");
    await page.getByRole("alert").filter({ hasText: "Priority: 7" }).waitFor();
    await click(page, "Save");
    await page.locator(".task-values", { hasText: "friday" }).waitFor();
    expect(await node.task(id)).toMatchObject({ priority: 7, defaultEnv: { DAY: "friday" } });
    await expectAccessible(page);

    for (const name of ["Pause", "Resume", "Cancel", "Cancel the task", "Retry"])
      await click(page, name);
    await page.getByText("Retry of").waitFor();
    const { retriedBy } = await node.task(id);
    await click(page, "Remove");
    await click(page, "Remove the task");
    await page.waitForURL(/\/ui\/tasks$/);
    expect((await node.request("GET", `/task/${retriedBy}`)).status).toBe(404);
  },
);

test(
  "an edit sets any option, and keeps those that were not touched",
  smoke,
  async ({ node, open }) => {
    const { id } = await node.submit({
      ...bash("true", { API_TOKEN: "hunter2" }),
      notBefore: "2099-01-02T03:04:05.678Z",
      timeout: 3_630,
      labels: { a: "b" },
      resources: { cpus: 0.5 },
    });
    onTestFinished(async () => {
      await node.request("DELETE", `/task/${id}`);
    });
    const before = await node.task(id);
    const page = await open(`tasks/${id}`, { viewport: { width: 390, height: 800 } });
    await click(page, "Edit");
    const dialog = page.getByRole("dialog");
    for (const part of [
      dialog.getByRole("heading"),
      dialog.getByRole("button", { name: "Save" }),
    ]) {
      const { y = -1, height = 0 } = (await part.first().boundingBox()) ?? {};
      expect([y > 0, y + height < 800]).toEqual([true, true]);
    }
    await dialog.getByLabel("Memory", { exact: true }).fill("1GB");
    await dialog.locator("summary", { hasText: "Advanced" }).click();
    await dialog.getByLabel("Outputs").fill("*.png");
    await dialog.getByLabel("Working directory").fill("relative");
    await click(page, "Save");
    await dialog.getByRole("alert").getByText("absolute path").waitFor();
    await expectAccessible(page);
    expect(await dialog.evaluate((box) => box.scrollWidth - box.clientWidth)).toBe(0);
    await page.locator("[aria-invalid=true]:focus").fill("/tmp");
    const sent = page.waitForRequest((request) => request.method() === "PATCH");
    await click(page, "Save");
    const changes = { cwd: "/tmp", outputs: ["*.png"] };
    expect((await sent).postDataJSON()).toEqual({ ...changes, resources: { memory: "1GB" } });
    await dialog.waitFor({ state: "detached" });
    const { notBefore, timeout, labels } = before;
    const resources = { cpus: 0.5, memory: 1e9 };
    expect(await node.task(id)).toMatchObject({
      ...changes,
      notBefore,
      timeout,
      labels,
      resources,
    });
  },
);

test("the log and the details say that a log was deleted", smoke, async ({ node, open }) => {
  const { id } = await node.submit(bash("echo frogs"));
  await node.reaches(id, "SUCCESS");
  const { resultDir } = await node.task(id);
  rmSync(join(resultDir, "blanket.stdout.log"));
  const page = await open(`tasks/${id}`);
  expect(await page.locator(".log-bar", { hasText: "was deleted" }).innerText()).toMatch(/stdout/);
  await page.getByRole("link", { name: "Details" }).click();
  await page.locator(".facts", { hasText: "was deleted" }).waitFor();
});
