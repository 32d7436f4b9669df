/** The package's entry point. Everything that it loads must also run on Node 20. */
export { BlanketError, type ErrorCode, type ErrorDetails } from "../core/errors.ts";
export type { EventView } from "../core/events/event.ts";
export type { GroupView, MembersView, StepRetryView, StepView } from "../core/group/view.ts";
export type { Finding, HealthReport } from "../core/health/finding.ts";
export type { UsageView } from "../core/resources/usage-view.ts";
export type { CurrentStatsView, StatsQuery, StatsView } from "../core/stats/view.ts";
export type { TaskTypeView } from "../core/task-type/type-view.ts";
export type { TaskView } from "../core/task/task-view.ts";
export type { WorkerView } from "../core/worker.ts";
export { createClient, type Client } from "./client.ts";
export type { ClientOptions } from "./connect/transport.ts";
export type { Retried, RetryChanges, TaskChanges } from "./edit.ts";
export type { LogItem, LogOptions } from "./log.ts";
export type { UploadFile } from "./multipart.ts";
export type { NewArray, NewTask, SubmittedTask } from "./submit.ts";
export type { TaskQuery } from "./task-query.ts";
