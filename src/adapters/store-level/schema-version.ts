import { decodeRecord, encodeRecord } from "../../contract/records/records.ts";
import { BlanketError } from "../../core/errors.ts";
import { isolatedSchema } from "../../core/membership/isolation.ts";
import { shortChainsSchema } from "../../core/store/tables.ts";
import type { Database } from "../../ports/database.ts";
import { valueAt } from "./database.ts";
import { seal, unseal } from "./envelope.ts";
import { isTableKey, keyOf } from "./keys.ts";

/** Covers the whole layout: key prefixes, the envelope, and how this number is stored. */
export const schemaVersion = 1;

const schemaKey = keyOf("meta", "schema");
const corruptedKey = keyOf("meta", "corrupted");

/** `lost` means that the database has records but no schema record. */
type SchemaFinding = "fresh" | "known" | "lost";

/**
 * Checks the schema version, and writes it if it is missing.
 * @throws STORE_NEWER, STORE_UNREADABLE
 */
export async function checkSchemaVersion(
  database: Database,
  directory: string,
): Promise<SchemaFinding> {
  const found = await readSchemaVersion(database, directory);
  if (found === schemaVersion || found === isolatedSchema || found === shortChainsSchema)
    return "known";
  const first = await firstKey(database);
  if (first !== undefined && !isTableKey(first)) throw foreign(directory);
  // Mark first: once the schema record is back, nothing else shows that records were lost.
  if (first !== undefined) await markCorrupted(database);
  await putMeta(database, schemaKey, schemaVersion);
  return first === undefined ? "fresh" : "lost";
}

/** True if an earlier open found that synced records were lost. */
export async function isMarkedCorrupted(database: Database): Promise<boolean> {
  return (await valueAt(database, corruptedKey)) !== undefined;
}

export async function markCorrupted(database: Database): Promise<void> {
  await putMeta(database, corruptedKey, 1);
}

/** Returns undefined if the record is missing or damaged. @throws STORE_NEWER */
async function readSchemaVersion(
  database: Database,
  directory: string,
): Promise<string | number | undefined> {
  const sealed = await valueAt(database, schemaKey);
  const payload = sealed === undefined ? undefined : unseal(schemaKey, sealed);
  if (payload === undefined) return undefined;
  const decoded = decodeRecord("meta", payload);
  if (decoded.kind === "newer") throw newer(directory, "later than that");
  if (decoded.kind === "malformed") return undefined;
  if (Number(decoded.value) > shortChainsSchema) throw newer(directory, decoded.value);
  return decoded.value;
}

async function putMeta(database: Database, key: string, value: number): Promise<void> {
  const put = { type: "put", key, value: seal(key, encodeRecord("meta", value)) } as const;
  await database.batch([put], { sync: true });
}

async function firstKey(database: Database): Promise<string | undefined> {
  const iterator = database.iterator({ limit: 1, highWaterMarkBytes: 0 });
  try {
    const [entry] = await iterator.nextv(1);
    return entry?.[0];
  } finally {
    await iterator.close();
  }
}

function newer(directory: string, found: string | number): BlanketError {
  return new BlanketError(
    "STORE_NEWER",
    `The database in ${directory} was written by a newer version of Blanket (this version supports schema ${shortChainsSchema}, and the database's is ${found}); run the newer version, or choose another directory with --data.`,
    { directory, found, known: shortChainsSchema },
  );
}

function foreign(directory: string): BlanketError {
  return new BlanketError(
    "STORE_UNREADABLE",
    `The database in ${directory} was not created by Blanket; choose another directory with --data.`,
    { directory, errno: null },
  );
}
