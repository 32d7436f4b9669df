import { Readable } from "node:stream";

import type {
  BackupEntry,
  BackupHeader,
  RestoreCounts,
  SavedVersion,
} from "../core/backup/backup.ts";
import { apiOf, noTimeout, requestOf } from "./api/call.ts";
import { endpoint } from "./api/endpoint.ts";
import type { Http } from "./http.ts";

interface BackupOptions {
  readonly results?: boolean | undefined;
  readonly data?: boolean | undefined;
  readonly secrets?: boolean | undefined;
  readonly passphrase?: string | undefined;
  /** The id of the task that takes the backup. */
  readonly task?: string | undefined;
}

export interface RestoreSource {
  readonly header: BackupHeader;
  readonly passphrase?: string | undefined;
}

function streamed(read: () => AsyncIterable<Uint8Array>) {
  return {
    headers: { "content-type": "application/octet-stream" },
    body: { kind: "stream", open: () => Readable.from(read(), { objectMode: false }) },
    ...noTimeout,
  } as const;
}

/** None has a timeout, because the node is silent while it syncs with its peers. */
export function backupRequests(http: Http) {
  const api = apiOf(http);
  return {
    backup: (options: BackupOptions): Promise<AsyncIterable<Uint8Array>> =>
      http.open(requestOf("POST /backup", {}, options, noTimeout)),
    beginRestore: (source: RestoreSource, requires: readonly string[]) =>
      api("POST /restore", {}, { ...source, requires }, noTimeout),
    restoreEntries: (
      source: RestoreSource,
      entries: readonly BackupEntry[],
      isLast = false,
    ): Promise<RestoreCounts> =>
      api("POST /restore/entries", {}, { ...source, entries, isLast }, noTimeout),
    restoreResults: (task: string, attempt: number, read: () => AsyncIterable<Uint8Array>) =>
      http.json({
        ...endpoint("PUT /restore/results/:task/:attempt", { task, attempt: String(attempt) }),
        ...streamed(read),
      }),
    restoreData: ({ header }: RestoreSource, entry: SavedVersion) =>
      api("POST /restore/data", {}, { header, entry }, noTimeout),
    restoreDataFiles: (version: string, read: () => AsyncIterable<Uint8Array>) =>
      http.json({ ...endpoint("PUT /restore/data/:version", { version }), ...streamed(read) }),
    resumeRestore: () => api("POST /restore/resume", {}, undefined, noTimeout),
  };
}
