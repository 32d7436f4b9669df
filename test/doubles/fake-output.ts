import { BlanketError } from "../../src/core/errors.ts";
import { logRest } from "../../src/core/log/rest.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import type { LogControl } from "../../src/ports/control/logs.ts";
import type { ResultNode } from "../../src/ports/files.ts";

/** `results` are by `ID/PATH`. No task is a pack. */
export function fakeOutput(
  found: (idOrPrefix: string) => TaskView,
  results: ReadonlyMap<string, ResultNode>,
): Pick<
  LogControl,
  "items" | "findItem" | "logLosses" | "logOrder" | "rawLog" | "result" | "usageHistory"
> {
  return {
    async items(idOrPrefix) {
      found(idOrPrefix);
      return [];
    },
    findItem: async (idOrPrefix) => found(idOrPrefix),
    usageHistory: async () => ({ attempts: [] }),
    async logLosses(idOrPrefix) {
      found(idOrPrefix);
      return [];
    },
    async logOrder(idOrPrefix) {
      found(idOrPrefix);
      return [];
    },
    async rawLog(idOrPrefix, stream, offset) {
      const node = results.get(`${found(idOrPrefix).id}/blanket.${stream}.log`);
      return node?.kind === "file" ? logRest(node, offset, undefined) : undefined;
    },
    async result(idOrPrefix, path) {
      const node = results.get(`${found(idOrPrefix).id}/${path}`);
      if (node !== undefined) return node;
      throw new BlanketError("FILE_UNKNOWN", `there is no file ${path}.`);
    },
  };
}
