/** Goal: what `add` writes and says for `--sleeps` and `--no-sleeps`, without a host. */
import { expect, test } from "vitest";

import { settingsFor, voterAdvice } from "../../../src/cli/install/add-hosts.ts";
import { withSettings } from "../../../src/cli/install/on-host/settings.ts";
import { shownNode } from "../../support/shown.ts";

const node = (name: string, more = {}) =>
  shownNode({ id: name, name, features: ["sleeps"], ...more });

test("--no-sleeps removes the key, which older releases would refuse", () => {
  const text = '# mine\nslots = 2\n\n[retention]\nsuccess = "2d"\n';
  expect(withSettings(text, { sleeps: true })).toBe(`sleeps = true\n${text}`);
  for (const line of ["", "sleeps = true\n", "sleeps=false # why\r\n"])
    expect(withSettings(line + text, { sleeps: null })).toBe(text);
  expect(withSettings('"sleeps" = true\n', { sleeps: null })).toBeUndefined();
});

test("an older release refuses --sleeps, and has nothing to undo", () => {
  const old = { version: "0.4.0", commit: null, arch: "x64", build: "a" };
  expect(() => settingsFor(old, { sleeps: true })).toThrow(/blanket upgrade/);
  expect(settingsFor(old, { sleeps: null, slots: 2 })).toEqual({ slots: 2 });
  expect(settingsFor({ ...old, features: ["sleeps"] }, { sleeps: true })).toEqual({ sleeps: true });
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

test("a release that knows only --sleeps refuses --wake-on-lan", () => {
  const old = { version: "0.5.0", commit: null, arch: "x64", build: "a", features: ["sleeps"] };
  expect(() => settingsFor(old, { sleeps: true, wake_on_lan: true })).toThrow(/--wake-on-lan/);
  expect(settingsFor(old, { sleeps: null, wake_on_lan: null })).toEqual({ sleeps: null });
});
