/** Goal: nodes on another build are named, and machines that only differ in kind are not. */
import { expect, it } from "vitest";

import { renderNodes } from "../../../src/cli/present/lists.ts";
import { type Build, isSameBuild } from "../../../src/core/membership/build.ts";
import { buildFindings } from "../../../src/present/health/builds.ts";
import { shownNode } from "../../support/shown.ts";

const checkout = { commit: "c1", arch: "x64" };
const archive = { ...checkout, hash: "aaa" };
const node = (name: string, build?: Build, version = "0.4.0") =>
  shownNode({ name, version, ...(build && { build }) });
const texts = (...nodes: Parameters<typeof buildFindings>[0]) =>
  buildFindings(nodes).map(({ text }) => text.split(";")[0]);

it.each([
  [checkout, true],
  [{ ...archive, arch: "arm64", hash: "bbb" }, true],
  [{ ...archive, hash: "bbb" }, false],
  [{ ...checkout, commit: "c2" }, false],
  [undefined, false],
])("compares an archive with %j", (build, isSame) => {
  expect(isSameBuild(node("a", archive), node("b", build))).toBe(isSame);
  expect(isSameBuild(node("b", build), node("a", archive))).toBe(isSame);
});

it("names the nodes that differ from most, or from the latest", () => {
  const old = node("rabbit", undefined, "0.9.0");
  expect(texts(old, node("otter", checkout), node("badger", archive))).toEqual([
    "rabbit runs 0.9.0, but otter, badger run 0.4.0-aaa",
  ]);
  expect(texts(old, node("otter", checkout, "0.10.0"))).toEqual([
    "rabbit runs 0.9.0, but otter runs 0.10.0+c1",
  ]);
});

it("sees two archives that both match a checkout", () => {
  const other = node("c", { ...archive, hash: "bbb" });
  expect(texts(node("a", checkout), node("b", archive), other)).toHaveLength(1);
});

it("ignores temporary nodes and placeholders", () => {
  const temporary = { ...node("b"), temporary: { endsAt: null } };
  expect(texts(node("a", archive), temporary, node("c", undefined, ""))).toEqual([]);
});

it("lists the build and the destination, without control characters", () => {
  const installation = { machine: "m", destination: "ada@\u001Botter" };
  const screen = { columns: undefined, colour: false, now: 0, isWide: true };
  const table = renderNodes([{ ...node("otter", archive), installation }], screen);
  expect(table).toMatch(/0\.4\.0-aaa +ssh:ada@ otter/);
});
