import { gzipSync } from "node:zlib";

import { endedTask, taskIdAt } from "../../support/stored.ts";
import type { OperationCases } from "./case.ts";

const header = { format: 1, version: "0.3.0", at: 1_795_514_400_000, nodes: ["elsewhere"] };
const id = taskIdAt(36);
const entries = [{ kind: "task", record: endedTask(id), nodes: {} }];
/** A tarball with no entries. */
const emptyTar = gzipSync(Buffer.alloc(1_024));

/** In the order of a restore. */
export const backupCases: Readonly<Record<string, OperationCases>> = {
  "POST /backup": {
    right: ["/backup", 200, { results: true, passphrase: "frogs" }],
    wrong: ["/backup", "FIELD_INVALID", { results: "all" }],
    boundary: ["/backup", "FIELD_INVALID", { passphrase: "" }],
  },
  "POST /restore": {
    right: ["/restore", 200, { header, requires: ["groups"] }],
    wrong: ["/restore", "FEATURE_UNSUPPORTED", { header, requires: ["teleport"] }],
    boundary: [
      "/restore",
      "FEATURE_UNSUPPORTED",
      { header: { ...header, format: 2 }, requires: [] },
    ],
  },
  "POST /restore/entries": {
    right: ["/restore/entries", 200, { header, entries }],
    wrong: [
      "/restore/entries",
      "FIELD_INVALID",
      { header, entries: [{ kind: "task", record: null }] },
    ],
    boundary: ["/restore/entries", 200, { header, entries, isLast: true }],
  },
  "PUT /restore/results/{task}/{attempt}": {
    right: [`/restore/results/${id}/1`, 200, emptyTar],
    wrong: [`/restore/results/${id}/0`, "UPLOAD_INVALID", emptyTar],
    boundary: [`/restore/results/${id}/3`, "TRANSITION_ILLEGAL", emptyTar],
  },
  "POST /restore/resume": {
    right: ["/restore/resume", 200],
    wrong: ["/restore/resume?all=1", "QUERY_INVALID"],
    boundary: ["/restore/resume", 200],
  },
};
