/**
 * Goal: a node finds its file where people put one, and no file that is not meant for it stops it.
 * Method: resolveConfig with the directories of a made-up machine, which hold real files.
 */
import { chmodSync, chownSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { beforeEach, describe, expect, test } from "vitest";

import type { NodeConfig, NodeFlags, NodeOptions } from "../../../../src/contract/config/config.ts";
import type { Machine } from "../../../../src/node/config/default-layer.ts";
import { resolveConfig } from "../../../../src/node/config/resolve-config.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

let machine: Machine;
let places: Readonly<Record<"working" | "xdg" | "user" | "system", string>>;

beforeEach(async () => {
  const root = await tempDirectory();
  places = {
    working: join(root, "work"),
    xdg: join(root, "xdg/blanket"),
    user: join(root, "home/.config/blanket"),
    system: join(root, "etc/blanket"),
  };
  for (const place of Object.values(places)) mkdirSync(place, { recursive: true });
  machine = {
    hostName: "rabbit",
    cpuCount: 1,
    homeDirectory: join(root, "home"),
    currentDirectory: places.working,
    systemDirectory: join(root, "etc"),
    userId: process.getuid?.(),
  };
});

function write(place: keyof typeof places, name: string, content: string | object): string {
  const path = join(places[place], name);
  writeFileSync(path, typeof content === "string" ? content : JSON.stringify(content));
  return path;
}

function resolved(
  flags: NodeFlags = {},
  environment: NodeOptions["environment"] = {},
  changes: Partial<Machine> = {},
): NodeConfig {
  return resolveConfig({ flags, environment }, { ...machine, ...changes });
}

describe("blanket.toml", () => {
  test("is found in the working directory, the user's and the machine's, in this order", () => {
    expect(resolved().configFile).toBeUndefined();
    for (const place of ["system", "user", "working"] as const) {
      const path = write(place, "blanket.toml", `name = "${place}"\n`);
      expect(resolved()).toMatchObject({
        name: place,
        configFile: path,
        sources: { name: "file" },
      });
    }
  });

  test("is looked for in $XDG_CONFIG_HOME where that is absolute", () => {
    write("user", "blanket.toml", 'name = "user"\n');
    const path = write("xdg", "blanket.toml", 'name = "xdg"\n');
    expect(resolved({}, { XDG_CONFIG_HOME: dirname(places.xdg) }).configFile).toBe(path);
    expect(resolved({}, { XDG_CONFIG_HOME: "xdg" }).name).toBe("user");
  });

  test("yields to $BLANKET_CONFIG, and that to --config", () => {
    write("working", "blanket.toml", 'name = "found"\n');
    const other = write("system", "other.toml", 'name = "other"\n');
    write("working", "third.toml", 'name = "third"\n');
    expect(resolved({}, { BLANKET_CONFIG: other }).name).toBe("other");
    expect(resolved({}, { BLANKET_CONFIG: "" }).name).toBe("found");
    expect(resolved({ config: "third.toml" }, { BLANKET_CONFIG: other }).name).toBe("third");
    expect(resolved({ config: "/dev/null" }).name).toBe("rabbit");
  });

  test("of another user is left alone: anybody may put one in /tmp", () => {
    const path = write("working", "blanket.toml", 'name = "planted"\n');
    const [owner, reader] = [4711, 4712];
    if (machine.userId === 0) chownSync(path, owner, owner);
    const left = `ignoring ${path} because it belongs to another user; pass it with --config to use it`;
    expect(resolved({}, {}, { userId: reader })).toMatchObject({ name: "rabbit", notes: [left] });
    expect(resolved({ config: path }, {}, { userId: reader }).name).toBe("planted");
  });

  test("with a mistake stops the node, wherever it lies", () => {
    const path = write("system", "blanket.toml", "slot = 1\n");
    expect(() => resolved()).toThrow(`${path}:1:1: unknown key slot: did you mean slots?`);
    expect(() => resolved({}, { BLANKET_CONFIG: "gone.toml" })).toThrow("gone.toml does not exist");
  });
});

describe("blanket.json", () => {
  const original = {
    port: 9000,
    tasks: { typesPaths: ["./types"], resultsPath: "results" },
    logLevel: "debug",
    workers: { logfileNameTemplate: "worker.log" },
  };

  test("of the original Blanket is understood, and says what of it has no meaning", () => {
    const path = write("system", "blanket.json", original);
    const { http, typeDirectories, notes, configFile } = resolved();
    expect(configFile).toBe(path);
    expect(http).toEqual({ host: "127.0.0.1", port: 9000 });
    expect(typeDirectories[0]).toBe(join(places.working, "types"));
    expect(notes).toEqual([
      `loaded configuration from ${path}`,
      ...["tasks.resultsPath", "logLevel", "workers.logfileNameTemplate"].map(
        (key) =>
          `${path}: ignoring ${key}, a setting of the original Blanket that is not supported`,
      ),
    ]);
  });

  test("has one directory of task types in older versions, and yields to a blanket.toml beside it", () => {
    write("working", "blanket.json", { tasks: { typesPath: "old" } });
    expect(resolved().typeDirectories[0]).toBe(join(places.working, "old"));
    write("working", "blanket.toml", "");
    expect(resolved().typeDirectories[0]).toBe(join(places.working, "task-types"));
  });

  test("can be named", () => {
    const path = write("system", "mine.json", original);
    expect(resolved({ config: path }).http.port).toBe(9000);
  });

  test.each<[string, string | object]>([
    ["for a task", { fruit: "pear" }],
    ["for a task that has a port, too", { port: 1, host: "db" }],
    ["with nothing in it", {}],
    ["with a list", [1]],
    ["that is none", '{"port": 1'],
    ["of any size", `{"port": 1}${" ".repeat(20_000)}`],
    ["with another port", { port: "none", database: 5 }],
  ])("%s never stops a node", (_what, content) => {
    write("working", "blanket.json", content);
    write("system", "blanket.toml", 'name = "system"\n');
    const config = resolved();
    expect(config.http.port).toBe(8773);
  });

  test("that can't be read never stops a node", () => {
    chmodSync(write("working", "blanket.json", original), 0);
    expect(resolved({}, {}).name).toBe("rabbit");
  });
});
