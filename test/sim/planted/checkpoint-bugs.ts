import type { Bugs } from "./bug.ts";

/** Flaws in saving the paths of `--checkpoint`. */
export const checkpointBugs: Bugs = {
  "ended-before-save": {
    what: "an attempt's outcome is proposed while its files are being saved (F101)",
    mode: "liveness",
    changes: [
      {
        file: "src/engine/dispatch/complete.ts",
        text: "await savePaths(",
        fault: "void savePaths(",
      },
    ],
  },
  "no-pause-after-full-disk": {
    what: "a node that could not prepare an attempt claims the task again at once (F112)",
    mode: "liveness",
    changes: [
      {
        file: "src/core/task/left-to-others.ts",
        text: "afterFailure(record, node, around.now) ??",
        fault: "",
      },
    ],
  },
  "dropped-before-saved": {
    what: "a checkpoint is deleted to make room for its successor (F113)",
    mode: "liveness",
    changes: [
      {
        file: "src/engine/execution/save-paths.ts",
        text: "hasWritten = true;",
        fault:
          'hasWritten = true; await deps.ports.files.dropBlob(task.working.checkpoint?.tree?.sha256 ?? "");',
      },
    ],
  },
  "rank-saves-copy": {
    what: "a rank saves the files that it got from rank 0 as its own (F102)",
    story: "saving-gang",
    changes: [
      {
        file: "src/engine/execution/save-paths.ts",
        text: "only: ownUploads(task.working),",
        fault: "",
      },
    ],
  },
};
