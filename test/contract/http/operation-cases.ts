import { endedTask, taskIdAt } from "../../support/stored.ts";
import { backupCases } from "./backup-cases.ts";
import { justAsked, type OperationCases } from "./case.ts";
import { dataCases } from "./data-cases.ts";
import { linkCases } from "./link-cases.ts";
import { logCases } from "./log-cases.ts";
import { namedCases } from "./named-cases.ts";
import { nodeCases } from "./node-cases.ts";
import { streamCases } from "./stream-cases.ts";

const type = "bash_task";
const whole = "ffffffff-ffff-8fff-bfff-ffffffffffff";
const tooLarge = { A: "x".repeat(49_152) };
const frogs = "ef2d542423cd092ea3a1426607b42606d55bcc1751cb4734f957128323a42875";
const exported = { record: endedTask(taskIdAt(1)), nodes: {} };

/** By operation, as the OpenAPI document names it. Who may ask at all is tested of every one. */
export const operationCases: Readonly<Record<string, OperationCases>> = {
  "POST /task/": {
    right: ["/task/", 201, { type, environment: { CATS: 2 } }],
    wrong: ["/task/", "TYPE_UNKNOWN", { type: "bash_taks" }],
    boundary: ["/task/", "SPEC_TOO_LARGE", { type, environment: tooLarge }],
    other: ["/task/", 207, [{ type }, { type: "bash_taks" }]],
  },
  "POST /submission/preview": {
    right: ["/submission/preview", 200, { type, array: { range: "1-20" } }],
    wrong: ["/submission/preview", "TYPE_UNKNOWN", { type: "bash_taks" }],
    boundary: ["/submission/preview", "SPEC_TOO_LARGE", { type, environment: tooLarge }],
    other: ["/submission/preview", 200, { type }],
  },
  "GET /task/": {
    right: ["/task/?states=RUNNING,waiting&reverseSort=1", 200],
    wrong: ["/task/?states=RUNING", "QUERY_INVALID"],
    boundary: ["/task/?cursor=1-2", "QUERY_INVALID"],
    other: ["/task/?count=1", 200],
    combined: ["/task/?folded=true&search=x", "QUERY_INVALID"],
  },
  "GET /task/{id}": {
    right: ["/task/SUCCESS", 200],
    wrong: ["/task/no-id", "TASK_UNKNOWN"],
    boundary: [`/task/${whole}`, "TASK_UNKNOWN"],
    other: ["/task/SUCCESS?wait=30s", 200],
  },
  "DELETE /task/{id}": {
    right: ["/task/RUNNING", 200],
    wrong: [`/task/${whole}`, "TASK_UNKNOWN"],
    boundary: ["/task/SUCCESS?force=2", "QUERY_INVALID"],
  },
  "PATCH /task/{id}": {
    right: ["/task/WAITING", 200, { environment: { CATS: 2 }, files: { "in/data.csv": null } }],
    wrong: ["/task/SUCCESS", "TRANSITION_ILLEGAL", { priority: 5 }],
    boundary: ["/task/WAITING", "SPEC_TOO_LARGE", { environment: tooLarge }],
  },
  "PUT /task/{id}/schedule": {
    right: ["/task/WAITING/schedule", 200, { notBefore: "2999-01-01T00:00:00Z" }],
    wrong: ["/task/RUNNING/schedule", "TRANSITION_ILLEGAL", { notBefore: null }],
    boundary: ["/task/WAITING/schedule", "FIELD_INVALID", {}],
    other: ["/task/WAITING/schedule", 200, { notBefore: null }],
  },
  "POST /blob/missing": {
    right: ["/blob/missing", 200, { blobs: [frogs] }],
    wrong: ["/blob/missing", "FIELD_INVALID", { blobs: ["frogs"] }],
    boundary: ["/blob/missing", "FIELD_INVALID", { blobs: Array(101).fill(frogs) }],
  },
  "POST /blob/copy": {
    right: ["/blob/copy", 200, { blobs: [{ sha256: frogs, sizeBytes: 8 }] }],
    wrong: ["/blob/copy", "FIELD_INVALID", { blobs: [frogs] }],
    boundary: ["/blob/copy", "FIELD_INVALID", { blobs: [{ sha256: frogs, sizeBytes: -1 }] }],
  },
  "PUT /blob/{sha256}": {
    right: [`/blob/${frogs}`, 200, "frogs,5\n"],
    wrong: [`/blob/${frogs}`, "UPLOAD_INVALID", "frogs,6\n"],
    boundary: [`/blob/${frogs.slice(1)}`, "UPLOAD_INVALID", "frogs,5\n"],
  },
  "GET /task/{id}/files/{path}": {
    right: ["/task/WAITING/files/in/data.csv", 200],
    wrong: ["/task/WAITING/files/in", "FILE_UNKNOWN"],
    boundary: ["/task/WAITING/files/..%2fdata.csv", "FILE_UNKNOWN"],
  },
  "GET /task/{id}/inputs.tar.gz": {
    right: ["/task/WAITING/inputs.tar.gz", 200],
    wrong: [`/task/${whole}/inputs.tar.gz`, "TASK_UNKNOWN"],
    boundary: ["/task/SUCCESS/inputs.tar.gz", 200],
  },
  "PUT /task/{id}/files/{path}": {
    right: ["/task/WAITING/files/new.csv", 200, "frogs,5\n"],
    wrong: ["/task/RUNNING/files/new.csv", "TRANSITION_ILLEGAL", "frogs,5\n"],
    boundary: ["/task/WAITING/files/in", "UPLOAD_INVALID", "frogs,5\n"],
  },
  "DELETE /task/{id}/files/{path}": {
    right: ["/task/WAITING/files/in/data.csv", 200],
    wrong: ["/task/WAITING/files/in", "FILE_UNKNOWN"],
    boundary: ["/task/SUCCESS/files/in/data.csv", "TRANSITION_ILLEGAL"],
  },
  "POST /task/bulk": {
    right: ["/task/bulk", 200, { action: "cancel", filter: { types: "gpu", limit: 2 } }],
    wrong: ["/task/bulk", "FIELD_INVALID", { action: "stop", filter: {} }],
    boundary: ["/task/bulk", "FIELD_INVALID", { action: "pause", filter: { limit: 10_001 } }],
  },
  "GET /sizes": {
    right: ["/sizes?types=bash_task", 200],
    wrong: ["/sizes?limit=-1", "QUERY_INVALID"],
    boundary: ["/sizes?limit=0", 200],
  },
  "GET /failures": {
    right: ["/failures?types=bash_task", 200],
    wrong: ["/failures?limit=10", "QUERY_INVALID"],
    boundary: ["/failures?states=SUCCESS", 200],
    combined: ["/failures?folded=true&search=x", "QUERY_INVALID"],
  },
  "GET /task/archived": {
    right: ["/task/archived?states=SUCCESS&limit=10", 200],
    wrong: ["/task/archived?states=RUNING", "QUERY_INVALID"],
    boundary: ["/task/archived?limit=0", 200],
  },
  "GET /task/export": {
    right: ["/task/export?types=plain", 200],
    wrong: ["/task/export?since=yesterday", "QUERY_INVALID"],
    boundary: ["/task/export?since=2999-01-01T00:00:00Z", 200],
  },
  "GET /task/{id}/uploads/{sha256}": {
    right: [`/task/WAITING/uploads/${frogs}`, 200],
    wrong: [`/task/WAITING/uploads/${"0".repeat(64)}`, "FILE_UNKNOWN"],
    boundary: ["/task/WAITING/uploads/..%2fnode.key", "FILE_UNKNOWN"],
  },
  "POST /task/import": {
    right: ["/task/import", 201, exported],
    wrong: ["/task/import", "FIELD_INVALID", { ...exported, record: {} }],
    boundary: ["/task/import", 200, exported],
  },
  "GET /task/{id}/why": {
    right: ["/task/WAITING/why", 200],
    wrong: [`/task/${whole}/why`, "TASK_UNKNOWN"],
    boundary: ["/task/SUCCESS/why", 200],
  },
  "GET /task/{id}/steps": {
    right: ["/task/WAITING/steps", 200],
    wrong: [`/task/${whole}/steps`, "TASK_UNKNOWN"],
    boundary: ["/task/SUCCESS/steps", 200],
  },
  "GET /task/{id}/members": {
    right: ["/task/WAITING/members?offset=10&limit=5", 200],
    wrong: [`/task/${whole}/members`, "TASK_UNKNOWN"],
    boundary: ["/task/SUCCESS/members?limit=1001", "QUERY_INVALID"],
  },
  "GET /task/{id}/ranking": {
    right: ["/task/WAITING/ranking?sort=result.loss&descending=true&limit=5", 200],
    wrong: [`/task/${whole}/ranking`, "TASK_UNKNOWN"],
    boundary: ["/task/SUCCESS/ranking?sort=loss", "QUERY_INVALID"],
  },
  "PUT /task/{id}/cancel": {
    right: ["/task/RUNNING/cancel", 200],
    wrong: [`/task/${whole}/cancel`, "TASK_UNKNOWN"],
    boundary: ["/task/SUCCESS/cancel", "TRANSITION_ILLEGAL"],
    other: ["/task/RUNNING/cancel?teardown=true&force=true", "QUERY_INVALID"],
  },
  "PUT /task/{id}/pause": {
    right: ["/task/WAITING/pause", 200],
    wrong: ["/task/RUNNING/pause", "TRANSITION_ILLEGAL"],
    boundary: ["/task/PAUSED/pause", "TRANSITION_ILLEGAL"],
  },
  "PUT /task/{id}/resume": {
    right: ["/task/PAUSED/resume", 200],
    wrong: ["/task/SUCCESS/resume", "TRANSITION_ILLEGAL"],
    boundary: ["/task/WAITING/resume", "TRANSITION_ILLEGAL"],
  },
  "PUT /task/{id}/retry": {
    right: ["/task/SUCCESS/retry", 201],
    wrong: ["/task/RUNNING/retry", "TRANSITION_ILLEGAL"],
    boundary: ["/task/WAITING/retry?force=false", "TRANSITION_ILLEGAL"],
  },
  "POST /task/{id}/retry": {
    right: ["/task/SUCCESS/retry", 201, { priority: 5 }],
    wrong: ["/task/RUNNING/retry", "TRANSITION_ILLEGAL", {}],
    boundary: ["/task/SUCCESS/retry", "FIELD_INVALID", { from: ["build"] }],
    other: ["/task/SUCCESS/retry", 200, { dryRun: true }],
  },
  "PUT /task/{id}/approve": {
    right: ["/task/ASKING/approve", 200],
    wrong: ["/task/RUNNING/approve", "TRANSITION_ILLEGAL"],
    boundary: ["/task/ASKING/approve?step=other", "TRANSITION_ILLEGAL"],
  },
  "PUT /task/{id}/reject": {
    right: ["/task/ASKING/reject?step=deploy", 200],
    wrong: [`/task/${whole}/reject`, "TASK_UNKNOWN"],
    boundary: ["/task/SUCCESS/reject", "TRANSITION_ILLEGAL"],
  },
  "PUT /task/{id}/checkpoint": {
    right: ["/task/RUNNING/checkpoint", 200, { checkpoint: "x".repeat(4_096) }],
    wrong: ["/task/WAITING/checkpoint", "TRANSITION_ILLEGAL", { checkpoint: "frame 3" }],
    boundary: ["/task/RUNNING/checkpoint", "FIELD_INVALID", { checkpoint: "é".repeat(2_049) }],
  },
  "PUT /task/{id}/progress": {
    right: ["/task/RUNNING/progress", 200, { progress: 100, note: "x".repeat(200) }],
    wrong: ["/task/WAITING/progress?progress=5", "TRANSITION_ILLEGAL"],
    boundary: ["/task/RUNNING/progress", "FIELD_INVALID", { progress: 100.5 }],
  },
  ...logCases,
  "GET /task/{id}/archive.tar.gz": {
    right: ["/task/SUCCESS/archive.tar.gz", 200],
    wrong: ["/task/WAITING/archive.tar.gz", "FILE_UNKNOWN"],
    boundary: ["/task/SUCCESS/archive.tar.gz?attempt=2", "FILE_UNKNOWN"],
  },
  "POST /task/claim/{workerid}": {
    right: ["/task/claim/rabbit-external-1", 200],
    wrong: ["/task/claim/rabbit-1", "TRANSITION_ILLEGAL"],
    boundary: ["/task/claim/rabbit-external-1?wait=25h", "QUERY_INVALID"],
  },
  "PUT /task/{id}/run": {
    right: ["/task/EXTERNAL/run", 200, { attempt: 1 }],
    wrong: ["/task/RUNNING/run", "TRANSITION_ILLEGAL", { attempt: 1 }],
    boundary: ["/task/EXTERNAL/run", "FIELD_INVALID", { attempt: 0 }],
  },
  "PUT /task/{id}/finish": {
    right: ["/task/EXTERNAL/finish", 200, { attempt: 1, exitCode: 255 }],
    wrong: ["/task/EXTERNAL/finish", "FIELD_INVALID", { attempt: 1 }],
    boundary: ["/task/EXTERNAL/finish", "FIELD_INVALID", { attempt: 1, exitCode: 256 }],
  },
  "POST /task/{id}/log": {
    right: ["/task/EXTERNAL/log?attempt=1", 204, "frogs = 5\n"],
    wrong: ["/task/EXTERNAL/log", "QUERY_INVALID", "frogs = 5\n"],
    boundary: ["/task/EXTERNAL/log?attempt=2", "TRANSITION_ILLEGAL", "frogs = 5\n"],
  },
  "PUT /results/{id}/{path}": {
    right: ["/results/EXTERNAL/report.txt?attempt=1", 204, "x".repeat(1_024)],
    wrong: ["/results/EXTERNAL/blanket.stdout.log?attempt=1", "UPLOAD_INVALID", "x"],
    boundary: ["/results/EXTERNAL/report.txt?attempt=1", "UPLOAD_TOO_LARGE", "x".repeat(1_025)],
  },
  "GET /results/{id}": {
    right: ["/results/SUCCESS", 200],
    wrong: [`/results/${whole}`, "TASK_UNKNOWN"],
    boundary: ["/results/SUCCESS/?attempt=0", "QUERY_INVALID"],
  },
  "GET /results/{id}/{path}": {
    right: ["/results/SUCCESS/blanket.stdout.log", 200],
    wrong: ["/results/SUCCESS/missing", "FILE_UNKNOWN"],
    boundary: ["/results/SUCCESS/..%2f..%2fetc", "FILE_UNKNOWN"],
  },
  "GET /task_type/": {
    right: ["/task_type/", 200],
    wrong: ["/task_type/?valid=true", "QUERY_INVALID"],
    boundary: ["/task_type", 200],
  },
  "GET /task_type/{name}": {
    right: ["/task_type/broken", 200],
    wrong: ["/task_type/bash_taks", "TYPE_NOT_FOUND"],
    boundary: ["/task_type/..%2fbash_task", "TYPE_NOT_FOUND"],
  },
  "GET /worker/": {
    right: ["/worker/", 200],
    wrong: ["/worker/?n=1", "QUERY_INVALID"],
    boundary: ["/worker", 200],
  },
  "POST /worker/": {
    right: ["/worker/", 201, { tags: "gpu, linux", count: 2 }],
    wrong: ["/worker/", "NODE_UNKNOWN", { node: "otter" }],
    boundary: ["/worker/", "FIELD_INVALID", { count: 0 }],
  },
  "GET /worker/{id}": {
    right: ["/worker/rabbit-1", 200],
    wrong: ["/worker/otter-1", "WORKER_UNKNOWN"],
    boundary: ["/worker/rabbit", "ID_AMBIGUOUS"],
  },
  "PUT /worker/{id}/pause": {
    right: ["/worker/rabbit-62/pause", 200],
    wrong: ["/worker/otter-1/pause", "WORKER_UNKNOWN"],
    boundary: ["/worker/rabbit-62/pause", 200],
    other: ["/worker/rabbit-61/pause", 200],
  },
  "PUT /worker/{id}/resume": {
    right: ["/worker/rabbit-62/resume", 200],
    wrong: ["/worker/otter-1/resume", "WORKER_UNKNOWN"],
    boundary: ["/worker/rabbit-62/resume", "TRANSITION_ILLEGAL"],
  },
  "PUT /worker/{id}/restart": {
    right: ["/worker/rabbit-61/restart", 200],
    wrong: ["/worker/otter-1/restart", "WORKER_UNKNOWN"],
    boundary: ["/worker/rabbit/restart", "ID_AMBIGUOUS"],
    other: ["/worker/rabbit-61/restart", 200],
  },
  "PUT /worker/{id}/stop": {
    right: ["/worker/rabbit-63/stop", 200],
    wrong: ["/worker/otter-1/stop", "WORKER_UNKNOWN"],
    boundary: ["/worker/rabbit-63/stop", "WORKER_UNKNOWN"],
  },
  "DELETE /worker/{id}": {
    right: ["/worker/rabbit-64", 200],
    wrong: ["/worker/otter-1", "WORKER_UNKNOWN"],
    boundary: ["/worker/rabbit-64", "WORKER_UNKNOWN"],
  },
  "GET /node/": {
    right: ["/node/", 200],
    wrong: ["/node/?state=dead", "QUERY_INVALID"],
    boundary: ["/node", 200],
  },
  ...nodeCases,
  "POST /cluster/recovery": {
    right: ["/cluster/recovery", 200],
    wrong: ["/cluster/recovery?nodes=otter", "NODE_UNKNOWN"],
    boundary: ["/cluster/recovery?nodes=rabbit&dryRun=true", "TRANSITION_ILLEGAL"],
  },
  "POST /cluster/evacuation": {
    right: ["/cluster/evacuation?nodes=rabbit", "TRANSITION_ILLEGAL"],
    wrong: ["/cluster/evacuation?nodes=otter", "NODE_UNKNOWN"],
    boundary: ["/cluster/evacuation?nodes=", "QUERY_INVALID"],
  },
  "GET /cluster/removal": {
    right: ["/cluster/removal?nodes=rabbit", 200],
    wrong: ["/cluster/removal?nodes=rabbit,otter", "NODE_UNKNOWN"],
    boundary: ["/cluster/removal", 200],
  },
  "GET /cluster/accounts/risks": {
    right: ["/cluster/accounts/risks", 200],
    wrong: ["/cluster/accounts/risks?node=otter", "QUERY_INVALID"],
    boundary: ["/cluster/accounts/risks?", 200],
  },
  "DELETE /cluster/accounts": {
    right: ["/cluster/accounts", 200],
    wrong: ["/cluster/accounts?node=otter", "QUERY_INVALID"],
    boundary: ["/cluster/accounts?", 200],
  },
  "POST /cluster/rotate-secret": {
    right: ["/cluster/rotate-secret", 200],
    wrong: ["/cluster/rotate-secret?for=otter", "QUERY_INVALID"],
    boundary: ["/cluster/rotate-secret", "BODY_TOO_LARGE", "x".repeat(524_289)],
  },
  "POST /cluster/join-token": {
    right: ["/cluster/join-token", 200],
    wrong: ["/cluster/join-token?for=otter", "QUERY_INVALID"],
    boundary: ["/cluster/join-token", "BODY_TOO_LARGE", "x".repeat(524_289)],
  },
  "GET /events": {
    right: ["/events?types=task:ended,node", 200],
    wrong: ["/events?types=tasks", "QUERY_INVALID"],
    boundary: ["/events?types=", 200],
  },
  ...linkCases,
  ...justAsked("/token/"),
  "POST /token/": {
    right: ["/token/", 201, { scope: "read", name: "ci", expires: "30d" }],
    wrong: ["/token/", "FIELD_INVALID", { scope: "write" }],
    boundary: ["/token/", "TOKEN_EXISTS", { scope: "read", name: "ci" }],
  },
  "DELETE /token/{id}": {
    right: ["/token/ci", 200],
    wrong: ["/token/cd", "TOKEN_UNKNOWN"],
    boundary: ["/token/ci", "TOKEN_UNKNOWN"],
  },
  ...justAsked("/secret/"),
  ...justAsked("/channel/"),
  "POST /channel/{name}/test": {
    right: ["/channel/ops/test", 200],
    wrong: ["/channel/opps/test", "CHANNEL_UNKNOWN"],
    boundary: ["/channel/constructor/test", "CHANNEL_UNKNOWN"],
  },
  ...justAsked("/schedule/"),
  ...namedCases,
  ...dataCases,
  ...streamCases,
  ...backupCases,
  ...justAsked("/version"),
  ...justAsked("/whoami"),
  ...justAsked("/config/"),
  ...justAsked("/ops/status/"),
  "GET /stats": {
    right: ["/stats?range=day&type=bash_task", 200],
    wrong: ["/stats?range=month", "QUERY_INVALID"],
    boundary: ["/stats", 200],
  },
  ...justAsked("/stats/current"),
  ...justAsked("/stats/failures"),
  ...justAsked("/gpus"),
  ...justAsked("/owner/"),
  ...justAsked("/owner/hours"),
  "GET /usage": {
    right: ["/usage?ids=0e4f61d2-0000-8000-8000-000000000000", 200],
    wrong: ["/usage?ids=0e4f", "QUERY_INVALID"],
    boundary: ["/usage?ids=", "QUERY_INVALID"],
  },
  ...justAsked("/health/live"),
  ...justAsked("/health/ready"),
  ...justAsked("/health/report"),
  ...justAsked("/metrics"),
  ...justAsked("/openapi.json"),
  ...justAsked("/docs"),
};
