/** Sets every config key of the release, and checks that both versions resolve it the same way. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { stringify } from "smol-toml";
import { expect, test } from "vitest";

import type { ConfigView } from "../../../src/contract/config/config.ts";
import { isTable } from "../../../src/core/input/is-table.ts";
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
  // No exported schema has the keys of channels, plug-ins and allocations, so each is set here.
  const batch = { max_jobs: 3, poll_interval: "5s", account: "lab", options: ["--quiet"] };
  const headers = { "X-Team": "lab" };
  const folding = { fold: true, remind: "2h" };
  const tls = { url: "https://127.0.0.1:9009", ca: file("ca.pem", "") };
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
    retention: {
      success: "2d",
      error: "3d",
      keep: "archive",
      max_bytes: 5,
      archive_max_bytes: 6,
      copies: 2,
    },
    insecure: true,
    read_only: true,
    requests_per_second_max: 12,
    tls_cert: file("cert.pem", ""),
    tls_key: file("key.pem", ""),
    stop_tasks: true,
    fencing: false,
    resources: { cpus: 3, memory: "2GB", gpus: 1, license: 2 },
    channels: {
      chat: { kind: "webhook", secret: "c2VjcmV0", format: "ntfy", headers, ...tls, ...folding },
      mail: {
        kind: "mail",
        host: "127.0.0.1",
        port: 9006,
        tls: "starttls",
        ca: tls.ca,
        user: "rabbit",
        password: "carrot",
        from: "rabbit@example.org",
        to: ["otter@example.org"],
        ...folding,
      },
      pager: { kind: "task", type: "echo_task", ...folding },
      monitor: { kind: "heartbeat", headers, ...tls },
    },
    container: { runtime: "docker", mounts: [directory] },
    slurm: { ...batch, partition: "long" },
    pbs: { ...batch, queue: "long" },
    sge: { ...batch, queue: "long" },
    plugins: {
      lab: {
        kind: "driver",
        command: ["true"],
        options: { level: 1 },
        environment: { LEVEL: "1" },
        timeout: "5s",
        max_tasks: 2,
        secrets: true,
      },
      inbox: { kind: "queue", command: ["true"], types: ["echo_task"], outcomes: true },
    },
    allocations: {
      night: {
        driver: "slurm",
        driver_options: { partition: "night" },
        resources: { cpus: 2, memory: "1GB", gpus: 1 },
        wall_time: "2h",
        idle_timeout: "10m",
        slots: 2,
        tags: ["borrowed"],
        max_nodes: 3,
        grace: "20s",
        command: ["blanket"],
      },
    },
    local_access: "owner",
    local_group: "staff",
    task_user: "nobody",
    enforcement: "polling",
    cgroup_delegated: true,
    strict_environment: true,
    accept_cluster_types: false,
    apply: directory,
    hook_listen: "127.0.0.1:9007",
    allow_exec: false,
    fair_share: false,
    accounts: ["ada", "@lab"],
    visible_gpus: [0, 2],
    gpu_busy_memory: "1GB",
    hide_gpus: true,
    gpus_per_owner: 2,
    proxy: "http://127.0.0.1:9010",
    no_proxy: ["lab.example"],
    sleeps: true,
    wake_on_lan: true,
    timeout_max: "2d",
    web_url: "https://rabbit.example",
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
  // The changelog lists these.
  const newDefaults = Object.entries({ localAccess: "owner", logBytesMax: 0 });
  const changed = newDefaults.filter(([key]) => before.sources[key] === "default");
  expect(after).toMatchObject({ ...before, ...Object.fromEntries(changed) });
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
  const entries = Object.entries<unknown>((await sampleSettings()).settings);
  // Tables have no variable.
  const tables = entries.filter(([, value]) => isTable(value)).map(([key]) => key);
  const variables = entries
    .filter(([key]) => !tables.includes(key))
    .map(([key, value]) => [`BLANKET_${key.toUpperCase()}`, String(value)]);
  const unset = await expectSameConfig(Object.fromEntries(variables));
  expect(unset.toSorted()).toEqual(tables.toSorted());
});

test("BLANKET_SECRET, and the defaults of all other keys", async () => {
  const unset = await expectSameConfig({ BLANKET_SECRET: secret, BLANKET_LISTEN: "" });
  expect(unset).not.toContain("secret");
});
