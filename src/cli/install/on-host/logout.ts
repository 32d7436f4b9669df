// The changes to logind that belong to an installation. @see docs/install-reference.md#logouts

import { hasSystemd } from "../../../config/logind.ts";
import {
  disableLingering,
  enableLingering,
  keepSharedMemory,
  removeDropIn,
} from "../../service/logout.ts";
import type { Note } from "../request.ts";
import type { Changes } from "./changes.ts";
import { type Installation, writeRecord } from "./installation.ts";

export async function protectFromLogout(
  site: Installation,
  changes: Changes,
  note: Note,
): Promise<void> {
  if (!hasSystemd()) return;
  if (site.isSystem) {
    const { change, warning } = await keepSharedMemory({ ...site, taskUser: site.config.taskUser });
    if (change !== undefined) changes.made(removeDropIn);
    for (const text of [change, warning]) if (text !== undefined) note(text);
    return;
  }
  const change = await enableLingering();
  if (change === undefined) return;
  changes.made(disableLingering);
  writeRecord(site, changes, { hasEnabledLingering: true });
  note(change);
}

/** Lingering stays on if somebody else turned it on. */
export async function restoreLogout({ isSystem, layout }: Installation, note: Note): Promise<void> {
  if (layout.hasEnabledLingering) note(await disableLingering());
  const change = isSystem ? await removeDropIn() : undefined;
  if (change !== undefined) note(change);
}
