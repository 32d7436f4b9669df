/**
 * Goal: `blanket ps --watch` shows what is there, soon after it has changed, and leaves the
 * terminal as it was.
 * Method: a fake node behind real REST, and a terminal that remembers what was written.
 */
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { readPsOptions } from "../../../../src/cli/ps/ps.ts";
import { watchPs } from "../../../../src/cli/ps/watch-ps.ts";
import type { Terminal } from "../../../../src/cli/watch/terminal-page.ts";
import { createClient } from "../../../../src/client/client.ts";
import { eventually } from "../../../support/eventually.ts";
import { startRest, type Rest } from "../../../support/rest.ts";
import { shownTask } from "../../../support/shown.ts";

let rest: Rest;
beforeAll(async () => {
  rest = await startRest();
});
afterAll(() => rest.stop());

/** Lines of the last page that was drawn. */
function watch(rows = 24) {
  const written: string[] = [];
  const terminal: Terminal = {
    size: () => ({ columns: 80, colour: false, rows }),
    write: (text) => void written.push(text),
  };
  const client = createClient({ url: rest.url });
  const controller = new AbortController();
  const ended = watchPs(client, readPsOptions({ all: true }), terminal, controller.signal);
  onTestFinished(() => {
    controller.abort();
    client.close();
  });
  const lines = () =>
    (written.findLast((text) => text.startsWith("\u001B[H")) ?? "")
      .split("\u001B[")
      .map((part, index) => (index === 0 ? part : part.slice(1)))
      .join("")
      .split("\r\n");
  return { written, lines, ended, stop: () => controller.abort() };
}

test(
  "what has changed is shown, and the page is given back at the end",
  { tags: "smoke" },
  async () => {
    const { written, lines, ended, stop } = watch();
    await eventually("a page is drawn", () => lines()[0] !== "");
    rest.control.put(shownTask({ id: "aaaaaaaa-0000-8000-8000-000000000001", type: "render" }));
    await eventually("the task is shown", () => lines().some((line) => line.includes("render")));
    stop();
    await ended;
    expect(written[0]).toBe("\u001B[?1049h\u001B[?25l\u001B[?7l");
    expect(written.at(-1)).toBe("\u001B[?7h\u001B[?25h\u001B[?1049l");
  },
);

test("a list that is too long for the screen keeps running and new tasks, and says so", async () => {
  rest.control.put(shownTask({ id: "00cccccc-0000-8000-8000-000000000001", state: "RUNNING" }));
  for (let number = 10; number < 30; number += 1) {
    rest.control.put(shownTask({ id: `${number}bbbbbb-0000-8000-8000-000000000001` }));
  }
  const { lines } = watch(5);
  await eventually("a page is drawn", () => lines().length === 5);
  expect(lines()[0]).toMatch(/^ID +NAME/);
  expect(lines()[1]).toMatch(/^… \d+ more tasks/);
  expect(lines().filter((line) => line.startsWith("00cccccc"))).toHaveLength(1);
  expect(lines()[3]).toMatch(/^\w{8} /);
  expect(lines()[4]).toMatch(/ slots free on /);
});

test(
  "a node that is away leaves the last page, with a line that says so",
  { tags: "smoke" },
  async () => {
    const own = await startRest();
    const client = createClient({ url: own.url });
    const controller = new AbortController();
    let page = "";
    const terminal = {
      size: () => ({ columns: 200, colour: false, rows: 24 }),
      write: (text: string) => void (page = text),
    };
    const ended = watchPs(client, readPsOptions({}), terminal, controller.signal);
    await eventually("a page is drawn", () => page.includes("slots free"));
    await own.stop();
    await eventually("the page says it", () => page.includes("blanket: cannot connect"));
    expect(page).toContain("slots free");
    controller.abort();
    await ended;
    client.close();
  },
);

test("only a table can be watched", async () => {
  const client = createClient({ url: rest.url });
  const terminal = {
    size: () => ({ columns: 80, colour: false, rows: 9 }),
    write: () => undefined,
  };
  const wish = readPsOptions({ quiet: true });
  const watching = watchPs(client, wish, terminal, new AbortController().signal);
  await expect(watching).rejects.toMatchObject({ code: "COMMAND_INVALID" });
});
