// An unused blob is kept for an hour, because a record that refers to it may be on its way. Once
// that record has come and gone, the blob is only a cache, which a node short of space may drop.

/** How long a blob is kept before a record must refer to it. */
export const blobGraceMs = 3_600_000;

/** `kept` is a promise to a client or a peer. `settled` means that no record is awaited. */
type Use = "stored" | "kept" | "settled";

/** The last use of each blob within its grace period. It starts empty, so it errs on keeping. */
export interface BlobUses {
  stored(sha256: string): void;
  kept(sha256: string): void;
  /** The awaited record has arrived. */
  settled(sha256: string): void;
  /** An attempt has its copy. That settles a blob that was fetched for it, but no promise. */
  placed(sha256: string): void;
  /** Notes that no record refers to the blob, which takes `bytes` on disk. */
  unused(sha256: string, bytes: number): void;
  /** Whether a record that refers to the blob may still be on its way. */
  isPromised(sha256: string): boolean;
  forget(sha256: string): void;
  /** The blobs that are settled and unused, with the space that each takes. */
  readonly droppable: ReadonlyMap<string, number>;
}

export function createBlobUses(): BlobUses {
  const uses = new Map<string, Use>();
  const droppable = new Map<string, number>();

  function note(sha256: string, use: Use | undefined): void {
    droppable.delete(sha256);
    if (use === undefined) uses.delete(sha256);
    else uses.set(sha256, use);
  }

  return {
    stored: (sha256) => note(sha256, uses.get(sha256) === "kept" ? "kept" : "stored"),
    kept: (sha256) => note(sha256, "kept"),
    settled: (sha256) => note(sha256, uses.has(sha256) ? "settled" : undefined),
    placed(sha256) {
      if (uses.get(sha256) === "stored") note(sha256, "settled");
    },
    unused(sha256, bytes) {
      if (uses.get(sha256) === "settled") droppable.set(sha256, bytes);
    },
    isPromised: (sha256) => uses.get(sha256) === "kept",
    forget: (sha256) => note(sha256, undefined),
    droppable,
  };
}
