import { signal } from "@preact/signals";

import { Dialog } from "./dialog.tsx";
import { Icon } from "./icon.tsx";

export interface Question {
  readonly title: string;
  /** What will happen. */
  readonly text: string;
  /** The text of the button that confirms. */
  readonly verb: string;
  readonly isDangerous?: boolean;
}

interface Toast {
  readonly id: number;
  readonly text: string;
  readonly tone: "success" | "danger";
}

const asked = signal<(Question & { answer(isConfirmed: boolean): void }) | undefined>(undefined);
const toasts = signal<readonly Toast[]>([]);
const toastMs = 4_000;
const toastsMax = 4;
let lastId = 0;

/** Resolves with whether the user confirmed. */
export function ask(question: Question): Promise<boolean> {
  return new Promise((resolve) => {
    asked.value = {
      ...question,
      answer(isConfirmed) {
        asked.value = undefined;
        resolve(isConfirmed);
      },
    };
  });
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
          onClose={() => question.answer(false)}
          onSubmit={() => question.answer(true)}
        >
          <p class="muted">{question.text}</p>
        </Dialog>
      )}
      <div class="toasts" role="status">
        {toasts.value.map(({ id, text, tone }) => (
          <div key={id} class="toast" data-tone={tone}>
            <Icon name={tone === "success" ? "check" : "alert"} />
            <span>{text}</span>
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
