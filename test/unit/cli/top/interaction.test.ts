/**
 * Goal: keys do what the help says, an action reaches only the task that the user chose, and the
 * screen fits any terminal. Method: feed input and data to the pure state, and read the screen.
 */
import { describe, expect, test } from "vitest";

import { handleKey, type Outcome } from "../../../../src/cli/top/handle-key.ts";
import { decodeKeys } from "../../../../src/cli/top/keys.ts";
import { taskRow } from "../../../../src/cli/top/load-tasks.ts";
import { styledLines } from "../../../../src/cli/top/log-buffer.ts";
import { renderScreen } from "../../../../src/cli/top/render-screen.ts";
import { settle } from "../../../../src/cli/top/scroll.ts";
import { initialState, pageOf, withPage, type Page } from "../../../../src/cli/top/state.ts";
import { textOf, widthOf } from "../../../../src/cli/top/styled.ts";
import type { CallerView } from "../../../../src/core/access/caller.ts";
import type { TaskView } from "../../../../src/core/task/task-view.ts";
import { shownNode, shownTask } from "../../../support/shown.ts";

const task = (number: number, fields: Partial<TaskView> = {}) =>
  shownTask({ id: `${10_000_000 + number}-0`, name: `job-${number}`, ...fields });
const tasks = Array.from({ length: 50 }, (_, number) => task(number));

function open(
  first: readonly TaskView[] = tasks,
  size = { columns: 80, rows: 24 },
  caller?: CallerView,
) {
  const counts = { running: 1, held: 2, waiting: 100_000, blocked: 4, failed: 5 };
  let state = initialState("http://rabbit:8773");
  state = { ...state, caller, overview: { nodes: [shownNode()], counts } };
  const effects: Outcome["effect"][] = [];
  const update = (page: Partial<Page>) => void (state = settle(withPage(state, page), size));
  const list = (all: readonly TaskView[]) => update({ content: { rows: all.map(taskRow) } });
  const lines = () => renderScreen(state, size, 0);
  list(first);
  return {
    effects,
    update,
    list,
    lines,
    page: () => pageOf(state),
    screen: () => lines().map(textOf).join("\n"),
    selected: () => /^›.*?(job-\d+)/m.exec(lines().map(textOf).join("\n"))?.[1],
    type(input: string) {
      const { keys, rest } = decodeKeys(input);
      for (const key of rest === "\x1b" ? [...keys, "escape"] : keys) {
        const outcome = handleKey(state, key, size);
        state = settle(outcome.state, size);
        if (outcome.effect) effects.push(outcome.effect);
      }
    },
  };
}

test.each([
  ["jj\x1b[Bk", "job-2"],
  ["\x1bOA", "job-0"],
  ["G", "job-49"],
  ["Gg", "job-0"],
  ["\x1b[6~\x1b[6~\x1b[5~", "job-18"],
  ["/JOB-3x\x7f\rj", "job-30"],
  ["/\x1b[200~job-7\n\x1b[201~\r", "job-7"],
])("%j selects %s", (input, name) => {
  const top = open();
  top.type(input);
  expect(top.selected()).toBe(name);
});

test("an incomplete sequence waits for its end", () => {
  expect(decodeKeys("j\x1b[6")).toEqual({ keys: ["j"], rest: "\x1b[6" });
  expect(decodeKeys("\x1b[200~cy")).toEqual({ keys: [], rest: "\x1b[200~cy" });
});

describe("owners", () => {
  const caller = {
    name: "ci",
    owner: "ci",
    scope: "submit",
    types: null,
    maxPriority: null,
    node: "rabbit",
  } as const;
  const shared = [task(0, { owner: "ci" }), task(1, { owner: "student" })];

  test("a list of several shows them, and a question names another's", () => {
    const top = open(shared, undefined, { ...caller, own: false });
    expect(top.screen()).toMatch(/OWNER +STATE.*job-1 +student/s);
    top.type("c");
    expect(top.screen()).not.toContain("belongs");
    top.type("njc");
    expect(top.screen()).toContain("This belongs to student. Cancel 10000001 job-1?");
  });

  test("a token for its own work acts only on that", () => {
    const top = open(shared, undefined, { ...caller, own: true });
    top.type("cyjcy");
    expect(top.effects).toMatchObject([{ id: task(0).id }]);
  });
});

describe("an action", () => {
  test("follows its task when rows move, before and during the question", () => {
    const top = open();
    top.type("j");
    top.list(tasks.toReversed());
    expect(top.selected()).toBe("job-1");
    top.type("c");
    top.list(tasks.slice(2));
    expect(top.screen()).toContain("Cancel 10000001 job-1? [y/N]");
    top.type("y");
    expect(top.effects).toMatchObject([{ verb: "cancel", id: task(1).id }]);
  });

  test.each(["", "j"])("has no target once the selected task is gone (after %j)", (input) => {
    const top = open();
    top.type(input);
    top.list(tasks.slice(2));
    top.type("cy");
    expect(top.effects).toEqual([]);
    expect(top.selected()).toBeUndefined();
  });

  test.each(["cn", "c\r", "c\x1b", "ccq"])("is not confirmed by %j", (input) => {
    const top = open();
    top.type(input);
    expect(top.effects.filter((effect) => effect !== "quit")).toEqual([]);
  });

  test("cannot be pasted", () => {
    const top = open();
    top.type("\x1b[200~cy\x1b[201~");
    expect(top.effects).toEqual([]);
  });

  test.each([
    ["WAITING", "p", "pause"],
    ["PAUSED", "p", "resume"],
    ["ERROR", "r", "retry"],
    ["RUNNING", "p", undefined],
    ["RUNNING", "r", undefined],
    ["SUCCESS", "c", undefined],
  ] as const)("on a %s task, %s is %s", (state, key, verb) => {
    const top = open([task(0, { state })]);
    top.type(key);
    expect(top.screen().includes("Cannot")).toBe(verb === undefined);
    top.type("y");
    expect(top.effects).toMatchObject(verb === undefined ? [] : [{ verb }]);
  });
});

test("a list that nobody has touched stays at its top", () => {
  const top = open();
  top.list(tasks.toReversed());
  expect(top.screen()).toContain("job-49");
  expect(top.selected()).toBeUndefined();
});

test("a log follows its end, and holds still while it is scrolled", () => {
  const log = (count: number) =>
    styledLines(Array.from({ length: count }, (_, number) => `line ${number}.\n`).join(""));
  const top = open();
  top.type("j\r");
  expect(top.page().place).toEqual({ kind: "log", id: task(1).id });
  top.update({ log: log(100) });
  top.type("k");
  top.update({ log: log(200) });
  expect(top.screen()).toMatch(/line 98\.\n Esc/);
  top.type("G");
  expect(top.screen()).toContain("line 199.");
  top.type("\x1b");
  expect(top.selected()).toBe("job-1");
});

test.each([
  [200, 60],
  [80, 24],
  [61, 10],
  [40, 9],
  [20, 4],
  [2, 2],
  [1, 1],
])("every view fits %i × %i, and has no control characters", (columns, rows) => {
  const odd = task(0, { name: "日本語🚀".repeat(20), reason: "\x1b[2J\n", node: "\x1b]0;" });
  for (const input of ["", "c", "?", "/日本", "\r", "d", "2", "3"]) {
    const top = open([odd, ...tasks.slice(1)], { columns, rows });
    top.type(input);
    top.update({ error: "bad \x1b[H ".repeat(30), log: styledLines("語".repeat(300)) });
    expect(top.lines()).toHaveLength(rows);
    expect(Math.max(...top.lines().map(widthOf))).toBeLessThanOrEqual(columns);
    expect(top.lines().map(textOf).join("")).not.toMatch(/\p{Cc}/u);
  }
});

test("the filter finds the size of an array, as its row shows it", () => {
  const group = { kind: "array", total: 100, counts: {} } as TaskView["group"];
  const top = open([task(1), task(2, { group })]);
  top.type("/2 (");
  expect(top.screen()).toContain("job-2 (100)");
  expect(top.screen()).not.toContain("job-1");
});
