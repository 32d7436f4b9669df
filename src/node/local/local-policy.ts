import { randomBytes } from "node:crypto";
import { lstat, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { diskFault } from "../../adapters/files-disk/fault.ts";
import type { LocalPolicy } from "../../adapters/http-fastify/local/local-callers.ts";
import type { NodeConfig } from "../../contract/config/config.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import type { LocalUsers } from "./local-users.ts";
import { createUserCache } from "./user-cache.ts";

/** Also creates or deletes `local.token`. @throws STORE_UNAVAILABLE */
export async function openLocalPolicy(
  { clock, log }: { readonly clock: Clock; readonly log: Log },
  { localAccess: mode, localGroup, dataDirectory, insecure }: NodeConfig,
  { nodeUserId, groupId, taskUser, isListed }: LocalUsers,
): Promise<LocalPolicy> {
  if (mode !== "owner" && localGroup !== undefined) {
    log.warn(`local_group has no effect, because local_access is "${mode}" and not "owner"`);
  }
  if (mode !== "all" && insecure) {
    log.warn("insecure is set, so callers that local_access excludes can still run commands");
  }
  const owners = {
    nodeUserId,
    // The group may be found later.
    get groupId() {
      return groupId();
    },
    taskUserId: taskUser?.userId,
  };
  const users = {
    userOf: createUserCache(clock),
    ...(isListed && { accounts: { isListed, owners } }),
  };
  const tokenPath = join(dataDirectory, "local.token");
  try {
    if (mode === "all") {
      await rm(tokenPath, { force: true });
      return { mode, ...users };
    }
    const common = { ...users, tokenPath, token: await claimToken(tokenPath) };
    if (mode === "token") return { mode, ...common };
    return { mode, ...common, owners, nodeUser: (await users.userOf(nodeUserId)).name };
  } catch (error) {
    throw diskFault(error, tokenPath);
  }
}

/** Replaces a token that is damaged, or that another user could have read or written. */
async function claimToken(path: string): Promise<string> {
  const found = await lstat(path).catch(() => undefined);
  const isOwn = found?.isFile() === true && found.uid === process.geteuid?.();
  const kept = isOwn && (found.mode & 0o077) === 0 ? (await readFile(path, "utf8")).trim() : "";
  if (/^blanket_local_[0-9a-f]{64}$/.test(kept)) return kept;
  const token = `blanket_local_${randomBytes(32).toString("hex")}`;
  await rm(path, { force: true });
  await writeFile(path, `${token}\n`, { flag: "wx", mode: 0o600, flush: true });
  return token;
}
