import type { AccessControl } from "./access.ts";
import type { BackupControl } from "./backup.ts";
import type { ChannelControl } from "./channels.ts";
import type { DataSetControl } from "./data-sets.ts";
import type { EventControl } from "./events.ts";
import type { ExportControl } from "./export-import.ts";
import type { ExternalControl } from "./external-workers.ts";
import type { HookControl } from "./hooks.ts";
import type { LogControl } from "./logs.ts";
import type { NodeControl } from "./nodes.ts";
import type { OwnerControl } from "./owners.ts";
import type { PeopleControl } from "./people.ts";
import type { PoolControl } from "./pools.ts";
import type { ReadsControl } from "./reads.ts";
import type { RestrictionControl } from "./restricted.ts";
import type { ScheduleControl } from "./schedules.ts";
import type { SecretControl } from "./secrets.ts";
import type { StatsControl } from "./stats.ts";
import type { StatusControl } from "./status.ts";
import type { CommandControl, StreamControl } from "./streams.ts";
import type { SubmitControl } from "./submit.ts";
import type { ApplyControl, TypeControl } from "./task-types.ts";
import type { TaskControl } from "./tasks.ts";
import type { WorkerControl } from "./workers.ts";

/**
 * The node's API. REST is a thin layer over it, and each group of routes takes only the parts that
 * it needs. An id of type `string` may be a unique prefix. Every method may throw STORE_UNAVAILABLE
 * or NODE_STOPPING.
 */
export interface Control
  extends
    SubmitControl,
    TaskControl,
    LogControl,
    ReadsControl,
    CommandControl,
    StreamControl,
    ExportControl,
    BackupControl,
    EventControl,
    TypeControl,
    ApplyControl,
    WorkerControl,
    ExternalControl,
    NodeControl,
    AccessControl,
    SecretControl,
    DataSetControl,
    ScheduleControl,
    PoolControl,
    ChannelControl,
    HookControl,
    OwnerControl,
    PeopleControl,
    RestrictionControl,
    StatsControl,
    StatusControl {}
