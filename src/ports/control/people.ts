import type { Actor } from "../../core/access/owner.ts";
import type { EventControl } from "./events.ts";
import type { HookControl } from "./hooks.ts";
import type { ActorControl } from "./owners.ts";
import type { PoolControl } from "./pools.ts";
import type { ScheduleControl } from "./schedules.ts";
import type { CommandControl } from "./streams.ts";
import type { UploadControl } from "./submit.ts";
import type { TaskControl } from "./tasks.ts";

/** The methods that differ by the caller's account. Others take an id from `admitToTask`. */
export type PersonControl = ActorControl &
  UploadControl &
  EventControl &
  Pick<TaskControl, "find" | "wait" | "why"> &
  Pick<ScheduleControl, "schedule"> &
  Pick<PoolControl, "pools" | "pool"> &
  Pick<HookControl, "hooks"> &
  Pick<CommandControl, "commandsOnNode">;

/**
 * - `public`: what everybody may see of a task
 * - `restricted`: what a restricted token may do with a task of its types
 * - `any`: also entering it, approving it and saving its checkpoints
 */
export type TaskUse = "public" | "restricted" | "any";

/** Keeps people's work apart. @see docs/security.md#accounts */
export interface PeopleControl {
  /** If false, the other methods need not be called. */
  checksAccount(actor: Actor): boolean;
  /** Wraps `api`, so that new work gets the actor's account, and that of others is private. */
  asPerson(actor: Actor, api: PersonControl): Partial<PersonControl>;
  /** Returns the task's id. @throws SCOPE_EXCEEDED, TASK_UNKNOWN, ID_AMBIGUOUS */
  admitToTask(actor: Actor, reference: string, use: TaskUse): Promise<string>;
}
