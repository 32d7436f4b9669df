import { dayOf, gapOf, gapSheet } from "../../core/hours/sheet.ts";
import { hexOf } from "../../core/ids.ts";
import { temporaryFrom } from "../../core/membership/temporary.ts";
import { shortChainsSchema } from "../../core/store/tables.ts";
import type { Store } from "../../ports/store.ts";
import { checkStoredIsolation } from "../access/isolation.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import type { Workers } from "../execution/workers.ts";
import { sheetWrite } from "../hours/sheets.ts";

interface LoadSessionDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly keySpace: KeySpace;
  readonly workers: Workers;
}

/** Loads the session and stores the new boot number. Must run first, so that it never repeats. */
export async function loadSession(
  { ports: { random, clock, hash }, session, workers, options, keySpace }: LoadSessionDeps,
  store: Store,
): Promise<void> {
  session.boot = Number((await store.get("meta", "boot")) ?? 0) + 1;
  const keys = [
    "tokenKey",
    "workerNumber",
    "cordoned",
    "synced",
    "keysSealed",
    "isolation",
    "schema",
    "hoursBoot",
  ];
  const [tokenKey, workerNumber, cordoned, synced, sealed, epoch, schema, hoursBoot] =
    await store.getMany("meta", keys);
  session.isolationEpoch = checkStoredIsolation(epoch, options);
  session.hasShortChains = schema === shortChainsSchema;
  keySpace.loadSealed(Number(sealed ?? -1));
  workers.numberFrom(Number(workerNumber ?? 0));
  session.tokenKey = typeof tokenKey === "string" ? tokenKey : hexOf(random.bytes(32));
  session.isCordoned = cordoned === 1;
  // The store of an uncordoned node may still have these.
  session.isDraining = session.isCordoned && (await store.get("meta", "draining")) === 1;
  session.isLeaving = session.isCordoned && (await store.get("meta", "leaving")) === 1;
  if (options.temporary !== undefined) {
    session.temporary = temporaryFrom(options.temporary, clock.now());
    session.isLeaving = true;
  }
  // A node that joins for the first time must sync before it is ready.
  session.isSyncing = synced !== 1 && options.seeds.length > 0;
  const uncounted = gapSheet(hash, gapOf("older", options.name, dayOf(clock.now())));
  const isUpgrade = tokenKey !== undefined && followsOlderVersion(session.boot, hoursBoot);
  await store.write([
    { kind: "put", table: "meta", key: "boot", value: session.boot },
    { kind: "put", table: "meta", key: "tokenKey", value: session.tokenKey },
    { kind: "put", table: "meta", key: "hoursBoot", value: session.boot },
    ...(isUpgrade ? [sheetWrite(uncounted)] : []),
  ]);
}

/** Whether the previous start counted no hours. A new identity numbers its starts from 1 again. */
function followsOlderVersion(boot: number, hoursBoot: string | number | undefined): boolean {
  return hoursBoot === undefined || (boot > 1 && hoursBoot !== boot - 1);
}
