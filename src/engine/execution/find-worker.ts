import { BlanketError } from "../../core/errors.ts";

/** Finds a worker by id or unique id prefix. @throws WORKER_UNKNOWN, ID_AMBIGUOUS */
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
      `no worker matches ${idOrPrefix}; run \`blanket ls workers\` to list all ${workers.length}.`,
      { id: idOrPrefix },
    );
  }
  if (second !== undefined) {
    const candidates = found.map(({ id }) => id);
    const examples = candidates.slice(0, 3).join(", ");
    throw new BlanketError(
      "ID_AMBIGUOUS",
      `several worker ids start with ${idOrPrefix} (${examples} …); use the full id.`,
      { id: idOrPrefix, candidates },
    );
  }
  return only;
}
