import { useLocation } from "preact-iso";
import { useRef, useState } from "preact/hooks";

import { type Answer, endpoint } from "../../../client/api/endpoint.ts";
import { BlanketError } from "../../../core/errors.ts";
import { warningsBeside } from "../../../core/placement/voter-warning.ts";
import { messageOf, open } from "../../api/request.ts";
import { link } from "../../api/urls.ts";
import { formMessage } from "../../task-form/messages.ts";
import { optionNames, options, type Problems } from "../../task-form/options.ts";
import { draftKey } from "../../ui/draft.ts";
import { toast } from "../../ui/overlays.tsx";
import { type Attempt, nextAttempt, storableAttempt } from "./attempt.ts";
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

export function useSubmit(draftName: string, onSubmitted: () => void): Submitter {
  const { route } = useLocation();
  // A ref, because the second click of a double click can come before the next render.
  const isSent = useRef(false);
  const attempts = useAttempts(draftName);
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
      const { key, isFromEarlierVisit } = attempts.begin(submission);
      const { task, isNew } = await send(submission, key);
      attempts.end();
      // The user may have come back to run the same task a second time.
      if (!isNew && isFromEarlierVisit) throw submittedBefore(task.id);
      onSubmitted();
      for (const warning of warningsBeside(task, task.warnings))
        toast(messageOf(warning), "danger");
      // The user may have left the page during a long upload.
      if (location.pathname === link("submit")) route(link("tasks", task.id));
      return true;
    } catch (error) {
      if (error instanceof BlanketError && error.code === "KEY_REUSED") attempts.end();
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

async function send(submission: Submission, key: string) {
  const body = requestBody(submission, await jobScriptOf(submission));
  const headers = { "idempotency-key": key, "blanket-key-optional": "true" };
  const response = await open(endpoint("POST /task/", {}), { headers }, body);
  // Only a list of tasks has a list as its response.
  const task = (await response.json().catch((error: unknown) => {
    throw new BlanketError("NODE_UNREACHABLE", "The node's answer was cut off.", {}, error);
  })) as Extract<Answer<"POST /task/">, { readonly id: string }>;
  return { task, isNew: response.status !== 200 };
}

function submittedBefore(id: string): BlanketError {
  return new BlanketError("KEY_REUSED", "The task was submitted before.", { id });
}

/** Remembers the last submission until its answer has arrived, even over a reload. */
function useAttempts(draftName: string) {
  const storageKey = draftKey(`attempt ${draftName}`);
  const own = useRef<Attempt>(undefined);
  return {
    begin(submission: Submission) {
      const stored = JSON.parse(sessionStorage.getItem(storageKey) ?? "null") as Attempt | null;
      const isFromEarlierVisit = own.current === undefined;
      own.current = nextAttempt(own.current ?? stored ?? undefined, submission);
      sessionStorage.setItem(storageKey, JSON.stringify(storableAttempt(own.current)));
      return { key: own.current.key, isFromEarlierVisit };
    },
    end(): void {
      own.current = undefined;
      sessionStorage.removeItem(storageKey);
    },
  };
}

function refusalOf(error: unknown, submission: Submission): Refusal {
  const known = error instanceof BlanketError ? error : undefined;
  if (known?.code === "KEY_REUSED") {
    const message =
      "Your earlier submission has arrived, although its answer was lost. Submit again to start a second task.";
    return { problems: {}, message, id: String(known.details["id"]) };
  }
  const id = known?.code === "TASK_UNDECIDED" ? known.details["id"] : undefined;
  const doubt =
    known?.code === "NODE_UNREACHABLE"
      ? " The task may have been submitted. If you submit the form again unchanged, you get that task and not a second one."
      : "";
  return {
    problems: problemsOf(error, submission),
    message: messageOf(formMessage(error)) + doubt,
    ...(typeof id === "string" && { id }),
  };
}
