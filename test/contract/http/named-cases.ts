import { signed } from "../../support/hooks.ts";
import { justAsked, type OperationCases } from "./case.ts";

const frogs = "ef2d542423cd092ea3a1426607b42606d55bcc1751cb4734f957128323a42875";
const task = { type: "bash_task" };

/** The operations on named records. They run in this order, on one node. */
export const namedCases: Readonly<Record<string, OperationCases>> = {
  ...justAsked("/hook/"),
  "POST /hook/{name}": {
    right: ["/hook/push", 201, "{}", signed("{}").headers],
    wrong: ["/hook/push", "SIGNATURE_INVALID", "{}"],
    boundary: ["/hook/constructor", "HOOK_UNKNOWN", "{}"],
  },
  "PUT /secret/{name}": {
    right: ["/secret/DB_PASSWORD", 201, { value: "hunter2" }],
    wrong: ["/secret/db-password", "FIELD_INVALID", { value: "hunter2" }],
    boundary: ["/secret/DB_PASSWORD", "SPEC_TOO_LARGE", { value: "x".repeat(32_769) }],
  },
  "DELETE /secret/{name}": {
    right: ["/secret/DB_PASSWORD", 200],
    wrong: ["/secret/OTHER", "SECRET_UNKNOWN"],
    boundary: ["/secret/DB_PASSWORD", "SECRET_UNKNOWN"],
  },
  "PUT /pool/{name}/limit": {
    right: ["/pool/db/limit", 201, { limit: 2 }],
    wrong: ["/pool/db/limit", "FIELD_INVALID", { limit: 0 }],
    boundary: ["/pool/db/limit", 200, { limit: 400 }],
  },
  "GET /pool/": {
    right: ["/pool/", 200],
    wrong: ["/pool/?all=true", "QUERY_INVALID"],
    boundary: ["/pool", 200],
  },
  "GET /pool/{name}": {
    right: ["/pool/db", 200],
    wrong: ["/pool/other", "POOL_UNKNOWN"],
    boundary: ["/pool/DB", "POOL_UNKNOWN"],
  },
  "DELETE /pool/{name}/limit": {
    right: ["/pool/db/limit", 200],
    wrong: ["/pool/other/limit", "POOL_UNKNOWN"],
    boundary: ["/pool/db/limit", "POOL_UNKNOWN"],
  },
  "PUT /task_type/{name}": {
    right: [
      "/task_type/greet",
      201,
      { command: "cat a.csv", uploads: [{ path: "a.csv", sha256: frogs }] },
    ],
    wrong: ["/task_type/greet", "TYPE_INVALID", { comand: "echo hello" }],
    boundary: ["/task_type/greet", "SPEC_TOO_LARGE", { command: "x".repeat(32_769) }],
  },
  "PUT /task_type/{name}/pause": {
    right: ["/task_type/greet/pause", 200],
    wrong: ["/task_type/other/pause", "TYPE_NOT_FOUND"],
    boundary: ["/task_type/greet/pause", 200],
  },
  "PUT /task_type/{name}/resume": {
    right: ["/task_type/greet/resume", 200],
    wrong: ["/task_type/other/resume", "TYPE_NOT_FOUND"],
    boundary: ["/task_type/greet/resume", 200],
  },
  "GET /export/definitions": {
    right: ["/export/definitions", 200],
    wrong: ["/export/definitions?all=true", "QUERY_INVALID"],
    boundary: ["/export/definitions?", 200],
  },
  "GET /export/definitions/{sha256}": {
    right: [`/export/definitions/${frogs}`, 200],
    wrong: [`/export/definitions/${"0".repeat(64)}`, "FILE_UNKNOWN"],
    boundary: ["/export/definitions/frogs", "FILE_UNKNOWN"],
  },
  "DELETE /task_type/{name}": {
    right: ["/task_type/greet", 200],
    wrong: ["/task_type/bash_task", "TYPE_NOT_FOUND"],
    boundary: ["/task_type/greet", "TYPE_NOT_FOUND"],
  },
  "PUT /schedule/{name}": {
    right: ["/schedule/backup", 201, { when: "@daily", task }],
    wrong: ["/schedule/backup", "FIELD_INVALID", { when: "0 0 30 2 *", task }],
    boundary: ["/schedule/backup", 200, { when: "@daily", task }],
  },
  "GET /schedule/{name}": {
    right: ["/schedule/backup", 200],
    wrong: ["/schedule/backups", "SCHEDULE_UNKNOWN"],
    boundary: ["/schedule/backup?all=true", "QUERY_INVALID"],
  },
  "GET /schedule/{name}/file": {
    right: ["/schedule/backup/file", 200],
    wrong: ["/schedule/backups/file", "SCHEDULE_UNKNOWN"],
    boundary: ["/schedule/backup/file?all=true", "QUERY_INVALID"],
  },
  "GET /calendar/preview": {
    right: ["/calendar/preview?when=30+2+*+*+*&timezone=Europe/Berlin", 200],
    wrong: ["/calendar/preview?when=61+*+*+*+*", "FIELD_INVALID"],
    boundary: ["/calendar/preview?when=@daily&count=201", "QUERY_INVALID"],
  },
  "GET /calendar/upcoming": {
    right: ["/calendar/upcoming", 200],
    wrong: ["/calendar/upcoming?within=soon", "FIELD_INVALID"],
    boundary: ["/calendar/upcoming?within=201s&step=1s", "FIELD_INVALID"],
  },
  "PATCH /schedule/{name}": {
    right: ["/schedule/backup", 200, { paused: true }],
    wrong: ["/schedule/backup", "FIELD_INVALID", { timezone: "Berlin" }],
    boundary: ["/schedule/backup", "FIELD_INVALID", { task: null }],
  },
  "POST /schedule/{name}/run": {
    right: ["/schedule/backup/run", 201],
    wrong: ["/schedule/backups/run", "SCHEDULE_UNKNOWN"],
    boundary: ["/schedule/backup/run?wait=1", "QUERY_INVALID"],
  },
  "POST /schedule/{name}/backfill": {
    right: ["/schedule/backup/backfill", 200, { from: "2020-01-01", to: "2020-01-02" }],
    wrong: ["/schedule/backup/backfill", "FIELD_INVALID", { from: "2020-01-02", to: "2020-01-01" }],
    boundary: [
      "/schedule/backup/backfill",
      "FIELD_INVALID",
      { from: "2020-01-01", to: "2023-01-01" },
    ],
  },
  "DELETE /schedule/{name}": {
    right: ["/schedule/backup", 200],
    wrong: ["/schedule/backups", "SCHEDULE_UNKNOWN"],
    boundary: ["/schedule/backup", "SCHEDULE_UNKNOWN"],
  },
};
