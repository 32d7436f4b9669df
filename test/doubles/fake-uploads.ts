import { Readable } from "node:stream";

import { BlanketError } from "../../src/core/errors.ts";
import type { TaskId } from "../../src/core/ids.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import type { TaskControl } from "../../src/ports/control/tasks.ts";

/** The part of the fake node that reads a task's uploads. */
export function fakeUploads(
  found: (idOrPrefix: string) => TaskView,
  contentOf: (sha256: string) => Uint8Array | undefined,
): Pick<TaskControl, "taskFile" | "taskInputs"> {
  return {
    taskInputs: async (id) => ({ id: found(id).id as TaskId, bytes: Readable.from([]) }),
    async taskFile(idOrPrefix, path) {
      const file = found(idOrPrefix).files.find((one) => one.path === path);
      const bytes = contentOf(file?.sha256 ?? "");
      if (bytes === undefined) throw new BlanketError("FILE_UNKNOWN", `there is no file ${path}.`);
      const read = async function* (start = 0) {
        yield bytes.subarray(start);
      };
      return { kind: "file", sizeBytes: bytes.length, modifiedAt: 0, read };
    },
  };
}
