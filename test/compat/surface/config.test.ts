/** Sets every config key of the release, and checks that both versions resolve it the same way. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { stringify } from "smol-toml";
import { expect, test } from "vitest";

import type { ConfigView } from "../../../src/contract/config/config.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { current, importFrom, release, runCliJson, type Build } from "../support/builds.ts";
import type { Schema } from "./json-schema.ts";

const secret = "ab".repeat(32);

/** `blanket config` only prints these values. It does not connect to or listen on any address. */
async function sampleSettings() {
  const directory = await tempDirectory();
  const file = (name: string, content: string) => {
    writeFileSync(join(directory, name), content);
    return join(directory, name);
  };
  const settings = {
    name: "rabbit",
    data: join(directory, "data"),
    http: "127.0.0.1:9001",
    join: ["127.0.0.1:9002"],
    secret_file: file("secret", secret),
    listen: ["127.0.0.1:9003"],
    advertise: ["127.0.0.1:9004"],
    mdns: true,
    slots: 7,
    tags: ["gpu", "fast"],
    types: [directory],
    store_module: "memory-level",
    host_names: ["rabbit.example"],
    pass_environment: ["AWS_*"],
    upload_bytes_max: 1_000_000,
    log_bytes_max: 8_000_000,
    retention: { success: "2d", error: "3d", keep: "archive", max_bytes: 5, archive_max_bytes: 6 },
    insecure: true,
    read_only: true,
    requests_per_second_max: 12,
    tls_cert: file("cert.pem", ""),
    tls_key: file("key.pem", ""),
    stop_tasks: true,
  };
  return { settings, file };
}

/** Returns the keys that kept their default value. */
async function expectSameConfig(environment: Readonly<Record<string, string>>): Promise<string[]> {
  const resolve = async (build: Build) => {
    const config = await runCliJson<ConfigView>(build, ["config"], environment);
    // The two default directories depend on where the build is and where it runs.
    const defaults = [build.directory, process.cwd()].map((path) => join(path, "task-types"));
    const typeDirectories = config.typeDirectories.filter((path) => !defaults.includes(path));
    return { ...config, typeDirectories };
  };
  const [before, after] = await Promise.all([resolve(release), resolve(current)]);
  expect(after).toMatchObject(before);
  return Object.keys(before.sources).filter((key) => before.sources[key] === "default");
}

test("the sample settings cover every key of the release", async () => {
  const { properties = {} } = await importFrom<Schema>(release, "configFileSchema");
  const { settings } = await sampleSettings();
  expect(Object.keys(settings).toSorted()).toEqual(Object.keys(properties).toSorted());
});

test("every key in a config file", async () => {
  const { settings, file } = await sampleSettings();
  const BLANKET_CONFIG = file("node.toml", stringify(settings));
  const unset = await expectSameConfig({ BLANKET_CONFIG, BLANKET_LISTEN: "" });
  expect(unset).toEqual([]);
});

test("every key as an environment variable", async () => {
  const { retention: _hasNoVariable, ...settings } = (await sampleSettings()).settings;
  const variables = Object.entries(settings).map(([key, value]) => [
    `BLANKET_${key.toUpperCase()}`,
    String(value),
  ]);
  const unset = await expectSameConfig(Object.fromEntries(variables));
  expect(unset).toEqual(["retention"]);
});

test("BLANKET_SECRET, and the defaults of all other keys", async () => {
  const unset = await expectSameConfig({ BLANKET_SECRET: secret, BLANKET_LISTEN: "" });
  expect(unset).not.toContain("secret");
});
