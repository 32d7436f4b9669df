import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef } from "preact/hooks";

interface DialogProps {
  readonly title: string;
  /**
   * Called for Escape and for the Close button. The dialog is open for as long as it is rendered.
   */
  readonly onClose: () => void;
  readonly onSubmit: (fields: FormData) => void;
  /** The text of the main button. */
  readonly verb: string;
  readonly isDangerous?: boolean | undefined;
  readonly isDisabled?: boolean | undefined;
  readonly children?: ComponentChildren;
}

/** A modal form. */
export function Dialog(props: DialogProps) {
  const { title, onClose, onSubmit, verb, isDangerous, isDisabled, children } = props;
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
        class="stack"
        onSubmit={(event) => {
          event.preventDefault();
          onSubmit(new FormData(event.currentTarget));
        }}
      >
        <h2 id={titleId}>{title}</h2>
        {children}
        <div class="row end">
          <button type="button" class="button" onClick={onClose}>
            Close
          </button>
          <button class={isDangerous ? "button danger" : "button primary"} disabled={isDisabled}>
            {verb}
          </button>
        </div>
      </form>
    </dialog>
  );
}
