/**
 * Goal: flags, environment, file and defaults make one configuration, and each mistake in them is
 * named with its place.
 * Method: resolveConfig with a made-up machine; files in a temporary directory.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import type { NodeFlags, NodeOptions } from "../../../../src/contract/config/config.ts";
import { BlanketError } from "../../../../src/core/errors.ts";
import type { Machine } from "../../../../src/node/config/default-layer.ts";
import { engineSettings } from "../../../../src/node/config/engine-settings.ts";
import { resolveConfig } from "../../../../src/node/config/resolve-config.ts";

const machine: Machine = {
  hostName: "rabbit.example.org",
  cpuCount: 4,
  homeDirectory: "/home/ann",
  currentDirectory: "/srv/work",
  systemDirectory: "/nowhere",
  userId: 0,
};

let directory = "";
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "blanket-config-"));
});
afterAll(() => {
  rmSync(directory, { recursive: true, force: true });
});

function resolved(flags: NodeFlags, environment: NodeOptions["environment"] = {}) {
  return resolveConfig({ flags, environment }, machine);
}

function nameOf(hostName: string): string {
  return resolveConfig({ flags: {}, environment: {} }, { ...machine, hostName }).name;
}

function file(text: string): string {
  const path = join(directory, "node.toml");
  writeFileSync(path, text);
  return path;
}

function refusal(flags: NodeFlags, environment: NodeOptions["environment"] = {}): BlanketError {
  try {
    resolved(flags, environment);
  } catch (error) {
    if (error instanceof BlanketError) return error;
    throw error;
  }
  throw new Error("it was taken");
}

test("wake_on_lan implies sleeps, and refuses its opposite", () => {
  expect(resolved({ config: file("wake_on_lan = true") })).toMatchObject({ sleeps: true });
  expect(refusal({ config: file("sleeps = false"), wakeOnLan: true }).code).toBe("CONFIG_INVALID");
});

describe("defaults", () => {
  test("a node without any word gets a whole configuration", () => {
    const { typeDirectories, sources, ...rest } = resolved({});
    expect(rest).toEqual({
      name: "rabbit",
      enforcement: "auto",
      cgroupDelegated: false,
      retention: {},
      resources: {},
      channels: {},
      container: { mounts: [] },
      allocations: {},
      plugins: {},
      logBytesMax: undefined,
      dataDirectory: "/home/ann/.local/share/blanket",
      http: { host: "127.0.0.1", port: 8773 },
      join: { secret: undefined, addresses: [] },
      secret: undefined,
      listen: ["/ip4/0.0.0.0/tcp/8774", "/ip6/::/tcp/8774"],
      advertise: [],
      mdns: false,
      slots: 4,
      fencing: true,
      allowExec: true,
      gpuBusyMemoryBytes: 1e9,
      hideGpus: false,
      fairShare: true,
      tags: [],
      storeModule: "level",
      hostNames: [],
      passEnvironment: [],
      proxy: "",
      noProxy: [],
      webUrl: "",
      uploadBytesMax: 1_099_511_627_776,
      insecure: false,
      strictEnvironment: false,
      sleeps: false,
      wakeOnLan: false,
      acceptClusterTypes: true,
      readOnly: false,
      requestsPerSecondMax: 1_000,
      localAccess: "owner",
      accounts: [],
      stopTasks: false,
      configFile: undefined,
      notes: [],
    });
    expect(typeDirectories).toEqual(["/srv/work/task-types", join(process.cwd(), "task-types")]);
    expect(new Set(Object.values(sources))).toEqual(new Set(["default"]));
  });

  test("the data directory follows XDG_DATA_HOME where that is absolute", () => {
    expect(resolved({}, { XDG_DATA_HOME: "/xdg" }).dataDirectory).toBe("/xdg/blanket");
    expect(resolved({}, { XDG_DATA_HOME: "xdg" }).dataDirectory).toBe(
      "/home/ann/.local/share/blanket",
    );
  });

  test("a host name that can't be a node's name is made one", () => {
    expect(nameOf("büro pc")).toBe("b-ro-pc");
    expect(nameOf("_x_.local")).toBe("x");
    expect(nameOf("...")).toBe("node");
  });
});

describe("order", () => {
  test("flags beat the environment, which beats the file, which beats the defaults", () => {
    const config = file('name = "f"\nslots = 1\nhttp = "127.0.0.1:1"\ntags = ["file"]\n');
    const merged = resolved(
      { config, name: "a" },
      { BLANKET_NAME: "e", BLANKET_SLOTS: "2", BLANKET_HTTP: "" },
    );
    expect(merged).toMatchObject({ name: "a", slots: 2, http: { port: 1 }, tags: ["file"] });
    expect(merged.sources).toMatchObject({
      name: "flag",
      slots: "environment",
      http: "file",
      insecure: "default",
    });
  });

  test("paths are relative to the current directory, in a file to that file", () => {
    const config = file('data = "data"\ntypes = ["types"]\nstore_module = "./store.js"\n');
    const fromFile = resolved({ config });
    expect(fromFile.dataDirectory).toBe(join(directory, "data"));
    expect(fromFile.typeDirectories[0]).toBe(join(directory, "types"));
    expect(fromFile.storeModule).toBe(join(directory, "store.js"));
    const fromFlags = resolved({ data: "data", types: ["one", "/two"] });
    expect(fromFlags.dataDirectory).toBe("/srv/work/data");
    expect(fromFlags.typeDirectories.slice(0, 3)).toEqual([
      "/srv/work/one",
      "/two",
      "/srv/work/task-types",
    ]);
  });

  test("every setting can come from the environment", () => {
    const config = resolved(
      {},
      {
        BLANKET_DATA: "/data",
        BLANKET_TAGS: "gpu, big",
        BLANKET_TYPES: "/a:b",
        BLANKET_STORE_MODULE: "memory-level",
        BLANKET_HOST_NAMES: "blanket.example.org",
        BLANKET_PASS_ENVIRONMENT: "CUDA_*,LICENSE",
        BLANKET_UPLOAD_BYTES_MAX: "4096",
        BLANKET_LISTEN: "10.0.0.2:1,[::1]:0",
        BLANKET_ADVERTISE: "rabbit.example.org:1",
        BLANKET_MDNS: "on",
        BLANKET_INSECURE: "yes",
        BLANKET_STOP_TASKS: "0",
      },
    );
    expect(config).toMatchObject({
      dataDirectory: "/data",
      tags: ["gpu", "big"],
      storeModule: "memory-level",
      hostNames: ["blanket.example.org"],
      passEnvironment: ["CUDA_*", "LICENSE"],
      uploadBytesMax: 4_096,
      listen: ["/ip4/10.0.0.2/tcp/1", "/ip6/::1/tcp/0"],
      advertise: ["/dns/rabbit.example.org/tcp/1"],
      mdns: true,
      insecure: true,
      stopTasks: false,
    });
    expect(config.typeDirectories.slice(0, 2)).toEqual(["/a", "/srv/work/b"]);
  });
});

describe("the certificate of REST", () => {
  test("is named with its key, by whatever source", () => {
    const config = file('tls_cert = "cert.pem"\n');
    expect(resolved({ config }, { BLANKET_TLS_KEY: "key.pem" })).toMatchObject({
      tlsCertificate: join(directory, "cert.pem"),
      tlsKey: "/srv/work/key.pem",
    });
    expect(resolved({}).tlsCertificate).toBeUndefined();
    expect(refusal({ tlsCert: "cert.pem" }).message).toContain("--tls-cert and --tls-key");
    expect(refusal({ tlsKey: "key.pem" }).code).toBe("CONFIG_INVALID");
  });
});

describe("addresses", () => {
  test.each([
    ["0.0.0.0:80", { host: "0.0.0.0", port: 80 }],
    ["[::1]:8773", { host: "::1", port: 8773 }],
    ["localhost:0", { host: "localhost", port: 0 }],
    ["9000", { host: "127.0.0.1", port: 9000 }],
  ])("%s is taken", (text, address) => {
    expect(resolved({ http: text }).http).toEqual(address);
  });

  test.each(["", ":8773", "host", "host:", "host:70000", "::1:8773", "[host]:1", "http://x:1"])(
    "%j is refused",
    (text) => {
      expect(refusal({ http: text })).toMatchObject({
        code: "CONFIG_INVALID",
        message: `--http is ${JSON.stringify(text)}, which is not a valid listen address; use HOST:PORT, such as 127.0.0.1:8773.`,
      });
    },
  );
});

describe("addresses for other nodes", () => {
  test.each([
    ["0.0.0.0:8774", "/ip4/0.0.0.0/tcp/8774"],
    ["localhost:0", "/ip4/127.0.0.1/tcp/0"],
    ["[::1]:08774", "/ip6/::1/tcp/8774"],
    ["/ip4/10.0.0.1/tcp/1/p2p/12D3KooW", "/ip4/10.0.0.1/tcp/1"],
  ])("%s is listened at", (text, multiaddr) => {
    expect(resolved({ listen: [text] }).listen).toEqual([multiaddr]);
  });

  test.each([
    [["[::]:8774"], "0.0.0.0"],
    [["0.0.0.0:8774", "[::]:8774"], "0.0.0.0"],
    [["10.0.0.1:8774", "[::]:8774"], "10.0.0.1"],
  ])("%j listens on IPv6, and on IPv4 at %s", (listen, host) => {
    expect(resolved({ listen }).listen).toEqual([`/ip4/${host}/tcp/8774`, "/ip6/::/tcp/8774"]);
  });

  test.each([
    ["rabbit.local:8774", "/dns/rabbit.local/tcp/8774"],
    ["/dns4/rabbit/tcp/8774", "/dns4/rabbit/tcp/8774"],
    ["[fe80::1]:8774", "/ip6/fe80::1/tcp/8774"],
  ])("%s is advertised", (text, multiaddr) => {
    expect(resolved({ advertise: [text] }).advertise).toEqual([multiaddr]);
  });

  test.each(["", "8774", "rabbit:8774", "10.0.0.1:70000", "::1:8774", "/ip4/10.0.0.1/udp/1"])(
    "%j is no address to listen at",
    (text) => {
      expect(refusal({ listen: [text] }).message).toBe(
        `--listen is ${JSON.stringify(text)}, which is not a valid listen address; use IP:PORT, such as 0.0.0.0:8774.`,
      );
    },
  );

  test.each([
    "rabbit",
    "rabbit:0",
    "a b:1",
    "[rabbit]:1",
    "/ip4/rabbit/tcp/1",
    "/ip6/10.0.0.1/tcp/1",
  ])("%j is none that others can reach", (text) => {
    expect(refusal({ advertise: [text] }).message).toContain("not a valid address to advertise");
  });
});

describe("mistakes", () => {
  test.each<[NodeFlags, NodeOptions["environment"], string]>([
    [{ slots: "many" }, {}, '--slots is "many"; use an integer from 0'],
    [{ slots: "2000" }, {}, "--slots is"],
    [{ name: "a b" }, {}, '--name is "a b", which is not a valid node name'],
    [{ tags: "a b" }, {}, '--tags: the tag "a b" is invalid'],
    [{ data: "" }, {}, "--data is not a valid path"],
    [{}, { BLANKET_SLOTS: "-1" }, 'BLANKET_SLOTS is "-1"'],
    [
      {},
      { BLANKET_UPLOAD_BYTES_MAX: "1G" },
      'BLANKET_UPLOAD_BYTES_MAX is "1G"; the unit is ambiguous',
    ],
    [{}, { BLANKET_INSECURE: "maybe" }, 'BLANKET_INSECURE is "maybe"; use true or false.'],
  ])("%j %j is refused", (flags, environment, sentence) => {
    const error = refusal(flags, environment);
    expect(error.code).toBe("CONFIG_INVALID");
    expect(error.message).toContain(sentence);
  });

  test("an unknown key is named, with the one that was meant", () => {
    const config = file("slot = 3\n");
    expect(refusal({ config }).message).toBe(
      `${config}:1:1: unknown key slot: did you mean slots?`,
    );
  });

  test("a wrong type is named with its key", () => {
    const config = file("slots = true\n");
    expect(refusal({ config }).message).toContain("slots must be an integer");
  });

  test("a node has GPU slots only if nothing sets its slots", () => {
    expect(engineSettings(resolved({})).hasGpuSlots).toBe(true);
    const set = [
      ...["4", "0", "auto"].map((slots) => resolved({ slots })),
      resolved({}, { BLANKET_SLOTS: "4" }),
      resolved({ config: file("slots = 4\n") }),
    ];
    for (const config of set) expect(engineSettings(config).hasGpuSlots).toBe(false);
  });

  test("automatic slots have a range, which a stronger source replaces as a whole", () => {
    const config = file('slots = "auto:1-6"\n');
    expect(resolved({ config })).toMatchObject({ slots: 6, slotsMin: 1 });
    expect(resolved({ config, slots: "auto" })).toMatchObject({ slots: 4, slotsMin: 0 });
    const fixed = resolved({ config }, { BLANKET_SLOTS: "2" });
    expect(fixed).toMatchObject({ slots: 2, slotsMin: undefined });
    const wrong = file('slots = "three"\n');
    expect(refusal({ config: wrong }).message).toMatch(/^slots in .*:1 is "three"; use/);
  });

  test("what does not parse is named with line and column", () => {
    const config = file('name = "a"\nslots = = 3\n');
    const error = refusal({ config });
    expect(error.message).toMatch(new RegExp(`^${config}:2:\\d+: .+\\.$`));
    expect(error.details).toMatchObject({ file: config, line: 2 });
  });

  test("a file that is not there is named", () => {
    expect(refusal({ config: "nowhere.toml" }).message).toContain(
      "the configuration file /srv/work/nowhere.toml does not exist",
    );
  });
});

describe("timeout_max", () => {
  test.each(['"3d"', '"3-00:00:00"', "259200"])("reads %s", (value) => {
    const config = resolved({ config: file(`timeout_max = ${value}`) });
    expect(engineSettings(config).timeoutMsMax).toBe(259_200_000);
  });

  test.each(["0", "-1", '""', '"1 month"', '"72:00"', "true"])("refuses %s", (value) => {
    expect(refusal({ config: file(`timeout_max = ${value}`) }).message).toContain("timeout_max");
  });
});
