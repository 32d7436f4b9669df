import { versionOf } from "../../support/data-sets.ts";
import { justAsked, type OperationCases } from "./case.ts";

/** The tests upload its manifest first. */
export const exampleData = versionOf({ "labels.csv": "frogs,5\n" });
const { manifest, files } = exampleData;
const unknown = "0".repeat(64);

/** The operations on data sets. They run in this order, on one node. */
export const dataCases: Readonly<Record<string, OperationCases>> = {
  "PUT /data/{name}/upload/{manifest}": {
    wrong: [`/data/cats/upload/${manifest}`, "UPLOAD_INVALID", `${files[0].sha256} 0 8\nfrogs,6\n`],
    boundary: [`/data/cats/upload/${unknown}`, "UPLOAD_INVALID", ""],
    right: [`/data/cats/upload/${manifest}`, 200, `${files[0].sha256} 0 8\nfrogs,5\n`],
  },
  "POST /data/{name}/upload": {
    right: ["/data/cats/upload", 200, { manifest }],
    wrong: ["/data/cats/upload", "UPLOAD_INVALID", { manifest: unknown }],
    boundary: ["/data/cats@2/upload", "DATA_UNKNOWN", { manifest }],
    other: ["/data/dogs/upload", 200, { manifest, shared: true }],
  },
  "POST /data/{name}/import": {
    right: ["/data/bert/import", 200, { task: "SUCCESS" }],
    wrong: ["/data/bert/import", "TRANSITION_ILLEGAL", { task: "RUNNING", force: true }],
    boundary: ["/data/bert/import", "FIELD_INVALID", { task: "SUCCESS", path: "model/../.." }],
    other: ["/data/bert/import", "TASK_UNKNOWN", { task: "nobody" }],
  },
  ...justAsked("/data/"),
  "GET /data/{name}": {
    right: ["/data/cats", 200],
    wrong: ["/data/dogs", "DATA_UNKNOWN"],
    boundary: ["/data/cats@0", "FIELD_INVALID"],
    other: ["/data/cats@1", 200],
  },
  "GET /data/{name}/files": {
    right: ["/data/cats/files?prefix=lab", 200],
    wrong: ["/data/cats@2/files", "DATA_UNKNOWN"],
    boundary: ["/data/cats/files?offset=5&limit=1000", 200],
  },
  "GET /data/{name}/file": {
    right: ["/data/cats/file?path=labels.csv", 200],
    wrong: ["/data/cats/file?path=../labels.csv", "FILE_UNKNOWN"],
    boundary: ["/data/cats/file", "QUERY_INVALID"],
  },
  "GET /data/{name}/manifest": {
    right: ["/data/cats@1/manifest", 200],
    wrong: ["/data/dogs/manifest", "DATA_UNKNOWN"],
    boundary: [`/data/${"x".repeat(65)}/manifest`, "FIELD_INVALID"],
  },
  "GET /data/{name}/content": {
    right: ["/data/cats/content?ranges=0-1&offset=2", 200],
    wrong: ["/data/cats/content?ranges=all", "QUERY_INVALID"],
    boundary: ["/data/cats/content?ranges=1-999999999", 200],
  },
  "PATCH /data/{name}": {
    right: ["/data/cats", 200, { shared: true }],
    wrong: ["/data/dogs", "DATA_UNKNOWN", { shared: true }],
    boundary: ["/data/cats", "FIELD_INVALID", {}],
  },
  "DELETE /data/{name}": {
    wrong: ["/data/cats@2", "DATA_UNKNOWN"],
    right: ["/data/cats@1", 200],
    boundary: ["/data/cats", "DATA_UNKNOWN"],
  },
};
