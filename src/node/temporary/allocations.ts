import { mkdir, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { formatToml } from "../../config/parse-toml.ts";
import type { NodeConfig } from "../../contract/config/config.ts";
import { isLoopbackAddress } from "../../contract/config/peer-address.ts";
import {
  type Allocation,
  type AllocationConfig,
  allocationTag,
  jobIdCharacters,
} from "../../core/allocation/allocation.ts";
import { isBatchDriver } from "../../core/driver/choice.ts";
import { toResourcesView } from "../../core/resources/resources.ts";
import { quoteWord } from "../../core/task-type/template.ts";

/** Compute hosts are assumed to have the same programs as this node, and so the same tags. */
export function allocationsOf(
  config: NodeConfig,
  detectedTags: readonly string[],
): readonly Allocation[] {
  const common = detectedTags.filter((tag) => !tag.startsWith("node:"));
  return Object.entries(config.allocations).map(([name, each]) => {
    const { driver, resources, nodesMax, wallTimeMs, slots } = each;
    const exact = isBatchDriver(driver) && { exact_time: "true" };
    const driverOptions = { ...exact, ...each.driverOptions };
    const job = {
      type: "bash_task",
      environment: { DEFAULT_COMMAND: commandOf(config, name, each) },
      driver,
      ...(Object.keys(driverOptions).length > 0 && { driverOptions }),
      resources,
    };
    const tags = [...new Set([...common, ...ownTags(name, each)])];
    return { name, driver, nodesMax, wallTimeMs, slots, tags, capacity: resources, job };
  });
}

function ownTags(name: string, { tags }: AllocationConfig): readonly string[] {
  return [allocationTag(name), ...tags];
}

function fileOf({ dataDirectory }: NodeConfig, name: string): string {
  return join(dataDirectory, "allocations", name);
}

function commandOf(config: NodeConfig, name: string, each: AllocationConfig): string {
  const words = [
    ...(each.command ?? [process.execPath, ...process.argv.slice(1, 2)]),
    "node",
    "--temporary",
    `--wall-time=${each.wallTimeMs / 1_000}`,
    `--idle-timeout=${each.idleTimeoutMs / 1_000}`,
    ...(each.graceMs === undefined ? [] : [`--grace=${each.graceMs / 1_000}`]),
    `--config=${fileOf(config, `${name}.toml`)}`,
  ];
  const nodeName = `"${name}-\${BLANKET_TASK_ID:0:${jobIdCharacters}}"`;
  return `exec ${words.map(quoteWord).join(" ")} --name ${nodeName}`;
}

/** Writes the join token and the config of an allocation's nodes, for this user only. */
export async function shareJoinToken(
  config: NodeConfig,
  name: string,
  token: string,
): Promise<void> {
  const each = config.allocations[name];
  if (each === undefined) return;
  const tokenFile = fileOf(config, `${name}.token`);
  await mkdir(fileOf(config, ""), { recursive: true, mode: 0o700 });
  await replace(tokenFile, `${token}\n`);
  const isLocal = config.listen.every(isLoopbackAddress);
  const settings = {
    join: [`@${tokenFile}`],
    ...(isLocal && { listen: ["127.0.0.1:0"] }),
    slots: each.slots,
    tags: ownTags(name, each),
    types: config.typeDirectories,
    pass_environment: config.passEnvironment,
    upload_bytes_max: config.uploadBytesMax,
    ...(config.logBytesMax !== undefined && { log_bytes_max: config.logBytesMax }),
    // Other users' jobs run on the same host.
    local_access: config.localAccess === "token" ? "token" : "owner",
    strict_environment: config.strictEnvironment,
    accept_cluster_types: config.acceptClusterTypes,
    resources: { gpus: 0, ...toResourcesView(each.resources) },
  };
  await replace(fileOf(config, `${name}.toml`), formatToml(settings));
}

/** A job may be reading the file. */
async function replace(path: string, text: string): Promise<void> {
  await writeFile(`${path}.new`, text, { mode: 0o600 });
  await rename(`${path}.new`, path);
}
