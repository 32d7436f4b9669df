/** What a container's command line needs to know about the runtime. Each answer is kept. */

import process from "node:process";

import type { RunUser } from "../../contract/keeper/as-user.ts";
import { call } from "./call.ts";
import type { Account } from "./command-lines.ts";
import { homePath } from "./entry-script.ts";
import type { ContainerOptions } from "./options.ts";
import type { Host, Runtime } from "./runtime.ts";

const infos = new WeakMap<Runtime, Promise<string>>();
const localImages = new WeakMap<Runtime, Set<string>>();

/**
 * Must precede any other call of podman, whose first call is special. It creates podman's locks,
 * which fails if another does so at once. It also starts a process that stays for ever, and that
 * must not inherit the environment of a task's client, with that task's secrets.
 */
export async function initialize(host: Host, runtime: Runtime): Promise<void> {
  if (runtime.name === "podman") await infoOf(host, runtime);
}

function infoOf(host: Host, runtime: Runtime): Promise<string> {
  const info =
    infos.get(runtime) ??
    askForInfo(host, runtime).catch((error: unknown) => {
      infos.delete(runtime);
      throw error;
    });
  infos.set(runtime, info);
  return info;
}

async function askForInfo(host: Host, runtime: Runtime): Promise<string> {
  const fields =
    runtime.name === "podman"
      ? "rootless={{.Host.Security.Rootless}}"
      : "{{.NCPU}} {{.SecurityOptions}}";
  const info = await call(host, [runtime.program, "info", `--format=${fields}`]);
  // An older Docker client prints zeros if its engine is down.
  if (info.startsWith("0 ")) throw new Error("Cannot connect to the Docker daemon.");
  return info;
}

export async function accountOf(
  host: Host,
  runtime: Runtime,
  { user }: ContainerOptions,
): Promise<Account> {
  const own = host.taskUser ?? ownIds();
  const mayBeRootless = ownIds().userId !== 0 && runtime.name !== "apptainer";
  const isRootless =
    mayBeRootless && /rootless=true|name=rootless/.test(await infoOf(host, runtime));
  if (user !== undefined) return { user, name: nameOf(user.replace(/:.*/, "")), groups: [] };
  const groups = own.groupIds.map(String);
  if (!isRootless)
    return { user: `${own.userId}:${own.groupId}`, name: host.userName ?? "user", groups };
  // A rootless runtime maps the container's root to the user who runs it, and no other group.
  const keepsGroups = runtime.name === "podman" && groups.length > 1;
  return { user: "0:0", name: "root", groups: keepsGroups ? ["keep-groups"] : [] };
}

function ownIds(): Pick<RunUser, "userId" | "groupId" | "groupIds"> {
  const [userId, groupId] = [process.geteuid?.() ?? 0, process.getegid?.() ?? 0];
  return { userId, groupId, groupIds: userId === 0 ? [] : (process.getgroups?.() ?? []) };
}

function nameOf(user: string): string {
  if (user === "0") return "root";
  return /^\d+$/.test(user) ? "user" : user;
}

/** Replaces the image's /etc/passwd, which lacks the node's user. Many programs need a name. */
export function passwdOf({ user, name }: Account): string {
  const [userId, groupId] = user.split(":");
  return [
    "root:x:0:0::/root:/bin/sh",
    `${name}:x:${userId}:${groupId}::${homePath}:/bin/sh`,
    "nobody:x:65534:65534::/nonexistent:/bin/sh\n",
  ].join("\n");
}

/** Docker refuses a limit above its number of CPUs. */
export async function milliCpusMaxOf(
  host: Host,
  runtime: Runtime,
  wanted = 0,
): Promise<number | undefined> {
  if (runtime.name !== "docker" || wanted <= 1_000) return undefined;
  return 1_000 * Number((await infoOf(host, runtime)).split(" ")[0]);
}

/** As for Docker, a name without a registry is a local image, or else one on Docker Hub. */
export async function imageOf(host: Host, runtime: Runtime, image: string): Promise<string> {
  const hasRegistry = /^(?:localhost|[^/]*[.:][^/]*|)\//.test(image);
  const local = localImages.get(runtime) ?? new Set();
  if (runtime.name !== "podman" || hasRegistry || local.has(image)) return image;
  const isLocal = await call(host, [runtime.program, "image", "exists", image]).then(
    () => true,
    () => false,
  );
  if (isLocal) localImages.set(runtime, local.add(image));
  return isLocal ? image : `docker.io/${image}`;
}
