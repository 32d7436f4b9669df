/**
 * Goal: a configuration is read as people write and save it, or the error names the cause and line.
 * Method: resolveConfig on real files.
 */

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";

import { resolveConfig } from "../../../../src/node/config/resolve-config.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

let root: string;

beforeEach(async () => {
  root = await tempDirectory();
  vi.stubEnv("HOME", join(root, "home"));
});
afterEach(() => void vi.unstubAllEnvs());

function resolved(flags = {}, environment = {}) {
  const machine = { hostName: "rabbit", cpuCount: 1, userId: process.getuid?.() };
  const places = { homeDirectory: root, currentDirectory: root, systemDirectory: root };
  return resolveConfig({ flags, environment }, { ...machine, ...places });
}

function read(content: string | Uint8Array, name = "blanket.toml") {
  writeFileSync(join(root, name), content);
  return resolved();
}

describe("blanket.toml", () => {
  test("takes values as flags and variables do", () => {
    const toml = `tags = "a, b"\njoin = "otter:8774"\nhttp = 8783\nslots = "3"\nmdns = "yes"\ntypes = "x,y"
      upload_bytes_max = "100MB"\n[retention]\nmax_bytes = "10GiB"\nsuccess = "30 days"\nkeep = "Archive"`;
    expect(read(toml)).toMatchObject({
      tags: ["a", "b"],
      join: { addresses: ["/dns/otter/tcp/8774"] },
      http: { port: 8783 },
      slots: 3,
      mdns: true,
      typeDirectories: expect.arrayContaining([join(root, "x,y")]),
      uploadBytesMax: 100_000_000,
      retention: { bytesMax: 10 * 2 ** 30, successMs: 30 * 86_400_000, keep: "archive" },
    });
    expect(resolved({}, { BLANKET_LOG_BYTES_MAX: "5MiB" }).logBytesMax).toBe(5 * 2 ** 20);
  });

  test("may be UTF-16", () => {
    expect(read(Buffer.from("\uFEFFslots = 3\r\n", "utf16le")).slots).toBe(3);
  });

  test.each([
    [Buffer.from('\ndata = "café"\n', "latin1"), /blanket\.toml: .*Latin-1/],
    [Buffer.from("slots = 3\n", "utf16le"), /blanket\.toml: .*byte order mark/],
    ["# one\n\nslots = -1", /blanket\.toml:3:1: slots/],
    ['\nhttp = "what"', /http in .*blanket\.toml:2 is "what"/],
    ['[retention]\n\nsuccess = "1 month"', /blanket\.toml:3:1: .*use days/],
    ['\nlog_bytes_max = "10m"', /blanket\.toml:2:1: .*"10MB".*"10MiB"/],
    ["[retention]\nsucess = 1", /blanket\.toml:2:1: .*did you mean success/],
    [Array.from({ length: 9 }, (_, index) => `k${index} = 1`).join("\n"), /line 9: unknown key k8/],
    [`\n${"a.".repeat(10_000)}a = 1`, /blanket\.toml:2:1: .*limit of 32 levels/],
    ["name = “rabbit”", /typographic quotes/],
    ["name = rabbit", /in quotes/],
    ['data = "C:\\Users"', /single quotes/],
    ['data = "$DATA/x"', /only ~\/ and \$HOME\/ are expanded/],
  ])("rejects case %#", (content, message) => {
    expect(() => read(content)).toThrow(message);
  });

  test("is not read without end", () => {
    expect(() => resolved({ config: "/dev/zero" })).toThrow(
      /\/dev\/zero is larger than .*1024 KiB/,
    );
    expect(() => resolved({ secretFile: "/dev/zero" })).toThrow(/larger than/);
  });
});

describe("a top-level key below a table", () => {
  const phone = '[channels.phone]\nkind = "webhook"\nurl = "http://127.0.0.1:1"';
  const allocation = '[allocations.big]\ndriver = "slurm"';

  test.each([
    phone,
    allocation,
    `${allocation}\n[allocations.big.resources]`,
    '[plugins.lab]\nkind = "driver"\ncommand = ["lab"]',
    ...["channels", "resources", "retention", "container", "slurm"].map((name) => `[${name}]`),
  ])("is named after %j", (table) => {
    const line = table.split("\n").length + 1;
    expect(() => read(`${table}\nhttp = "0.0.0.0:8773"`)).toThrow(
      new RegExp(`toml:${line}:1: http is a top-level key.*move it above the first table`),
    );
  });

  test.each(["[resources]\nslots = 2", `${phone}\n[channels.phone.headers]\nhttp = "8783"`])(
    "gets a warning if the table takes any name: %j",
    (toml) => expect(read(toml).notes.join("\n")).toContain("move it above the first table"),
  );

  test.each([
    `${allocation}\nslots = 2`,
    phone.replace("phone", "http"),
    "resources = { slots = 2 }",
  ])("is not seen in %j", (toml) => expect(read(toml).notes.join("\n")).not.toContain("move it"));
});

describe("~", () => {
  test("is the home directory in a file, a flag and a variable", () => {
    const config = read('data = "~/data"\ntypes = ["$HOME/types"]');
    expect(config.dataDirectory).toBe(join(root, "home/data"));
    expect(config.typeDirectories[0]).toBe(join(root, "home/types"));
    expect(resolved({ data: "~" }).dataDirectory).toBe(join(root, "home"));
    expect(resolved({}, { BLANKET_TYPES: "a:~/b" }).typeDirectories[1]).toBe(join(root, "home/b"));
  });

  test("stays a directory's name if version 0.1.0 stored data there", () => {
    mkdirSync(join(root, "~/data"), { recursive: true });
    writeFileSync(join(root, "~/data/cluster.json"), "");
    const { dataDirectory, notes } = read('data = "~/data"');
    expect(dataDirectory).toBe(join(root, "~/data"));
    expect(notes.join("\n")).toContain("move the directory");
  });
});

describe("blanket.json", () => {
  test.each([
    '\uFEFF{"port": 22011}',
    '{"port": 22011,}',
    '{"Port": 22011}',
    '// the "port"\n{"port": 22011, /* , */ "database": "a//b,}"}',
  ])("is read: %j", (content) => {
    expect(read(content, "blanket.json").http.port).toBe(22_011);
  });

  test.each([
    ['{\n"port": 1 2}', /because it is not valid JSON \(line 2/],
    ['{"port": 1, "fruit": 1}', /because it has the key "fruit"/],
    ['{"port": "none"}', /ignoring port, because its value is not valid/],
  ])("is not ignored silently: %j", (content, note) => {
    expect(read(content, "blanket.json").notes.join("\n")).toMatch(note);
  });
});
