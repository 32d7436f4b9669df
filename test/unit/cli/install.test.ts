/** Goal: the installer's decisions about units, hosts and ssh, without a host. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { describe, expect, onTestFinished, test, vi } from "vitest";

import { assertHasNode } from "../../../src/cli/install/node-support.ts";
import { openSession } from "../../../src/cli/install/session.ts";
import { whyClusterTooOld, whyTooOldToReturn } from "../../../src/cli/install/too-old.ts";
import { planUpgrade } from "../../../src/cli/install/upgrade-plan.ts";
import { refreshUnit, unitVariables } from "../../../src/cli/service/refresh-unit.ts";
import { renderUnit } from "../../../src/cli/service/unit-file.ts";
import { isOlder } from "../../../src/config/installed.ts";
import { baselineFeatures } from "../../../src/core/features.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

test.each(["dist/node", "src/node"])("a tree with %s is not the client package", async (path) => {
  const tree = await tempDirectory();
  expect(() => assertHasNode("dev", tree)).toThrow(/only the client package/);
  mkdirSync(join(tree, path), { recursive: true });
  expect(() => assertHasNode("dev", tree)).not.toThrow();
});

describe("refreshUnit", () => {
  const service = { launcher: "/p/current/bin/blanket", searchPath: ["/bin"], inherited: {} };
  const wanted = renderUnit({ ...service, account: "blanket", errorFile: "/e" });

  test("leaves a current unit alone", () => {
    expect(refreshUnit("", wanted)).toEqual({ text: wanted, replaced: [] });
    expect(refreshUnit(wanted, wanted)).toEqual({ text: wanted, replaced: [] });
  });

  test("adds the waits for a boot beside an admin's own", () => {
    const installed = "[Unit]\nAfter=nas.mount\n[Service]\nExecStartPre=/wake\nLimitMEMLOCK=1G\n";
    const { text, replaced } = refreshUnit(installed, wanted);
    expect(replaced).toEqual([]);
    expect(text).toContain("After=remote-fs.target nss-user-lookup.target autofs.service\n");
    expect(text.match(/^ExecStartPre=/gm)).toHaveLength(2);
    expect(text.match(/^LimitMEMLOCK=.*/gm)).toEqual(["LimitMEMLOCK=1G"]);
  });

  test("brings fixes, and keeps what people have chosen", () => {
    const installed = renderUnit({ ...service, account: "ci", searchPath: ["/old"] })
      .replace("KillMode=process\n", 'Environment = A=1 \\\n  "B=two words"\nNice=5\n')
      .replace("RestartSec=5", "RestartSec=0")
      .replace("blanket node", "blanket node --mdns")
      .replace("[Unit]", "[Unit]\nAfter=home.mount");
    const { text, replaced } = refreshUnit(installed, wanted);
    expect(replaced).toEqual(["RestartSec=0"]);
    expect(text).toMatch(/After=network-online.target\nAfter=home.mount\n\n\[Service\]/);
    expect(text).toMatch(/node --mdns\n.*User=ci\n.*KillMode=process\n.*Nice=5\n\n\[Install\]/s);
    expect(unitVariables(text)).toMatchObject({
      PATH: "/old",
      B: "two words",
      BLANKET_ERROR_FILE: "/e",
    });
    expect(refreshUnit(text, wanted)).toEqual({ text, replaced: [] });
  });
});

describe("planUpgrade", () => {
  const here = { key: "here", name: "rabbit" };
  const node = (name: string, hash?: string, installation?: object, more = {}) => ({
    name,
    state: "alive",
    version: "1",
    ...(hash && { build: { commit: "c", arch: "x64", hash }, installation }),
    ...more,
  });
  const hostsOf = (nodes, isRollback = false) =>
    planUpgrade(nodes, here, isRollback).visits.map(({ host }) => host);

  test("takes stopped nodes first and this machine last, and tries the name of a node without a build", () => {
    const nodes = [
      node("rabbit", "a", { machine: "here", destination: "ada@rabbit" }),
      node("otter", "a", { destination: "ada@fd00::2" }),
      node("old"),
      node("down", "a", { destination: "ssh://down:22" }, { state: "dead" }),
      node("by-hand", "a"),
      node("spot", "a", undefined, { temporary: {} }),
    ];
    const { visits, unmanaged } = planUpgrade(nodes, here, false);
    expect(visits.map(({ host, isOptional }) => [host, isOptional])).toEqual([
      ["ssh://down:22", true],
      ["ada@fd00::2", false],
      ["old", true],
      [undefined, false],
    ]);
    expect(unmanaged.map(({ name }) => name)).toEqual(["by-hand"]);
  });

  test.for(["-oProxyCommand=id", "a@-v", "ssh://-v", "$(id)", "a b", "a\n", "a;b", ""])(
    "does not hand %j to ssh",
    (destination) => expect(hostsOf([node("otter", "a", { destination })])).toEqual(["otter"]),
  );

  test("skips a machine that is asleep, unless every machine sleeps", () => {
    const desks = [
      node("on", "a", {}, { sleeps: true }),
      node("off", "a", {}, { sleeps: true, state: "left" }),
    ];
    expect(planUpgrade([node("server", "a", {}), ...desks], here, false).visits).toMatchObject([
      { host: "off", isAsleep: true },
      { host: "on", isAsleep: false, isOptional: true },
      { host: "server", isOptional: false },
    ]);
    expect(planUpgrade(desks, here, false).visits.some(({ isAsleep }) => isAsleep)).toBe(false);
  });

  test("rolls back only the hosts that the last upgrade has reached", () => {
    const nodes = [node("otter", "c", { previous: "1-b" }), node("mole", "b", { previous: "1-a" })];
    expect(hostsOf([...nodes, node("new", "c", {})], true)).toEqual(["otter"]);
  });
});

describe("a release before the baseline", () => {
  const node = (name: string, state: string, more = {}) => ({ name, state, version: "1", ...more });

  test("holds up an upgrade only while it runs", () => {
    const harmless = [
      node("new", "alive", { features: baselineFeatures }),
      node("stopped", "left", { features: [] }),
      node("off", "dead", { features: [] }),
    ];
    expect(whyClusterTooOld(harmless)).toBeUndefined();
    const running = [
      node("first", "alive"),
      node("slow", "suspect", { features: baselineFeatures.slice(1) }),
      node("refused", "dead", { features: [], isRefused: true }),
    ];
    expect(whyClusterTooOld([...harmless, ...running])).toContain(
      " on first (1), slow (1), refused (1),",
    );
  });

  test("is no target of a rollback", () => {
    expect(whyTooOldToReturn("0.4.0-a")).toContain("0.4.0-a");
    for (const version of ["0.5.0-a", "0.10.0-a", "", undefined])
      expect(whyTooOldToReturn(version)).toBeUndefined();
  });
});

test.for([
  [
    { version: "0.9.0", time: 9 },
    { version: "0.10.0", time: 1 },
  ],
  [
    { version: "0.4.0", time: 1 },
    { version: "0.4.0", time: 2 },
  ],
  [{ version: "0.4.0" }, { version: "0.4.0", time: 2 }],
])("%j is older than %j", ([a, b]) => {
  expect([isOlder(a, b), isOlder(b, a), isOlder(a, a)]).toEqual([true, false, false]);
});

describe("a session", () => {
  const open = (ssh: string) => openSession({ host: "otter", ssh }, () => undefined);

  test.for([
    ["DIR/ssh -p 22", /\(-p 22 -T .*RemoteCommand=none.* otter /],
    ["env A=1 DIR/ssh", /\(-T /],
    ["DIR/tsh ssh", /\(ssh otter /],
  ] as const)("turns off interactive settings only for OpenSSH: %s", async ([ssh, words]) => {
    const directory = mkdtempSync(join(tmpdir(), "blanket-ssh-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    for (const name of ["ssh", "tsh"])
      writeFileSync(join(directory, name), '#!/bin/sh\necho "$@" >&2', { mode: 0o755 });
    await expect(open(ssh.replace("DIR", directory)).facts()).rejects.toThrow(words);
  });

  test("gives up on a host that does not greet", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout"] });
    const session = open("sleep 600 #");
    const facts = session.facts();
    vi.runOnlyPendingTimers();
    vi.useRealTimers();
    await expect(facts).rejects.toThrow(/did not answer within \d+ s/);
    await session.close();
  });
});
