import { BlanketError } from "../../core/errors.ts";

/**
 * The worker of that id, or the only one whose id begins so. @throws WORKER_UNKNOWN, ID_AMBIGUOUS
 */
export function findWorker<T extends { readonly id: string }>(
  workers: readonly T[],
  idOrPrefix: string,
): T {
  const exact = workers.find(({ id }) => id === idOrPrefix);
  if (exact !== undefined) return exact;
  const found = workers.filter(({ id }) => id.startsWith(idOrPrefix));
  const [only, second] = found;
  if (only === undefined || idOrPrefix === "") {
    throw new BlanketError(
      "WORKER_UNKNOWN",
      `no worker is called ${idOrPrefix}; \`blanket ls workers\` lists all ${workers.length}.`,
      { id: idOrPrefix },
    );
  }
  if (second !== undefined) {
    const candidates = found.map(({ id }) => id);
    throw new BlanketError(
      "ID_AMBIGUOUS",
      `several workers start with ${idOrPrefix} (${candidates.slice(0, 3).join(", ")} …); give the whole id.`,
      { id: idOrPrefix, candidates },
    );
  }
  return only;
}
