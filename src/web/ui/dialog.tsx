import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef } from "preact/hooks";

import { ErrorNotice } from "./node-text.tsx";
import { isRepeatedClick, useBusy } from "./use-busy.ts";

interface DialogProps {
  readonly title: string;
  /**
   * Called for Escape and for the Close button. The dialog is open for as long as it is rendered.
   */
  readonly onClose: () => void;
  /** The main button is disabled until this resolves. */
  readonly onSubmit: (fields: FormData) => void | Promise<void>;
  /** The text of the main button. */
  readonly verb: string;
  readonly isDangerous?: boolean | undefined;
  readonly isDisabled?: boolean | undefined;
  /** Why the last try failed. It is shown above the buttons. */
  readonly error?: unknown;
  readonly children?: ComponentChildren;
}

/** A modal form. Only its content scrolls, so the title and the buttons stay in sight. */
export function Dialog(props: DialogProps) {
  const { title, onClose, onSubmit, verb, isDangerous, isDisabled, error, children } = props;
  const [isBusy, once] = useBusy();
  const dialog = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  useLayoutEffect(() => {
    const element = dialog.current;
    element?.showModal();
    // Closing, unlike removing, returns the focus to where it was.
    return () => element?.close();
  }, []);
  return (
    <dialog ref={dialog} aria-labelledby={titleId} onCancel={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          const fields = new FormData(event.currentTarget);
          void once(() => onSubmit(fields));
        }}
      >
        <h2 id={titleId}>{title}</h2>
        <div class="stack dialog-content">{children}</div>
        <ErrorNotice error={error} />
        <div class="row end">
          <button type="button" class="button" onClick={onClose}>
            Close
          </button>
          <button
            class={isDangerous ? "button danger" : "button primary"}
            disabled={isDisabled}
            aria-busy={isBusy}
            aria-disabled={isBusy}
            onClick={(event) => {
              if (isRepeatedClick(event)) event.preventDefault();
            }}
          >
            {verb}
          </button>
        </div>
      </form>
    </dialog>
  );
}
