import { basename } from "node:path";

import type { Browser, Page } from "playwright-core";

import { findProgram } from "../../../test/support/find-program.ts";

/** The whole browser comes first: the frames of the headless shell are not those that users see. */
const chromiumPath = findProgram("chromium") ?? findProgram("chromium-headless-shell");
export const browserName = basename(chromiumPath ?? "chromium");

export function lackingBrowser(): string | undefined {
  if (chromiumPath !== undefined) return undefined;
  return "neither chromium nor chromium-headless-shell is installed";
}

export async function withBrowser<T>(act: (browser: Browser) => Promise<T>): Promise<T> {
  const { chromium } = await import("playwright-core");
  const browser = await chromium.launch({ executablePath: chromiumPath ?? "chromium" });
  try {
    return await act(browser);
  } finally {
    await browser.close();
  }
}

/** Something on the page: the first element that matches `selector` contains `text`. */
export interface Sight {
  readonly selector: string;
  readonly text: string;
}

/**
 * Code for the page, which resolves with the page's time once a frame has shown the sight. It is a
 * string because these scripts are compiled without the types of the DOM.
 */
function whenShown({ selector, text }: Sight): string {
  return `new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error("The page did not show it in a minute.")), 60000);
    requestAnimationFrame(function check() {
      const text = document.querySelector(${JSON.stringify(selector)})?.textContent;
      if (!text?.includes(${JSON.stringify(text)})) return requestAnimationFrame(check);
      clearTimeout(timer);
      setTimeout(() => resolve(performance.now()));
    });
  })`;
}

/**
 * Opens a URL in a new profile, so nothing is cached. `act` gets the time from the start of the
 * navigation until the sight was shown.
 */
export async function withPage<T>(
  browser: Browser,
  { url, ...sight }: Sight & { readonly url: string },
  act: (page: Page, shownInMs: number) => Promise<T> | T,
): Promise<T> {
  const context = await browser.newContext({ viewport: { width: 1_440, height: 900 } });
  try {
    const page = await context.newPage();
    await page.addInitScript(`globalThis.shown = ${whenShown(sight)}`);
    await page.goto(url);
    return await act(page, await page.evaluate<number>("shown"));
  } finally {
    await context.close();
  }
}

/** The time from the start of `change` until the page shows the sight. */
export async function timeToShow(
  page: Page,
  sight: Sight,
  change: () => Promise<unknown>,
): Promise<number> {
  await page.evaluate(`void (globalThis.shown = ${whenShown(sight)}.then(() => Date.now()))`);
  const startedAt = Date.now();
  await change();
  return (await page.evaluate<number>("shown")) - startedAt;
}

/** The times between frames, while the code `eachFrame` runs in every one of them. */
export function frameTimes(page: Page, durationMs: number, eachFrame = ""): Promise<number[]> {
  return page.evaluate(`new Promise((resolve) => {
    const times = [];
    const end = performance.now() + ${durationMs};
    let last;
    requestAnimationFrame(function frame(now) {
      if (last !== undefined) times.push(now - last);
      last = now;
      ${eachFrame};
      if (now < end || times.length === 0) requestAnimationFrame(frame);
      else resolve(times);
    });
  })`);
}

/** The page's JavaScript heap after a garbage collection. */
export async function heapMb(page: Page): Promise<number> {
  const session = await page.context().newCDPSession(page);
  await session.send("HeapProfiler.collectGarbage");
  const { usedSize } = await session.send("Runtime.getHeapUsage");
  await session.detach();
  return usedSize / 1e6;
}
