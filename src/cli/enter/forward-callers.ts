import type { Socket } from "node:net";

import { connectionOf, createTableLookup } from "../../config/connection-owner.ts";
import { BlanketError } from "../../core/errors.ts";

/** @throws STREAM_REFUSED */
export type CallerCheck = (socket: Socket) => Promise<void>;

/**
 * Admits this process's user and root, as a node does. Undefined unless the system tells who has
 * connected, which only Linux does.
 */
export function createCallerCheck(): CallerCheck | undefined {
  if (process.platform !== "linux") return undefined;
  const findOwner = createTableLookup();
  return async (socket) => {
    const userId = await findOwner(connectionOf(socket));
    if (userId === 0 || userId === process.geteuid?.()) return;
    const caller = userId === undefined ? "an unknown user" : `the user with the id ${userId}`;
    const message = `refused a connection of ${caller}; to admit every user of this machine, add --all-users.`;
    throw new BlanketError("STREAM_REFUSED", message);
  };
}
