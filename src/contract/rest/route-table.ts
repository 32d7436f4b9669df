import type * as access from "../routes/access.ts";
import type * as backup from "../routes/backup.ts";
import type * as blobs from "../routes/blobs.ts";
import type * as bulk from "../routes/bulk.ts";
import type * as channels from "../routes/channels.ts";
import type * as dataSets from "../routes/data-sets.ts";
import type * as description from "../routes/description.ts";
import type * as edit from "../routes/edit.ts";
import type * as events from "../routes/events.ts";
import type * as exportImport from "../routes/export-import.ts";
import type * as external from "../routes/external.ts";
import type * as group from "../routes/group.ts";
import type * as hooks from "../routes/hooks.ts";
import type * as items from "../routes/items.ts";
import type * as nodes from "../routes/nodes.ts";
import type * as operations from "../routes/operations.ts";
import type * as output from "../routes/output.ts";
import type * as pools from "../routes/pools.ts";
import type * as ranking from "../routes/ranking.ts";
import type * as reads from "../routes/reads.ts";
import type * as reports from "../routes/reports.ts";
import type * as calendar from "../routes/schedules/calendar.ts";
import type * as schedules from "../routes/schedules/schedules.ts";
import type * as secrets from "../routes/secrets.ts";
import type * as signInLinks from "../routes/sign-in-links.ts";
import type * as stats from "../routes/stats.ts";
import type * as streams from "../routes/streams.ts";
import type * as submit from "../routes/submit.ts";
import type * as taskTypes from "../routes/task-types.ts";
import type * as tasks from "../routes/tasks.ts";
import type * as wake from "../routes/wake.ts";
import type * as workers from "../routes/workers.ts";

/** Every module that declares routes. */
type Modules =
  | typeof access
  | typeof backup
  | typeof blobs
  | typeof bulk
  | typeof channels
  | typeof dataSets
  | typeof description
  | typeof edit
  | typeof events
  | typeof exportImport
  | typeof external
  | typeof group
  | typeof hooks
  | typeof items
  | typeof nodes
  | typeof operations
  | typeof output
  | typeof pools
  | typeof ranking
  | typeof reads
  | typeof reports
  | typeof schedules
  | typeof calendar
  | typeof secrets
  | typeof signInLinks
  | typeof stats
  | typeof streams
  | typeof submit
  | typeof taskTypes
  | typeof tasks
  | typeof wake
  | typeof workers;

type Exports<Module> = Module extends unknown ? Module[keyof Module] : never;

type AnyRoute = Extract<Exports<Modules>, { readonly method: string; readonly path: string }>;

/** All routes by their method and path, such as `PUT /pool/:name/limit`. */
export type RouteTable = { [R in AnyRoute as `${R["method"]} ${R["path"]}`]: R };
