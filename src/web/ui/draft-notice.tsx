import type { ComponentChildren } from "preact";

import type { Draft } from "./draft.ts";
import { ask } from "./overlays.tsx";

const labelsMax = 6;

function listOf(labels: readonly string[]): string {
  const shown = labels.slice(0, labelsMax).join(", ");
  return labels.length > labelsMax ? `${shown} and ${labels.length - labelsMax} more` : shown;
}

/** Resolves with whether the draft was discarded. */
export async function askToDiscard<Form>(draft: Draft<Form>): Promise<boolean> {
  const text = `You lose your changes to: ${listOf(draft.changed)}.`;
  const question = { title: "Discard the draft?", text, verb: "Discard", isDangerous: true };
  const isConfirmed = await ask(question);
  if (isConfirmed) draft.discard();
  return isConfirmed;
}

export function DiscardButton<Form>({ draft }: { readonly draft: Draft<Form> }) {
  return (
    <button type="button" class="button" onClick={() => void askToDiscard(draft)}>
      Discard the draft
    </button>
  );
}

interface NoticeProps<Form> {
  readonly draft: Draft<Form>;
  /** Says what someone else has changed. It is shown if the draft has conflicts. */
  readonly conflict?: ComponentChildren;
}

/**
 * Announces a draft that the form opened with, and whatever keeps it from being sent. That part is
 * marked as a problem, so that `useFocusOnProblem` leads to it.
 */
export function DraftNotice<Form>({ draft, conflict }: NoticeProps<Form>) {
  const { isRestored, changed, lost, conflicts } = draft;
  const problem = {
    "data-tone": "warning",
    role: "alert",
    "data-problem": true,
    tabIndex: -1,
  } as const;
  return (
    <>
      {isRestored && (
        <div class="notice row" data-tone="active" role="status">
          <span class="grow">The form has your earlier input for: {listOf(changed)}.</span>
          <DiscardButton draft={draft} />
        </div>
      )}
      {lost.length > 0 && (
        <div class="notice row" {...problem}>
          <span class="grow">
            A draft keeps no files or hidden values. Add or enter again: {listOf(lost)}.
          </span>
          <button type="button" class="button" onClick={() => draft.dropLost()}>
            {lost.length === 1 ? "Drop this change" : "Drop these changes"}
          </button>
        </div>
      )}
      {conflicts.length > 0 && (
        <div class="notice stack" {...problem}>
          {conflict}
          <div class="row">
            <button type="button" class="button" onClick={() => draft.keep()}>
              Keep my draft
            </button>
            {!isRestored && <DiscardButton draft={draft} />}
          </div>
        </div>
      )}
    </>
  );
}
