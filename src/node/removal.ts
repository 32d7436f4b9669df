// Keeps a removed node stopped. A supervisor restarts a node with the same flags and settings, so
// none of those can stand for a person's consent to join again.
// @see docs/clusters.md#a-removed-machine-stays-out

import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";

import { readIfThere, unusable, writeSynced } from "../adapters/identity-libp2p/data-file.ts";
import { discardIdentity } from "../adapters/identity-libp2p/identity-libp2p.ts";
import { syncPath } from "../archive/sync-path.ts";
import { removedFilePath } from "../config/removed-file.ts";
import type { NodeConfig } from "../contract/config/config.ts";
import { BlanketError } from "../core/errors.ts";
import type { NodeId } from "../core/ids.ts";
import type { Store } from "../ports/store.ts";
import { sha256 } from "./sha256.ts";

type Home = Pick<NodeConfig, "dataDirectory" | "name">;

/**
 * Records the removal, and returns the code for `--rejoin`. The identity goes last: until the file
 * is on disk, only the cluster's refusal of that identity keeps the node out.
 * @throws STORE_UNREADABLE
 */
export async function recordRemoval({ dataDirectory }: Home, id: NodeId): Promise<string> {
  const path = removedFilePath(dataDirectory);
  const content = `${id}\n`;
  try {
    await writeSynced(path, content);
    await syncPath(dataDirectory);
  } catch (error) {
    throw unusable(path, "written", error);
  }
  await discardIdentity({ dataDirectory });
  return codeOf(content);
}

/**
 * Returns true if the node was removed and `rejoin` is the code of that removal.
 * @throws NODE_REMOVED if it was removed and the code is missing or belongs to another removal
 */
export async function checkRemoval(home: Home, rejoin: string | undefined): Promise<boolean> {
  const path = removedFilePath(home.dataDirectory);
  // A directory that cannot be entered gets its own error when the node opens it.
  const content = existsSync(path) ? await readIfThere(path) : undefined;
  if (content === undefined) return false;
  const code = codeOf(content.toString());
  if (rejoin !== code) throw removed(home, code);
  return true;
}

/** Uses up the consent. Call it with the store locked, so that no other daemon writes the file. */
export async function clearRemoval(home: Home, rejoin: string | undefined): Promise<void> {
  if (!(await checkRemoval(home, rejoin))) return;
  await discardIdentity(home);
  await rm(removedFilePath(home.dataDirectory));
  await syncPath(home.dataDirectory);
}

/** Finishes a removal that reached the store but not the file. @throws NODE_REMOVED */
export async function assertNotRetired(store: Store, home: Home, id: NodeId): Promise<void> {
  const own = await store.get("member", id);
  if (own?.status === "retired") throw removed(home, await recordRemoval(home, id));
}

export function howToRejoin(code: string): string {
  return `To join it again as a new node, run \`blanket add HOST\` on a member, or start it with \`--rejoin ${code}\`.`;
}

/** A hash, so that a damaged or empty file has a code too. */
function codeOf(content: string): string {
  return sha256(content).slice(0, 8);
}

function removed({ name, dataDirectory }: Home, code: string): BlanketError {
  return new BlanketError(
    "NODE_REMOVED",
    `${name} does not start, because an operator removed it from the cluster. ${howToRejoin(code)}`,
    { dataDirectory, rejoin: code },
  );
}
