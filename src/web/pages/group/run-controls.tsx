import { useLocation } from "preact-iso";

import type { StepView } from "../../../core/group/view.ts";
import { isFinal } from "../../../core/task/state.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { openApprovals } from "../../../present/approvals.ts";
import { itemLines } from "../../../present/item-notes.ts";
import { changeLines } from "../../../present/step-changes.ts";
import { taskName } from "../../../present/task-name.ts";
import { api } from "../../api/request.ts";
import { link } from "../../api/urls.ts";
import { useLoader } from "../../api/use-query.ts";
import { canChange, isRestricted } from "../../app/caller.ts";
import { Action } from "../../ui/action.tsx";

const source: Parameters<typeof openApprovals>[0] = {
  steps: (id) => api("GET /task/:id/steps", { id }),
  tasks: (query) => api("GET /task/", query),
};

/** The open questions of a run and of the runs in it, with buttons for those who may answer. */
export function Approvals({ run }: { readonly run: TaskView }) {
  const { id } = run;
  const { data = [] } = useLoader(`${id} ${run.reason}`, () => openApprovals(source, run), {
    everyMs: 2_000,
    keepsPrevious: true,
  });
  return data.map(({ path: step, question }) => (
    <section key={step} class="card row" aria-label={`Approval of ${step}`}>
      <div class="grow approval">
        <h2>{question}</h2>
        <p class="muted">The step {step} waits for approval.</p>
      </div>
      {!isRestricted() && canChange(run) && (
        <>
          <Action
            label="Approve"
            icon="check"
            look="primary"
            scope="submit"
            run={() => api("PUT /task/:id/approve", { id, step }).then(() => "Approved.")}
          />
          <Action
            label="Reject"
            icon="close"
            scope="submit"
            isIrreversible
            confirm={{
              title: `Reject the step ${step} of ${taskName(run)}?`,
              text: "The step is cancelled, and the steps that need it to succeed are skipped. To be asked again, you must retry the run.",
              verb: "Reject the step",
            }}
            run={() => api("PUT /task/:id/reject", { id, step }).then(() => "Rejected.")}
          />
        </>
      )}
    </section>
  ));
}

/** A nested run is retried only with its group. */
export function RetryFrom({ run, step }: { readonly run: TaskView; readonly step: StepView }) {
  const { route } = useLocation();
  if (!isFinal(run.state) || run.parent !== null || !canChange(run)) return null;
  return (
    <Action
      label="Retry from this step"
      icon="retry"
      scope="submit"
      confirm={{
        title: `Retry from ${step.name}?`,
        text: "This step and those after it run again, and so do steps that did not succeed or have changed.",
        verb: "Retry the run",
      }}
      run={async () => {
        const { task, steps } = await api(
          "POST /task/:id/retry",
          { id: run.id },
          { from: [step.name] },
        );
        if (task.id !== run.id) route(link("tasks", task.id));
        return [`Retrying from ${step.name}.`, ...changeLines(steps), ...itemLines(steps)].join(
          "\n",
        );
      }}
    />
  );
}

export function CancelRun({ run }: { readonly run: TaskView }) {
  const { id } = run;
  async function cancel(fields: FormData): Promise<string> {
    const teardown = fields.has("teardown") || undefined;
    const { state } = await api("PUT /task/:id/cancel", { id, teardown });
    if (state === "STOPPED") return "Cancelled.";
    return isFinal(state)
      ? `The run is now ${state}.`
      : "Cancellation requested. The run has not ended yet.";
  }
  const confirm = {
    title: `Cancel ${taskName(run)}?`,
    text: "Its running steps are stopped, and the others will not start.",
    details: (
      <label class="check">
        <input type="checkbox" name="teardown" />
        Tear down: still run the steps that are marked "always"
      </label>
    ),
    verb: "Cancel the workflow",
  };
  return (
    <Action
      label="Cancel"
      icon="stop"
      scope="submit"
      isIrreversible
      confirm={confirm}
      run={cancel}
    />
  );
}
