/**
 * Goal: `blanket doctor` is content with a sound node, and says of each fault what to do.
 * Method: the answers of a sound cluster of two, with one fault a case.
 */
import { describe, expect, it } from "vitest";

import { renderFindings, toResult } from "../../../src/cli/present/findings.ts";
import { examine, type Facts } from "../../../src/present/health/examine.ts";
import { diskFinding } from "../../../src/present/health/nodes.ts";
import { shownNode } from "../../support/shown.ts";

const now = Date.parse("2026-11-24T10:10:00.000Z");
const disk = { freeBytes: 50e9, totalBytes: 100e9 };
const rabbit = shownNode({ disk, tags: ["linux", "bash"] });
const otter = shownNode({
  id: "otter",
  name: "otter",
  rttMs: 1,
  clockOffsetMs: -40,
  equalAt: "2026-11-24T10:09:58.000Z",
  gaps: 3,
  disk,
});
const type = {
  name: "render",
  configFile: "/types/render.toml",
  versionHash: "beef",
  loadedTs: 1,
  valid: true,
  problems: [],
  nodes: { rabbit: "beef" },
};
const sound: Facts = {
  url: "http://127.0.0.1:8773",
  version: { version: "0.1.0", commit: null, node: "v26.15.1", platform: "linux-x64" },
  status: {
    pid: 1,
    uptimeSeconds: 1,
    memory: { rssBytes: 1, heapUsedBytes: 1 },
    loopDelayMs: { mean: 0, p99: 0, max: 0 },
    load: [],
    disk,
    openFilesMax: 1_048_576,
    node: "rabbit",
    ready: true,
    syncing: false,
    problems: [],
    store: { damaged: 0, corrupted: false },
    runner: { spawner: "posix_spawn" },
    network: { addresses: ["/ip4/192.0.2.7/tcp/8774"] },
    queues: { open: 0, waiting: 0, running: 0 },
    tasks: {},
    archiveBytes: 1.5e9,
    peers: ["otter"],
  },
  nodes: [rabbit, otter],
  types: [type],
  config: {},
};

it("says how much space unused uploads take, and when they go", () => {
  const { text } = diskFinding({ name: "rabbit", disk }, 0, {
    bytes: 2.6e9,
    keptForSeconds: 3_000,
  });
  expect(text).toContain("unused uploads take 2.6 GB and are deleted within 51m");
});

it("warns of another build, and of data on a network file system", () => {
  const status = { ...sound.status, networkFileSystem: "NFS" };
  const nodes = [rabbit, { ...otter, version: "0.0.1" }];
  const text = renderFindings(examine({ ...sound, status, nodes }, now), { colour: false });
  expect(text).toMatch(/otter runs 0\.0\.1, .*\(blanket upgrade\)/);
  expect(text).toMatch(/rabbit is on NFS, .*--prefix DIR/);
  expect(text).toMatch(/Needs attention: node, disk\.\n$/);
});

it.each([
  [{ logoutRisk: "ends-session" }, "add --self"],
  [{ logoutRisk: "ends-services" }, "enable-linger ada"],
  [{ logoutRisk: "removes-ipc" }, "enable-linger ada"],
  [{ unresolvedNames: [{ setting: "accounts", name: "@lab", reason: "no" }] }, "@lab in accounts"],
])("warns of a service with %j", (more, text) => {
  const status = { ...sound.status, taskUser: "ada", ...more };
  expect(examine({ ...sound, status, config: { cgroupDelegated: true } }, now)).toContainEqual(
    expect.objectContaining({ severity: "warning", text: expect.stringContaining(text) }),
  );
});

it("does not end with no problems while tasks are held", () => {
  const facts = { ...sound, status: { ...sound.status, tasks: { HELD: 2, RUNNING: 1 } } };
  const text = renderFindings(examine(facts, now), { colour: false });
  expect(text).toContain("2 tasks are held");
  expect(text).toMatch(/Needs attention: tasks\.\n$/);
});

it("is content with a sound node", () => {
  expect(renderFindings(examine(sound, now), { colour: false })).toBe(
    `ok  node     rabbit runs 0.1.0 on Node v26.15.1, linux-x64
ok  keeper   koffi is loaded, so commands start with posix_spawn
ok  disk     50 GB of 100 GB free, archived tasks use 1.5 GB
ok  files    the open file limit is 1,048,576
ok  ports    REST at http://127.0.0.1:8773, peer traffic at /ip4/192.0.2.7/tcp/8774
ok  clocks   within 40ms of the other nodes
ok  types    1 of 1 can run here
ok  records  in sync with 1 other node
ok  peers    otter: round trip 1.0ms, in sync 2s ago, 3 missed broadcasts
No problems found.
`,
  );
});

const { status, version } = sound;
const broken = { ...type, valid: false, problems: [{ message: "command is missing" }] };
const away = { state: "dead", lastSeenAt: "2026-11-24T10:06:00.000Z" } as const;

describe("a fault", () => {
  it.each<[string, Partial<Facts>]>([
    ["upgrade to Node 24", { version: { ...version, node: "v22.1.0" } }],
    ["the disk is full", { status: { ...status, problems: ["the disk is full"] } }],
    ["free up space", { status: { ...status, disk: { freeBytes: 1, totalBytes: 1e12 } } }],
    ["otter is low on disk", { nodes: [rabbit, { ...otter, disk: { ...disk, freeBytes: 1 } }] }],
    ["the channel ops has 2", { channels: [{ name: "ops", pending: 2, error: "503" }] }],
    ["ulimit -n", { status: { ...status, openFilesMax: 256 } }],
    ["no other node can reach", { status: { ...status, network: { addresses: [] } } }],
    [
      "otter's clock is 3s behind rabbit's",
      { nodes: [rabbit, { ...otter, clockOffsetMs: -3_000 }] },
    ],
    ["render is invalid: command is missing", { types: [broken] }],
    ["otter has been unreachable for 4m", { nodes: [rabbit, { ...otter, ...away }] }],
    ["otter has been out of sync for 1m", { nodes: [rabbit, { ...otter, lag: 60 }] }],
  ])("is told: %s", (text, answers) => {
    const findings = examine({ ...sound, ...answers }, now);
    const bad = findings.filter(({ severity }) => severity === "bad");
    expect(bad).toMatchObject([{ text: expect.stringContaining(text) }]);
    expect(renderFindings(findings, { colour: false })).toMatch(/\n1 problem found\.\n$/);
  });
});

it("names another node whose disk is full, even once that has put it out of sync", () => {
  const full = { ...otter, lag: 60, disk: { ...disk, freeBytes: 0 } };
  expect(examine({ ...sound, nodes: [rabbit, full] }, now)).toContainEqual(
    expect.objectContaining({
      severity: "bad",
      about: "disk",
      text: expect.stringMatching(/^otter .* 0 B of 100 GB free/),
    }),
  );
});

it("advises recover, and not to give up a holder, while dead nodes keep tasks from a quorum", () => {
  const holders = [{ id: "9ab03c11", state: "HELD", node: "rabbit" }];
  const facts = {
    ...sound,
    nodes: [rabbit, { ...otter, state: "dead" }],
    pools: [{ name: "db", holders, waiting: 1, held: null }],
    quorums: { stranded: 0, strandedIds: [], strandedRecords: 0, blocked: 1, blockedBy: ["otter"] },
  };
  const commands = examine(facts, now).flatMap(({ command }) => command ?? []);
  expect(commands).toEqual(["blanket recover otter", "blanket recover otter"]);
});

const polling = { memory: "polling", cpus: "none", pids: "polling", reason: "r" };
const noController = { ...polling, reason: "the kernel has no memory controller" };

it.each<[string, Partial<Facts>]>([
  [
    "memory and pids: enforced by polling; cpus: not enforced, because r; to get cgroups",
    { status: { ...status, runner: { ...status.runner, enforcement: polling } } },
  ],
  [
    "cgroup_enable=memory",
    { status: { ...status, runner: { ...status.runner, enforcement: noController } } },
  ],
  ["commands start with fork", { status: { ...status, runner: { spawner: "fork" } } }],
  ["render cannot run here: the node lacks gpu", { types: [{ ...type, tags: ["gpu"] }] }],
  [
    "no response yet, not in sync yet",
    { nodes: [rabbit, { ...otter, rttMs: null, equalAt: null }] },
  ],
  [
    "differs on otter (from badger, rabbit)",
    { types: [{ ...type, nodes: { rabbit: "beef", otter: "f00d", badger: "beef" } }] },
  ],
  ["exists only on otter", { types: [{ ...type, nodes: { otter: "beef" } }] }],
])("notes what is no fault: %s", (text, answers) => {
  const told = examine({ ...sound, ...answers }, now).filter(({ severity }) => severity !== "ok");
  expect(told).toMatchObject([{ severity: "note", text: expect.stringContaining(text) }]);
});

/** Each argument is a tick, newest first, with the states of its runs. */
function schedule(state: string, ...ticks: readonly string[]) {
  const recentRuns = ticks.flatMap((runs, index) =>
    runs
      .split("+")
      .map((run) => ({ state: run, scheduledAt: new Date(now - index * 60_000).toISOString() })),
  );
  return { name: "backup", state, reason: null, recentRuns, voters: [] };
}

it.each([
  ["schedules", { schedules: [schedule("ACTIVE", "ERROR")] }],
  ["disk", { status: { ...status, disk: { ...disk, freeBytes: 5e9 } } }],
  ["pools", { pools: [{ name: "db", holders: [], waiting: 0, held: "no quorum" }] }],
  ["peers", { nodes: [rabbit, { ...otter, state: "suspect" }] }],
])("a warning about %s is a note, but the verdict names it", (about, facts) => {
  const findings = examine({ ...sound, ...facts }, now);
  expect(findings.map(toResult).filter(({ state }) => state !== "ok")).toEqual([
    { about, state: "note", text: expect.any(String) },
  ]);
  const lines = renderFindings(findings, { colour: false }).trimEnd().split("\n");
  expect(lines.at(-1)).toBe(`Needs attention: ${about}.`);
});

const onSchedules = (...schedules) =>
  examine({ ...sound, schedules }, now).filter(({ about }) => about === "schedules");

it.each([
  ["ACTIVE", ["SUCCESS", "ERROR"], "ok", "none held or failing"],
  ["ACTIVE", ["RUNNING", "ERROR", "STOPPED", "LOST", "SUCCESS", "ERROR"], "warning", "last 2 runs"],
  ["ACTIVE", ["SUCCESS+ERROR", "SUCCESS+SUCCESS"], "warning", "last run failed"],
  ["PAUSED", ["ERROR"], "note", "last run failed"],
])("a schedule that is %s after %j is %s", (state, ticks, severity, text) => {
  expect(onSchedules(schedule(state, ...ticks))).toMatchObject([
    { severity, text: expect.stringContaining(text) },
  ]);
});

it("names ten failing schedules, counts the rest, and still names a held one", () => {
  const failing = Array.from({ length: 25 }, () => schedule("ACTIVE", "ERROR"));
  const findings = onSchedules(...failing, { ...schedule("HELD"), name: "last", reason: "why" });
  expect(findings.slice(10)).toMatchObject([
    { severity: "warning", text: expect.stringContaining("15 more") },
    { severity: "bad", subject: { kind: "schedule", name: "last" }, command: "blanket why last" },
  ]);
});

it("warns of a node that was shut down, unless it sleeps or is temporary", () => {
  const about = (more: object) =>
    examine({ ...sound, nodes: [rabbit, { ...otter, state: "left", ...more }] }, now).filter(
      ({ subject }) => subject.name === "otter",
    );
  expect(about({})).toMatchObject([{ severity: "warning", about: "peers" }]);
  expect(about({ sleeps: true })).toMatchObject([{ severity: "ok" }]);
  expect(about({ temporary: { endsAt: null } })).toEqual([]);
});
