/**
 * Fixtures for the tests in test/e2e/web/, which run with `--project web`. Their files run one
 * after another on one cluster, so a test must find its own tasks (by name or label), end those
 * that would run forever, and undo changes to nodes.
 */
import { AxeBuilder } from "@axe-core/playwright";
import {
  chromium,
  type Browser,
  type BrowserContextOptions,
  type ConsoleMessage,
  type Page,
} from "playwright-core";
import { expect, inject, test as base } from "vitest";

import { needs } from "./needs.ts";
import { nodeApi, type NodeApi } from "./node.ts";
import { chromiumPath, chromiumProgram, type NodePlace } from "./web-cluster.ts";

export type WebNode = NodePlace & NodeApi;

export interface OpenOptions extends BrowserContextOptions {
  /** Console errors that the test causes on purpose. */
  readonly expectedErrors?: RegExp;
}

interface Fixtures {
  /** rabbit, otter and heron, with four slots each. */
  nodes: readonly [WebNode, WebNode, WebNode];
  /** The first node, which `open` uses. */
  node: WebNode;
  /**
   * Opens a path below `/ui/`, or a full URL, in a new browser profile. An uncaught error, a
   * console error or a violation of the content security policy fails the test.
   */
  open: (path: string, options?: OpenOptions) => Promise<Page>;
}

export const test = base.extend<Fixtures & { browser: Browser | undefined }>({
  browser: [
    // oxlint-disable-next-line no-empty-pattern -- vitest reads a fixture's needs from the pattern
    async ({}, use) => {
      const browser =
        chromiumPath === undefined
          ? undefined
          : await chromium.launch({ executablePath: chromiumPath });
      await use(browser);
      await browser?.close();
    },
    { scope: "file" },
  ],
  // oxlint-disable-next-line no-empty-pattern -- as above
  nodes: async ({}, use) => {
    needs(chromiumProgram);
    const nodes = inject("webCluster").map((place) => Object.assign(nodeApi(place.url), place));
    await use(nodes as unknown as Fixtures["nodes"]);
  },
  node: ({ nodes }, use) => use(nodes[0]),
  open: async ({ browser, node }, use) => {
    const [pages, problems]: [Page[], string[]] = [[], []];
    await use(async (path, { expectedErrors, ...options } = {}) => {
      if (browser === undefined) throw new Error("chromium is not on the PATH");
      const viewport = { width: 1_280, height: 800 };
      const context = await browser.newContext({ viewport, reducedMotion: "reduce", ...options });
      context.setDefaultTimeout(20_000);
      const page = await context.newPage();
      pages.push(page);
      page.on("pageerror", (error) => problems.push(error.stack ?? error.message));
      page.on("console", (message) => {
        if (!isProblem(message) || expectedErrors?.test(message.text())) return;
        problems.push(`${message.text()} (${message.location().url})`);
      });
      await page.goto(new URL(path, `${node.url}/ui/`).href);
      return page;
    });
    const found = [...problems];
    for (const page of pages) await page.context().close();
    if (found.length > 0) throw new Error(`the page reported errors:\n${found.join("\n")}`);
  },
});

/** Chromium logs policy violations as errors, but also every 4xx, which is a normal REST answer. */
function isProblem(message: ConsoleMessage): boolean {
  const isRefusal = /^Failed to load resource: .* status of 4\d\d/.test(message.text());
  return message.type() === "error" && (!isRefusal || message.location().url.includes("/ui/"));
}

/** Fails on serious and critical findings of axe in the page as it is now. */
export async function expectAccessible(page: Page): Promise<void> {
  // Legacy mode opens no second page, which only frames need.
  const { violations } = await new AxeBuilder({ page })
    .options({ resultTypes: ["violations"], preload: false })
    .setLegacyMode()
    .analyze();
  const findings = violations
    .filter(({ impact }) => impact === "serious" || impact === "critical")
    .flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html} ${node.failureSummary}`));
  expect(findings).toEqual([]);
}
