/**
 * Goal: what docs/ says of the commands, the configuration and the metrics is what holds.
 * Method: the made parts are made anew, the examples are read as a node reads them, and each
 * variable that the page promises is tried.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, test } from "vitest";

import { pageNames, pagePath, writtenPage } from "../../../scripts/docs/pages.ts";
import { renderConfig } from "../../../src/cli/present/config.ts";
import { configFileSchema, type ConfigFile } from "../../../src/contract/config/config-file.ts";
import { resolveConfig } from "../../../src/node/config/resolve-config.ts";
import { shownConfig } from "../../../src/node/config/shown-config.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

test.each(pageNames)("%s is what `npm run docs` makes", async (name) => {
  expect(readFileSync(pagePath(name), "utf8")).toBe(await writtenPage(name));
});

test("docs/metrics.md has the type and the labels of each kind of metric", () => {
  const page = readFileSync(pagePath("metrics.md"), "utf8");
  const rows = [
    "| `blanket_notifications_total` | counter | `channel`, `result` |",
    "| `blanket_store_batch_seconds` | histogram |  |",
    "| `blanket_tasks_queued` | gauge |  |",
    "| `blanket_peer_missed_frames` | gauge | `node` |",
    "| `blanket_pool_limit` | gauge | `pool` |",
    "| `blanket_gpu_info` | gauge | `gpu`, `model`, `state` |",
    "| `process_cpu_seconds_total` | counter |  |",
  ];
  expect(rows.filter((row) => !page.includes(row))).toEqual([]);
});

describe("docs/config.md", () => {
  const page = readFileSync(pagePath("config.md"), "utf8");

  test("has an example that a node takes", async () => {
    const config = join(await tempDirectory(), "blanket.toml");
    const [, example = ""] = /```toml\n(.*?)```/s.exec(page) ?? [];
    writeFileSync(config, example);
    const { http, sources } = resolveConfig({ flags: { config }, environment: {} });
    expect(http.port).toBe(8773);
    expect(sources["retention"]).toBe("file");
  });

  test("tells the true defaults, where they are the same everywhere", () => {
    const config = resolveConfig({ flags: {}, environment: { BLANKET_CONFIG: "/dev/null" } });
    const lines = renderConfig(shownConfig(config), { columns: undefined, colour: false });
    const told = [...page.matchAll(/^\| `(\w+)` \| [^|]+ \| `([^$`]+)`/gm)];
    expect(told.length).toBeGreaterThan(5);
    for (const [, key, value] of told) {
      expect(lines).toMatch(new RegExp(`^${key} +default +${value}$`, "m"));
    }
  });

  const samples: Readonly<Record<Exclude<keyof ConfigFile, "retention">, string>> = {
    name: "rabbit",
    data: "/data",
    http: "1",
    hook_listen: "2",
    join: "otter:1",
    secret_file: "secret",
    listen: "0.0.0.0:1",
    advertise: "otter:1",
    mdns: "1",
    slots: "1",
    fencing: "0",
    tags: "gpu",
    types: "/types",
    store_module: "level",
    host_names: "otter",
    pass_environment: "CUDA_*",
    accounts: "@lab",
    visible_gpus: "2,3",
    gpu_busy_memory: "1GB",
    hide_gpus: "1",
    gpus_per_owner: "2",
    proxy: "proxy:3128",
    no_proxy: ".lab",
    web_url: "http://rabbit.local:8773",
    upload_bytes_max: "1",
    log_bytes_max: "10000000",
    insecure: "1",
    local_access: "owner",
    local_group: "staff",
    task_user: "nobody",
    strict_environment: "1",
    sleeps: "1",
    wake_on_lan: "1",
    accept_cluster_types: "0",
    apply: "jobs",
    read_only: "1",
    requests_per_second_max: "1",
    tls_cert: "cert.pem",
    tls_key: "key.pem",
    stop_tasks: "1",
    allow_exec: "0",
    fair_share: "0",
    timeout_max: "3d",
    enforcement: "off",
    cgroup_delegated: "1",
  };

  test("promises variables that work", async () => {
    const secretFile = join(await tempDirectory(), "secret");
    writeFileSync(secretFile, "07".repeat(32));
    const variables = Object.entries({ ...samples, secret_file: secretFile }).map(
      ([key, sample]) => [`BLANKET_${key.toUpperCase()}`, sample] as const,
    );
    for (const [name] of variables) expect(page).toContain(`\`${name}\``);
    const environment = { ...Object.fromEntries(variables), BLANKET_CONFIG: "/dev/null" };
    const { sources } = resolveConfig({ flags: {}, environment });
    const others = Object.entries(sources).filter(([, source]) => source !== "environment");
    // Tables have no variable.
    const tables = Object.entries(configFileSchema.properties).filter(
      ([, schema]) => schema.type === "object",
    );
    expect(new Map(others)).toEqual(new Map(tables.map(([key]) => [key, "default"])));
    expect(Object.keys(sources)).toHaveLength(Object.keys(configFileSchema.properties).length);
  });
});
