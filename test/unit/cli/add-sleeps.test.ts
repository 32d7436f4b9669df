/** Goal: what `add` writes and says for `--sleeps` and `--no-sleeps`, without a host. */
import { expect, test } from "vitest";

import { voterAdvice } from "../../../src/cli/install/add-hosts.ts";
import { withSettings } from "../../../src/cli/install/on-host/settings.ts";
import { shownNode } from "../../support/shown.ts";

const node = (name: string, more = {}) =>
  shownNode({ id: name, name, features: ["sleeps"], ...more });

test("--no-sleeps removes the key", () => {
  const text = '# mine\nslots = 2\n\n[retention]\nsuccess = "2d"\n';
  expect(withSettings(text, { sleeps: true })).toBe(`sleeps = true\n${text}`);
  for (const line of ["", "sleeps = true\n", "sleeps=false # why\r\n"])
    expect(withSettings(line + text, { sleeps: null })).toBe(text);
  expect(withSettings('"sleeps" = true\n', { sleeps: null })).toBeUndefined();
});

test("add says once that two of three machines must be on", () => {
  const two = [node("rabbit"), node("otter"), node("spot", { temporary: {} })];
  const three = [...two, node("desk")];
  expect(voterAdvice([], two)).toEqual([]);
  expect(voterAdvice(two, three).join()).toMatch(/two of them must be on.*--sleeps/);
  expect(voterAdvice(three, three)).toEqual([]);
});

test("add says that a machine may be off only if the cluster honours that", () => {
  const desk = node("desk", { sleeps: true });
  expect(voterAdvice([], [node("rabbit"), desk])).toEqual(["desk may now be off at any time."]);
  expect(voterAdvice([], [desk]).join()).toMatch(/ignored/);
});
