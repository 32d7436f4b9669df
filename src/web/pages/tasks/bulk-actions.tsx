import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";

import { freesText } from "../../../present/sizes.ts";
import { api, messageOf } from "../../api/request.ts";
import { link } from "../../api/urls.ts";
import { caller } from "../../app/caller.ts";
import { Action, type Plan } from "../../ui/action.tsx";
import { Icon } from "../../ui/icon.tsx";
import { NodeText } from "../../ui/node-text.tsx";
import {
  bulkBody,
  leftOutText,
  nothingText,
  type Outcome,
  runBulk,
  type SendBulk,
  tasksText,
  type Verb,
  words,
} from "./bulk.ts";
import { changed, type Filter } from "./filter.ts";

const consequences = {
  cancel: "Running commands are stopped, and waiting tasks will not start.",
  retry:
    "Each task runs again as a new task, from its checkpoint if it has one. A group reruns the members that did not succeed.",
  remove:
    "Their logs and results are deleted, and unfinished tasks are cancelled. This cannot be undone.",
} as const;

const failuresShownMax = 100;

/** The last action that did not reach all of its tasks. */
const incomplete = signal<(Outcome & { readonly verb: Verb }) | undefined>(undefined);

const send: SendBulk = (body) => api("POST /task/bulk", {}, body);

function othersText(count = 0): string {
  if (count === 0) return "";
  return `${tasksText(count)} ${count === 1 ? "belongs to someone else" : "belong to others"}. `;
}

interface BulkActionProps {
  readonly verb: Verb;
  readonly filter: Filter;
  /** How many tasks the user chose. The action may not apply to all of them. */
  readonly selected: number;
  readonly onDone?: () => void;
}

const icons = { retry: "retry", cancel: "stop", remove: "trash" } as const;

/** A button that asks, and then changes the tasks of `filter`. */
export function BulkAction(props: BulkActionProps) {
  const { verb } = props;
  return (
    <Action
      label={words[verb].label}
      icon={icons[verb]}
      scope="submit"
      isIrreversible={verb !== "retry"}
      plan={() => planOf(props)}
    />
  );
}

/** @throws if the action applies to none of the tasks */
async function planOf({ verb, filter, selected, onDone }: BulkActionProps): Promise<Plan> {
  const { label, past } = words[verb];
  const isOwnOnly = caller.value?.own === true;
  const asked = { verb, filter, isOwnOnly };
  const body = bulkBody(verb, isOwnOnly ? changed(filter, { mine: "true" }) : filter);
  const { matched, others, frees } = body ? await send({ ...body, dryRun: true }) : { matched: 0 };
  if (body === undefined || matched === 0) throw new Error(nothingText(asked, selected));
  const leftOut = selected > matched ? ` ${leftOutText(asked, selected - matched)}` : "";
  const space = frees ? ` It ${freesText(frees)}.` : "";
  const confirm = {
    title: `${label} ${tasksText(matched)}?`,
    text: othersText(others) + consequences[verb] + space + leftOut,
    verb: `${label} ${tasksText(matched)}`,
  };
  const run = async (): Promise<string | undefined> => {
    const outcome = await runBulk(send, body, matched);
    const isComplete = outcome.failures.length + outcome.left === 0;
    incomplete.value = isComplete ? undefined : { ...outcome, verb };
    if (outcome.error === undefined) onDone?.();
    const changedMeanwhile = matched - outcome.done;
    const late = changedMeanwhile > 0 ? ` ${tasksText(changedMeanwhile)} no longer matched.` : "";
    return isComplete ? `${tasksText(outcome.done)} ${past}.${leftOut}${late}` : undefined;
  };
  return { confirm, run };
}

/** Lists what the last action could not change, until the user dismisses it or leaves the page. */
export function BulkReport() {
  const dismiss = (): void => void (incomplete.value = undefined);
  useEffect(() => dismiss, []);
  if (incomplete.value === undefined) return null;
  const { verb, done, failures, left, error } = incomplete.value;
  const { past } = words[verb];
  return (
    <div class="notice tasks-report" data-tone="danger" role="alert">
      <div class="grow">
        <strong>
          {tasksText(done)} {past}.
          {failures.length > 0 && ` ${tasksText(failures.length)} could not be ${past}.`}
          {left > 0 && ` ${tasksText(left)} may not have been ${past}.`}
        </strong>
        {error !== undefined && (
          <p>
            <NodeText text={messageOf(error)} />
          </p>
        )}
        <ul>
          {failures.slice(0, failuresShownMax).map(({ id, error: why }) => (
            <li key={id}>
              <a class="mono" href={link("tasks", id)}>
                {id.slice(0, 8)}
              </a>{" "}
              <NodeText text={why.replace(`${id} `, "")} />
            </li>
          ))}
          {failures.length > failuresShownMax && (
            <li>and {failures.length - failuresShownMax} more</li>
          )}
        </ul>
      </div>
      <button type="button" class="button quiet icon" aria-label="Dismiss" onClick={dismiss}>
        <Icon name="close" />
      </button>
    </div>
  );
}
