import type { TaskRecord } from "../record/record.ts";
import { rfc3339 } from "../rfc3339.ts";
import { isGroup } from "../spec/kinds.ts";
import { maskVariables, shownItem } from "../task-type/run-variables.ts";
import type { BriefView } from "./brief.ts";
import { outcomeOf, shownResult, type ViewFacts } from "./to-view.ts";

/** Undefined for a task that its reader must look into or explain. */
export function toBriefView(
  record: TaskRecord,
  { state, variables, nodeName }: Required<Pick<ViewFacts, "state" | "variables" | "nodeName">>,
): BriefView | undefined {
  const { value, spec } = record.decided;
  const { member, outputs = [] } = spec;
  const started = record.started[value.n];
  if (started === undefined || isGroup(spec) || member?.pack) return undefined;
  const shown = maskVariables(spec, { defaults: started.typeEnvironment, given: variables });
  return {
    id: record.id,
    state,
    parent: member?.group ?? null,
    step: member?.step ?? null,
    index: member?.index ?? null,
    item: shownItem(spec, shown),
    node: nodeName(started.node),
    attempt: value.n,
    retryOf: record.retryOf ?? null,
    outputs,
    result: shownResult(record, outcomeOf(record)?.result),
    createdAt: rfc3339(record.createdAt),
    startedAt: rfc3339(started.at),
    group: null,
  };
}
