import { BlanketError } from "../core/errors.ts";
import type { GroupFieldsView, StepView } from "../core/group/view.ts";
import type { TaskState } from "../core/task/state.ts";
import type { TaskView } from "../core/task/task-view.ts";
import { endpoint } from "./api/endpoint.ts";

/** Task list filters. An absent field matches everything. */
export interface TaskQuery {
  /** Full ids. They also find members of groups. */
  readonly ids?: readonly string[] | undefined;
  readonly states?: readonly TaskState[] | undefined;
  readonly types?: readonly string[] | undefined;
  readonly requiredTags?: readonly string[] | undefined;
  /** An empty list matches only tasks without tags. */
  readonly maxTags?: readonly string[] | undefined;
  /** Unix seconds or RFC 3339. */
  readonly finishedAfter?: string | undefined;
  readonly createdAfter?: string | undefined;
  /** Compared with a task's end, or its creation if it has not ended. Unix seconds or RFC 3339. */
  readonly since?: string | undefined;
  readonly until?: string | undefined;
  readonly node?: string | undefined;
  readonly nodes?: readonly string[] | undefined;
  /** Comma-separated. */
  readonly owner?: string | undefined;
  readonly mine?: boolean | undefined;
  readonly name?: string | undefined;
  readonly schedule?: string | undefined;
  /** Only the members of this group: an id, or a unique prefix, name or key. */
  readonly parent?: string | undefined;
  /** Only the members for this step, in any run unless `parent` is set. */
  readonly step?: string | undefined;
  /** Include the members of all groups. */
  readonly members?: boolean | undefined;
  /** Each is `KEY` or `KEY=VALUE`, and all must match. */
  readonly label?: readonly string[] | undefined;
  readonly search?: string | undefined;
  readonly retried?: boolean | undefined;
  /** Whether Blanket made the task by itself, as it does a cleanup. */
  readonly automatic?: boolean | undefined;
  /** Lists only the newest successful run of each schedule. */
  readonly folded?: boolean | undefined;
  readonly limit?: number | undefined;
  readonly offset?: number | undefined;
  /** Resume after this position. Stable even if tasks leave the list. */
  readonly cursor?: string | undefined;
  /** Newest first. */
  readonly reverseSort?: boolean | undefined;
  /** Return the number of matches instead of the tasks. */
  readonly count?: boolean | undefined;
}

/** Path and query of `GET /task/`. */
export function taskListPath(query: TaskQuery): string {
  return endpoint("GET /task/", query).path;
}

export function taskPath(id: string): string {
  return endpoint("GET /task/:id", { id }).path;
}

/** The second wording is that of 0.1.0, which has no separate code for this case. */
const unknownParameter = /^(?:unknown|there is no) query parameter/;

/** A node rejects a parameter that it does not know. From this client, that means it is older. */
export function explainOldNode(error: unknown): never {
  if (!(error instanceof BlanketError) || !unknownParameter.test(error.message)) throw error;
  const message = `the node is too old to list tasks by \`${String(error.details["field"])}\`; upgrade it, or use --url to ask a newer node.`;
  throw new BlanketError(error.code, message, error.details, error);
}

export function tooOld(feature: string): BlanketError {
  const message = `the node is too old for ${feature}; upgrade it to 0.3.0 or later.`;
  return new BlanketError("FEATURE_UNSUPPORTED", message);
}

/** For `catch`: explains that the node lacks the route or the parameter of a feature. */
export function ifTooOld(feature: string): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof BlanketError)) throw error;
    const isOld = error.code === "ROUTE_UNKNOWN" || unknownParameter.test(error.message);
    throw isOld ? tooOld(feature) : error;
  };
}

/** Adds the fields that a 0.2.0 node does not send. */
export function withStepFields(step: StepView): StepView {
  return Object.hasOwn(step, "approval") ? step : { ...step, allowFailure: false, approval: null };
}

const ungrouped: GroupFieldsView = {
  group: null,
  parent: null,
  step: null,
  index: null,
  item: null,
  after: [],
  result: null,
};

/** Adds the fields that a node without groups does not send. */
export function withGroupFields(task: TaskView): TaskView {
  return Object.hasOwn(task, "group") ? task : { ...task, ...ungrouped };
}
