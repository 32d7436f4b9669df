import type { Connection } from "@libp2p/interface";

import { sleep } from "../../core/sleep.ts";
import type { Clock } from "../../ports/clock.ts";
import { probeTcp } from "./tcp-probe.ts";

interface Deps {
  readonly clock: Clock;
  /** There is a link again. */
  readonly isBack: () => boolean;
  /** Called once. `isThere`: nothing speaks against dialling at once. */
  readonly lost: (isThere: boolean) => void;
  /** No process is there any more. */
  readonly dead: () => void;
}

/** A process that ends closes its connections before it stops to listen: it is asked for again. */
const againAfterMs = [50, 100, 200, 400, 800];

/**
 * Finds out what has become of the node behind a connection that is lost, which may be dialled at
 * `addresses`. One that was killed refuses connections from then on, and so is known to be dead.
 */
export async function diagnoseDisconnect(
  { clock, isBack, lost, dead }: Deps,
  connection: Connection,
  addresses: readonly string[],
): Promise<void> {
  const places = listenersBehind(connection, addresses);
  let probed = await probeTcp(places);
  if (isBack()) return;
  lost(probed === "open");
  for (const delayMs of againAfterMs) {
    if (probed !== "open") break;
    await sleep(clock, delayMs);
    if (isBack()) return;
    probed = await probeTcp(places);
  }
  if (probed === "refused" && !isBack()) dead();
}

/** Where the connection's other end listens, as far as that is known. */
function listenersBehind(connection: Connection, addresses: readonly string[]): readonly string[] {
  const remote = String(connection.remoteAddr);
  if (connection.direction === "outbound") return [remote];
  const [, family, host] = remote.split("/");
  return addresses.filter((address) => address.startsWith(`/${family}/${host}/`));
}
