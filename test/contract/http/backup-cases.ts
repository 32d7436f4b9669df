import { gzipSync } from "node:zlib";

import { endedTask, taskIdAt } from "../../support/stored.ts";
import type { OperationCases } from "./case.ts";
import { exampleData } from "./data-cases.ts";

const header = { format: 1, version: "0.3.0", at: 1_795_514_400_000, nodes: ["elsewhere"] };
const id = taskIdAt(36);
const dataSet = { kind: "data-set", name: "moths", "data-set": { last: 1, owner: "ada" } };
const entries = [
  { kind: "task", record: endedTask(id), nodes: {} },
  { kind: "named", named: dataSet },
];
const version = {
  name: "moths",
  version: 1,
  tree: `moths/${exampleData.digest}`,
  manifest: { sha256: exampleData.manifest, sizeBytes: exampleData.packed.length },
  files: 1,
  bytes: 8,
  createdAt: header.at,
  createdBy: "ada",
  keepers: [],
};
const saving = (change = {}) => {
  return { header, entry: { kind: "data-version", version: { ...version, ...change }, bases: [] } };
};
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
  // A restore can be repeated after the resume.
  "POST /restore/data": {
    right: ["/restore/data", 200, saving()],
    wrong: ["/restore/data", "FIELD_INVALID", { header, entry: {} }],
    boundary: ["/restore/data", "FIELD_INVALID", saving({ name: "other" })],
  },
  "PUT /restore/data/{version}": {
    right: ["/restore/data/moths@1", 200, `${exampleData.files[0].sha256} 0 8\nfrogs,5\n`],
    wrong: ["/restore/data/moths@2", "TRANSITION_ILLEGAL", ""],
    boundary: ["/restore/data/moths@0", "FIELD_INVALID", ""],
  },
};
