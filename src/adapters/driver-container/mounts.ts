import { existsSync } from "node:fs";
import { realpath } from "node:fs/promises";
import { resolve } from "node:path";

import { isWithin } from "../../core/file-name.ts";
import type { DriverRequest } from "../../ports/driver.ts";
import { type Mount, quoted, Refusal } from "./options.ts";

/**
 * The mounts of an attempt: its directories and data sets, those that it asks for, and its `cwd` if
 * none of these covers it. `allowed` is from the node's config. @throws Refusal
 */
export async function mountsOf(
  request: DriverRequest,
  asked: readonly Mount[],
  allowed: readonly string[],
): Promise<readonly Mount[]> {
  const { directory, input } = request;
  const cwd = resolve(directory, input?.cwd ?? ".");
  const isCovered = [directory, ...asked.map(({ target }) => target)].some((target) =>
    isWithin(cwd, target),
  );
  const wanted = isCovered ? asked : [...asked, atSamePath(cwd)];
  const roots = (await Promise.all(allowed.map((path) => realpath(path).catch(() => [])))).flat();
  const checked = await Promise.all(wanted.map((mount) => check(mount, roots)));
  return [...checked, ...(await nodeMounts(request)), atSamePath(directory)];
}

/** The mounts that the node chooses, so that they need not be allowed. */
export async function nodeMounts(request: DriverRequest): Promise<readonly Mount[]> {
  // For `exec` in an ended task, the node may have dropped a copy.
  const trees = request.dataPaths?.filter((path) => existsSync(path)) ?? [];
  const data = trees.map((path) => ({ source: path, target: path, isReadOnly: true }));
  return [...(await failedMounts(request)), ...data];
}

/** A cleanup works on the directory of the attempt that failed, unless that has been removed. */
async function failedMounts({ directory, environment }: DriverRequest) {
  const failed = resolve(environment["BLANKET_FAILED_DIRECTORY"] ?? "/");
  const isBeside = failed !== directory && resolve(failed, "..") === resolve(directory, "..");
  const hasFailed = isBeside && (await realpath(failed).catch(() => "")) !== "";
  return hasFailed ? [atSamePath(failed)] : [];
}

export function atSamePath(path: string): Mount {
  return { source: path, target: path, isReadOnly: false };
}

/** The runtime gets the resolved path, which is the one that was checked. */
async function check(mount: Mount, roots: readonly string[]): Promise<Mount> {
  const source = await realpath(mount.source).catch(({ code }: NodeJS.ErrnoException) => {
    throw new Refusal(`Cannot mount ${quoted(mount.source)} (${code}).`);
  });
  if (roots.some((root) => isWithin(source, root))) return { ...mount, source };
  const resolved = source === mount.source ? "" : `, which resolves to ${quoted(source)}`;
  throw new Refusal(
    `This node does not allow mounting ${quoted(mount.source)}${resolved}; add it to mounts in the [container] table of the node's config.`,
  );
}
