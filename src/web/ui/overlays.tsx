import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";

import { Dialog } from "./dialog.tsx";
import { Icon } from "./icon.tsx";
import { NodeText } from "./node-text.tsx";

export interface Question {
  /** Names the object by the title that its page shows. */
  readonly title: string;
  /** What will happen. */
  readonly text: string;
  /** Shown below the text. It can have fields. */
  readonly details?: ComponentChildren;
  /** The text of the button that confirms. */
  readonly verb: string;
}

interface StyledQuestion extends Question {
  readonly isDangerous?: boolean;
}

interface Toast {
  readonly id: number;
  readonly text: string;
  readonly tone: "success" | "danger";
}

const asked = signal<(StyledQuestion & { answer(fields?: FormData): void }) | undefined>(undefined);
const toasts = signal<readonly Toast[]>([]);
const toastMs = 4_000;
const toastsMax = 4;
let lastId = 0;

/** Resolves with the question's fields, or with undefined unless the user confirmed. */
export function answerTo(question: StyledQuestion): Promise<FormData | undefined> {
  // Two dry runs can end together. The button of the question that is replaced must not wait.
  asked.peek()?.answer();
  return new Promise((resolve) => {
    asked.value = {
      ...question,
      answer(fields) {
        asked.value = undefined;
        resolve(fields);
      },
    };
  });
}

/** Resolves with whether the user confirmed. For a change to the cluster, use `Action`. */
export async function ask(question: StyledQuestion): Promise<boolean> {
  return (await answerTo(question)) !== undefined;
}

/** Reports the result of an action. An error stays until it is dismissed. */
export function toast(text: string, tone: Toast["tone"] = "success"): void {
  const id = (lastId += 1);
  toasts.value = [...toasts.value, { id, text, tone }].slice(-toastsMax);
  if (tone === "success") setTimeout(() => dismiss(id), toastMs);
}

function dismiss(id: number): void {
  toasts.value = toasts.value.filter((each) => each.id !== id);
}

export function Overlays() {
  const question = asked.value;
  return (
    <>
      {question && (
        <Dialog
          {...question}
          onClose={() => question.answer()}
          onSubmit={(fields) => question.answer(fields)}
        >
          <p class="muted">{question.text}</p>
          {question.details}
        </Dialog>
      )}
      <div class="toasts" role="status">
        {toasts.value.map(({ id, text, tone }) => (
          <div key={id} class="toast" data-tone={tone}>
            <Icon name={tone === "success" ? "check" : "alert"} />
            <span>{tone === "danger" ? <NodeText text={text} /> : text}</span>
            <button
              type="button"
              class="button quiet icon"
              aria-label="Dismiss"
              onClick={() => dismiss(id)}
            >
              <Icon name="close" />
            </button>
          </div>
        ))}
      </div>
    </>
  );
}
