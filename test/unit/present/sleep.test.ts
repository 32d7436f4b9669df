/**
 * Goal: lists and `doctor` say that a machine sleeps, and do not take its absence for a problem.
 * Method: views of a server and a desktop, with one difference a case.
 */
import { expect, it } from "vitest";

import { nodeColour, nodeState } from "../../../src/cli/present/lists.ts";
import { examine } from "../../../src/present/health/examine.ts";
import { shownNode } from "../../support/shown.ts";

const disk = { freeBytes: 50e9, totalBytes: 100e9 };
const node = (name: string, more = {}) => shownNode({ id: name, name, disk, rttMs: 1, ...more });
const rabbit = node("rabbit", { rttMs: null });
const desk = node("desk", { sleeps: true });
const saying = (pattern: RegExp) => ({ text: expect.stringMatching(pattern) });

function findingsOf(nodes, more = {}) {
  const version = { version: "0.1.0", node: "v26.15.1", platform: "linux-x64" };
  const status = {
    node: "rabbit",
    problems: [],
    disk,
    archiveBytes: 0,
    tasks: {},
    openFilesMax: 4_096,
    network: { addresses: ["/ip4/192.0.2.7/tcp/8774"] },
    runner: { spawner: null },
  };
  return examine({ version, status, config: {}, types: [], nodes, ...more }, 0);
}

const problemsOf = (nodes, more = {}) =>
  findingsOf(nodes, more).filter(({ severity }) => severity === "bad" || severity === "warning");
const votesOf = (nodes, more = {}) =>
  findingsOf(nodes, more).filter(({ about }) => about === "votes");

it.each(["suspect", "dead", "left"] as const)("a desktop that is %s is asleep", (state) => {
  const off = { ...desk, state, lag: 900, version: "0.0.1" };
  expect([nodeState(off), nodeColour(off)]).toEqual(["asleep", undefined]);
  expect(problemsOf([rabbit, off])).toEqual([]);
  const texts = findingsOf([rabbit, off])
    .map(({ text }) => text)
    .join();
  expect(texts).toContain("desk: asleep");
  expect(texts).not.toContain("in sync with");
});

it("names a desktop for which a takeover waits", () => {
  const quorums = { stranded: 0, strandedIds: [], strandedRecords: 1, blocked: 0, blockedBy: [] };
  const nodes = [rabbit, { ...desk, state: "left" }];
  expect(votesOf(nodes, { quorums })).toMatchObject([saying(/start or remove desk$/)]);
});

it("still reports a desktop that lags while it is on, or is locked out", () => {
  expect(nodeState(desk)).toBe("alive,sleeps");
  expect(problemsOf([rabbit, { ...desk, lag: 900 }])).toHaveLength(1);
  expect(problemsOf([rabbit, { ...desk, state: "dead", missedRotation: true }])).toHaveLength(1);
});

it("says that the setting is ignored if all have it, and then misses an absent node", () => {
  expect(
    problemsOf([
      { ...rabbit, sleeps: true },
      { ...desk, state: "dead" },
    ]),
  ).toMatchObject([saying(/desk has been unreachable/), saying(/ignored/)]);
});

it("counts only the machines that stay on, and names the only voter of two", () => {
  const schedules = [
    { name: "backup", state: "ACTIVE", reason: null, recentRuns: [], voters: ["otter"] },
  ];
  const two = [rabbit, node("otter"), desk];
  expect(votesOf([rabbit, desk, node("attic", { sleeps: true })], { schedules })).toEqual([]);
  expect(votesOf(two, { schedules })).toMatchObject([saying(/backup depends on otter/)]);
  expect(votesOf([...two, node("mole")])).toMatchObject([saying(/^3 machines.*--sleeps/)]);
});

it("does not advise removing a desktop along with a lost server", () => {
  const quorums = { stranded: 0, strandedIds: [], blocked: 1, blockedBy: ["otter"] };
  const nodes = [rabbit, node("otter", { state: "dead" }), { ...desk, state: "dead" }];
  expect(problemsOf(nodes, { quorums })).toMatchObject([{ command: "blanket recover otter" }]);
});

const interfaces = [{ mac: "3c:7c:3f:1e:42:a9", cidr: "192.168.1.20/24" }];
const withWake = (state, more = {}) => ({ interfaces, state, pausedUntil: null, ...more });

it.each([
  [{ wakeOnLan: withWake("no-answer") }, /did not answer.*firmware.*3c:7c/],
  [{ wakeOnLan: withWake("took-nothing") }, /took no task.*blanket why/],
  [{ wakeOnLan: withWake("no-sender") }, /subnet.*192\.168\.1\.20\/24/],
  [{ wakeOnLan: withWake("no-sender", { interfaces: [] }) }, /no wired interface/],
  [{ inhibitorProblem: "it fails for the user ada" }, /user ada.*polkit rule/],
])("doctor warns once of %j, whether the desktop is on or off", (facts, pattern) => {
  for (const state of ["alive", "dead", "left"])
    expect(problemsOf([rabbit, { ...desk, ...facts, state, evidence: "heard" }])).toMatchObject([
      saying(pattern),
    ]);
});

it("a desktop that is being woken is no problem", () => {
  const waking = { ...desk, state: "left", wakeOnLan: withWake("waking") };
  expect(nodeState(waking)).toBe("waking");
  expect(problemsOf([rabbit, waking])).toEqual([]);
  expect(findingsOf([rabbit, waking])).toContainEqual(
    expect.objectContaining(saying(/is waking it/)),
  );
});
