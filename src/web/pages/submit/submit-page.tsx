import { useLocation } from "preact-iso";
import { useEffect, useState } from "preact/hooks";

import { endpoint } from "../../../client/api/endpoint.ts";
import { type FileReference, parseFileList } from "../../../core/spec/file-reference.ts";
import type { TaskTypeView } from "../../../core/task-type/type-view.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { taskName } from "../../../present/task-name.ts";
import { api, open } from "../../api/request.ts";
import { link, withQuery } from "../../api/urls.ts";
import { type Query, useLoader, useQuery } from "../../api/use-query.ts";
import { can } from "../../app/caller.ts";
import { formType } from "../../task-form/form-type.ts";
import { Page } from "../../ui/page.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { draftOf, emptyDraft, groupToCopy, missedVariables } from "./draft.ts";
import { SubmitForm } from "./submit-form.tsx";

import "./submit-page.css";

/** The task that the form starts from. */
interface Original {
  readonly task: TaskView;
  readonly uploads: readonly FileReference[];
}

export function SubmitPage() {
  const { from = "" } = useLocation().query;
  if (can("submit")) return <Submit key={from} from={from} />;
  return (
    <Page title="Submit a task">
      <Empty icon="alert" title="You cannot submit tasks">
        <p>Your access to this node is read-only.</p>
      </Empty>
    </Page>
  );
}

function Submit({ from }: { readonly from: string }) {
  const { query, route } = useLocation();
  const types = useQuery("GET /task_type/", {}, { everyMs: 15_000 });
  const original = useOriginal(from);
  const task = original.data?.task;

  function form(list: readonly TaskTypeView[], source?: Original) {
    const usual = list.find(({ name }) => name === "bash_task") ?? list.find(({ valid }) => valid);
    const typeName = query["type"] || (task ?? { type: usual?.name }).type;
    if (typeName === undefined) return <NoTypes />;
    const view = list.find(({ name }) => name === task?.type);
    return (
      <SubmitForm
        types={list}
        draftName={`submit/${from}`}
        typeName={typeName}
        onType={(type) => route(withQuery(link("submit"), { from, type }), true)}
        initial={source ? draftOf(source.task, view && formType(view), source.uploads) : emptyDraft}
      />
    );
  }

  const trail = [{ label: "Tasks", href: link("tasks") }];
  if (task) trail.push({ label: taskName(task), href: link("tasks", task.id) });
  return (
    <Page title={from === "" ? "Submit a task" : "Run again with changes"} trail={trail}>
      {task && <CopyNotice task={task} />}
      {task?.hasSealedEnvironment && (
        <p class="notice" data-tone="warning">
          The original ran with its submitter’s environment, which the copy does not get. A retry
          keeps it.
        </p>
      )}
      {task && <MissedNotice task={task} types={types.data ?? []} />}
      <Loaded query={types}>
        {(list) =>
          from === "" ? (
            form(list)
          ) : (
            <Loaded query={original}>{(source) => form(list, source)}</Loaded>
          )
        }
      </Loaded>
    </Page>
  );
}

/** Loads the task only once, so that its removal does not take the form away. */
function useOriginal(id: string): Query<Original> {
  const [kept, keep] = useState<Original>();
  const query = useLoader(id === "" || kept ? undefined : id, async (signal) => {
    const named = await api("GET /task/:id", { id }, undefined, { signal });
    const group = groupToCopy(named);
    const task = group ? await api("GET /task/:id", { id: group }, undefined, { signal }) : named;
    const uploads = await Promise.all(
      task.files.map(async (file) => {
        if (!file.isList) return [file];
        const params = { id: task.id, sha256: file.sha256 };
        const list = await open(endpoint("GET /task/:id/uploads/:sha256", params), { signal });
        return parseFileList(await list.text());
      }),
    );
    return { task, uploads: uploads.flat() };
  });
  useEffect(() => query.data && keep(query.data), [query.data]);
  return { ...query, data: kept };
}

/** Says what a copy cannot take over from a group or one of its members. */
function CopyNotice({ task: { group, parent, step, type } }: { readonly task: TaskView }) {
  const member =
    step === null
      ? `The original is a member of an array. The copy runs on its own${type === "bash_task" ? ", with the same item" : ", without an item"}.`
      : `The original is the step ${step} of a workflow. The copy runs all of ${type}, not only this step.`;
  const array = `The original is an array of ${group?.total} members. Its items are not copied: enter them under Array.`;
  const text = group?.kind === "array" && !group.gang ? array : parent !== null && member;
  return text ? (
    <p class="notice" data-tone="warning">
      {text}
    </p>
  ) : null;
}

function MissedNotice(props: { readonly task: TaskView; readonly types: readonly TaskTypeView[] }) {
  const { task, types } = props;
  const missed = missedVariables(
    task,
    types.find(({ name }) => name === task.type),
  );
  if (missed.length === 0) return null;
  return (
    <p class="notice" data-tone="warning">
      The command uses variables that Blanket set for the original, and that the copy does not get:{" "}
      <code>{missed.join(" ")}</code>. Add them as variables, or retry the original's group.
    </p>
  );
}

function NoTypes() {
  return (
    <Empty icon="file" title="There is no valid task type">
      <p>A task type says which command a task runs.</p>
      <a class="button" href={link("types")}>
        Go to the types
      </a>
    </Empty>
  );
}
