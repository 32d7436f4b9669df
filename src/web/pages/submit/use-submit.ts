import { useLocation } from "preact-iso";
import { useRef, useState } from "preact/hooks";

import type { Body } from "../../../client/api/endpoint.ts";
import { BlanketError } from "../../../core/errors.ts";
import { warningsBeside } from "../../../core/placement/voter-warning.ts";
import { api, messageOf } from "../../api/request.ts";
import { link } from "../../api/urls.ts";
import { optionNames, options, type Problems } from "../../task-form/options.ts";
import { toast } from "../../ui/overlays.tsx";
import { jobScriptOf, problemsOf, requestBody, type Submission } from "./submission.ts";

/** Why the last submission failed. */
export interface Refusal {
  readonly problems: Problems;
  /** Set if the node or the network caused it. */
  readonly message?: string;
  /** A task that may exist in spite of the error. */
  readonly id?: string;
}

export interface Submitter {
  readonly isBusy: boolean;
  readonly refusal: Refusal | undefined;
  /**
   * Goes to the new task. Resolves with false if the submission was refused. `isIncomplete` says
   * that the form still asks for something, so that only the problems are shown.
   */
  submit(submission: Submission, isIncomplete: boolean): Promise<boolean>;
  /** Drops the problem of a field that the user has changed. */
  forget(field: string): void;
}

export function useSubmit(onSubmitted: () => void): Submitter {
  const { route } = useLocation();
  // A ref, because the second click of a double click can come before the next render.
  const isSent = useRef(false);
  const [isBusy, setBusy] = useState(false);
  const [refusal, setRefusal] = useState<Refusal>();

  async function submit(submission: Submission, isIncomplete: boolean): Promise<boolean> {
    if (isSent.current) return true;
    if (isIncomplete || Object.keys(submission.problems).length > 0) {
      setRefusal({ problems: submission.problems });
      return false;
    }
    isSent.current = true;
    setBusy(true);
    setRefusal(undefined);
    try {
      const jobScript = await jobScriptOf(submission);
      const body = requestBody(submission, jobScript) as Body<"POST /task/"> | FormData;
      const task = await api("POST /task/", {}, body);
      // Only a list of tasks has a list as its response.
      if (!("id" in task)) throw new Error("The node did not return the task.");
      onSubmitted();
      for (const warning of warningsBeside(task, task.warnings))
        toast(messageOf(warning), "danger");
      // The user may have left the page during a long upload.
      if (location.pathname === link("submit")) route(link("tasks", task.id));
      return true;
    } catch (error) {
      setRefusal(refusalOf(error, submission));
      isSent.current = false;
      setBusy(false);
      return false;
    }
  }

  function forget(field: string): void {
    // Missing items are reported at the range, but any field of the array can be the fix.
    const isOfArray = optionNames.some(
      (name) => name === field && options[name].inside === "array",
    );
    const all = Object.entries(refusal?.problems ?? {});
    const left = all.filter(([name]) => name !== field && !(isOfArray && name === "range"));
    if (left.length < all.length) setRefusal({ problems: Object.fromEntries(left) });
  }

  return { isBusy, refusal, submit, forget };
}

function refusalOf(error: unknown, submission: Submission): Refusal {
  const known = error instanceof BlanketError ? error : undefined;
  const id = known?.code === "TASK_UNDECIDED" ? known.details["id"] : undefined;
  const doubt =
    known?.code === "NODE_UNREACHABLE"
      ? " The task may have been submitted, so check the list before you try again."
      : "";
  return {
    problems: problemsOf(error, submission),
    message: messageOf(error) + doubt,
    ...(typeof id === "string" && { id }),
  };
}
