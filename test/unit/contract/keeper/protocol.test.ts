/**
 * Goal: what daemon and keeper say arrives as it was said; what a later version says is ignored,
 * and what is broken is told as that, never believed.
 * Method: each kind of line there and back, and each with every field missing or of another type.
 */

import { describe, expect, it } from "vitest";

import {
  type DaemonLine,
  encodeLine,
  type KeeperLine,
  parseDaemonLine,
  parseKeeperLine,
} from "../../../../src/contract/keeper/protocol.ts";
import type { TaskId } from "../../../../src/core/ids.ts";

const name = { id: "a-task" as TaskId, attempt: 2 };
const end = { cause: "exited", at: 5, exitCode: 0 } as const;

const daemonLines: readonly DaemonLine[] = [
  { kind: "hello", protocol: 1, version: "0.1.0" },
  {
    kind: "start",
    ...name,
    argv: ["sh", "-c", "echo\n\u0001ü"],
    environment: { PATH: "/bin", EMPTY: "", constructor: "x" },
    masked: ["EMPTY"],
    user: { userId: 7, groupId: 8, groupIds: [8, 9], umask: 18 },
    limits: { milliCpus: 1_500, memoryBytes: 1e9, pids: 5 },
    directory: "/tmp/a b",
    timeoutMs: 0,
    killGraceMs: 10_000,
  },
  { kind: "stop", ...name, graceMs: 0 },
  { kind: "extend", ...name, untilMs: 90_000 },
  { kind: "inquire", ...name },
  { kind: "withdraw" },
  { kind: "measure", ...name },
  { kind: "acknowledge", ...name },
  { kind: "recovered", open: [name] },
  { kind: "recovered", open: [] },
];

const keeperHello = {
  kind: "hello",
  protocol: 1,
  version: "0.1.0",
  pid: 7,
  spawner: "posix_spawn",
  masks: false,
  users: false,
  limits: false,
  controls: false,
  queues: false,
  spares: false,
  streams: false,
} as const;

const keeperLines: readonly KeeperLine[] = [
  {
    kind: "hello",
    protocol: 1,
    version: "0.1.0",
    pid: 7,
    spawner: "fork",
    leases: true,
    masks: true,
    users: true,
    limits: true,
    controls: true,
    queues: true,
    spares: true,
    streams: true,
  },
  { ...keeperHello, leases: false },
  { kind: "started", ...name, pid: 8, at: 4 },
  { kind: "ended", ...name, end },
  { kind: "ended", ...name, end: { cause: "stopped", at: 5, signal: "SIGTERM", reason: "r" } },
  { kind: "voided", ...name, reason: "r" },
  { kind: "facts", ...name, facts: { kind: "voided" } },
  { kind: "facts", ...name, facts: { kind: "running", pid: 8, startedAt: 4 } },
  { kind: "facts", ...name, facts: { kind: "vanished", pid: 8, startedAt: 4 } },
  { kind: "facts", ...name, facts: { kind: "ended", pid: 8, startedAt: 4, end } },
  { kind: "ended", ...name, end: { ...end, usage: { cpuMs: 1, memoryBytesPeak: 3 } } },
  { kind: "usage", ...name, usage: { cpuMs: 1, memoryBytes: 2, memoryBytesPeak: 3 } },
  {
    kind: "enforcement",
    enforcement: { memory: "polling", cpus: "none", pids: "cgroup1", reason: "r" },
  },
  { kind: "replaced" },
];

describe("a line of a daemon", () => {
  it.each(daemonLines)("arrives as it was said: $kind", (line) => {
    const text = encodeLine(line);
    expect(text.indexOf("\n")).toBe(text.length - 1);
    expect(parseDaemonLine(text)).toEqual(line);
  });

  it("keeps the lease and the queueing limit of a start", () => {
    const leased = { ...daemonLines[1], leaseUntilMs: 90_000, maxRunning: 2 };
    expect(parseDaemonLine(JSON.stringify(leased))).toEqual(leased);
  });

  it.each(brokenOf(daemonLines))("is not believed: %s", (text) => {
    expect(parseDaemonLine(text).kind).toBe("malformed");
  });

  it.each([
    ["argv", []],
    ["argv", ["sh", 1]],
    ["environment", { PATH: 1 }],
    ["environment", ["PATH"]],
    ["timeoutMs", -1],
    ["timeoutMs", 0.5],
    ["leaseUntilMs", null],
    ["maxRunning", -1],
    ["limits", { memoryBytes: "1GB" }],
  ])("with %s %j starts nothing", (field, value) => {
    expect(parseDaemonLine(JSON.stringify({ ...daemonLines[1], [field]: value })).kind).toBe(
      "malformed",
    );
  });
});

describe("a line of a keeper", () => {
  it.each(keeperLines)("arrives as it was said: %j", (line) => {
    expect(parseKeeperLine(encodeLine(line))).toEqual(line);
  });

  it("of the first version keeps no leases, and does not say so", () => {
    const line = JSON.stringify(keeperHello);
    expect(parseKeeperLine(line)).toEqual({ ...keeperHello, leases: false });
  });

  it.each(brokenOf(keeperLines))("is not believed: %s", (text) => {
    expect(parseKeeperLine(text).kind).toBe("malformed");
  });
});

describe("a line of a later version", () => {
  it("is of a kind that is not known, and its new fields are left out", () => {
    const text = JSON.stringify({ kind: "dance", ...name });
    expect(parseDaemonLine(text)).toEqual({ kind: "unknown", name: "dance" });
    expect(parseKeeperLine(text)).toEqual({ kind: "unknown", name: "dance" });
    expect(parseDaemonLine(JSON.stringify({ kind: "inquire", ...name, why: 1 }))).toEqual({
      kind: "inquire",
      ...name,
    });
  });

  it.each(["", "{", "[]", "null", "7", '"x"', "{}", '{"kind":7}'])("is no line: %s", (text) => {
    expect(parseDaemonLine(text).kind).toBe("malformed");
    expect(parseKeeperLine(text).kind).toBe("malformed");
  });
});

/** Each line with each field left out that must be there. */
function brokenOf(lines: readonly object[]): string[] {
  return lines.flatMap((line) =>
    Object.keys(line)
      .filter(
        (field) =>
          field !== "kind" &&
          ![
            "leases",
            "masks",
            "controls",
            "queues",
            "spares",
            "streams",
            "masked",
            "users",
            "user",
            "limits",
            "usage",
          ].includes(field),
      )
      .map((field) => JSON.stringify({ ...line, [field]: undefined })),
  );
}
