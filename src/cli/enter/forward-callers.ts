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
    const message =
      userId === undefined
        ? "dropped a connection whose user cannot be found, because its client had already closed it or runs outside WSL; let the client wait for an answer, or admit every user with --all-users."
        : `refused a connection of the user with the id ${userId}; to admit every user of this machine, add --all-users.`;
    throw new BlanketError("STREAM_REFUSED", message);
  };
}
