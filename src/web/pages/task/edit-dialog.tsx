import { useState } from "preact/hooks";

import type { Body } from "../../../client/api/endpoint.ts";
import { precondition } from "../../../client/api/endpoint.ts";
import { BlanketError } from "../../../core/errors.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { taskName } from "../../../present/task-name.ts";
import { refreshAll } from "../../api/events.ts";
import { api, messageOf } from "../../api/request.ts";
import { isRestricted } from "../../app/caller.ts";
import { OptionSections, useFocusOnProblem } from "../../task-form/option-sections.tsx";
import type { Problems } from "../../task-form/options.ts";
import { optionProblems } from "../../task-form/texts.ts";
import { VariableRows } from "../../task-form/variable-rows.tsx";
import { Dialog } from "../../ui/dialog.tsx";
import { toast } from "../../ui/overlays.tsx";
import { fullTime, now } from "../../ui/time.tsx";
import {
  changesOf,
  describeChanges,
  describeEnd,
  draftOf,
  editableOptions,
  isUnderWay,
} from "./edit.ts";

/** @throws TASK_CHANGED if the task is no longer at this revision */
export function patchTask(
  { id, revision }: TaskView,
  body: Body<"PATCH /task/:id">,
): Promise<TaskView> {
  return api("PATCH /task/:id", { id }, body, { headers: precondition(revision) });
}

export function EditDialog(props: { readonly task: TaskView; readonly onClose: () => void }) {
  const [opened] = useState(() => draftOf(props.task));
  const [draft, setDraft] = useState(opened);
  // The revision that the user has seen. It never moves on without a message.
  const [seen, setSeen] = useState(props.task);
  const [refusal, setRefusal] = useState<{ problems?: Problems; message?: string }>({});
  const form = useFocusOnProblem<HTMLDivElement>(refusal);
  const names = editableOptions(seen, isRestricted());
  const end = describeEnd(seen, draft.options.timeout, now.value, (at) => fullTime.format(at));

  async function explain(error: unknown): Promise<string> {
    if (!(error instanceof BlanketError && error.code === "TASK_CHANGED")) return messageOf(error);
    const current = await api("GET /task/:id", { id: seen.id });
    const theirs = describeChanges(seen, current).join("; ");
    setSeen(current);
    return `Not saved, because the task was changed in the meantime${theirs && ` (${theirs})`}. Save again to apply only the fields that you changed.`;
  }

  async function save(): Promise<void> {
    try {
      const changes = changesOf(opened, draft, seen);
      if (Object.keys(changes).length > 0) {
        await patchTask(seen, changes);
        toast("Saved.");
        refreshAll();
      }
      props.onClose();
    } catch (error) {
      const problems = optionProblems(error, draft.options, names);
      setRefusal(problems ? { problems } : { message: await explain(error).catch(messageOf) });
    }
  }

  return (
    <Dialog
      title={`Edit ${taskName(seen)}`}
      verb="Save"
      onClose={props.onClose}
      onSubmit={save}
      error={refusal.message}
    >
      {/* The first field is a variable's name, which a stray key must not change. */}
      <div ref={form} class="stack task-form task-edit" tabIndex={-1} autofocus>
        {seen.group === null && !isUnderWay(seen) && (
          <VariableRows
            rows={draft.variables}
            onChange={(variables) => setDraft((last) => ({ ...last, variables }))}
          />
        )}
        <div>
          <OptionSections
            isEdit
            names={names}
            texts={draft.options}
            defaults={{ timeout: "As in its type", killGrace: "As in its type" }}
            hints={end === undefined ? {} : { timeout: end }}
            problems={refusal.problems}
            onChange={(options, name) => {
              setDraft((last) => ({ ...last, options }));
              // The problem would hide the hint for the new value.
              if (refusal.problems?.[name] !== undefined) setRefusal({});
            }}
          />
        </div>
      </div>
    </Dialog>
  );
}
