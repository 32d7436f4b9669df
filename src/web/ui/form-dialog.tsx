import type { ComponentChildren } from "preact";
import { useRef, useState } from "preact/hooks";

import { refreshAll } from "../api/events.ts";
import { messageOf } from "../api/request.ts";
import { Dialog } from "./dialog.tsx";
import { toast } from "./overlays.tsx";

interface FormDialogProps {
  readonly title: string;
  readonly verb: string;
  readonly isDangerous?: boolean;
  readonly onClose: () => void;
  /** Returns the message for a success. */
  readonly run: (fields: FormData) => Promise<string>;
  readonly children: ComponentChildren;
}

/** A dialog that sends one request, and stays open with its input if that fails. */
export function FormDialog(props: FormDialogProps) {
  const { title, verb, isDangerous, onClose, run, children } = props;
  const [error, setError] = useState<string>();
  const isBusy = useRef(false);
  async function onSubmit(fields: FormData): Promise<void> {
    if (isBusy.current) return;
    isBusy.current = true;
    try {
      toast(await run(fields));
      onClose();
    } catch (refusal) {
      setError(messageOf(refusal));
    }
    isBusy.current = false;
    refreshAll();
  }
  return (
    <Dialog
      title={title}
      verb={verb}
      isDangerous={isDangerous}
      onClose={onClose}
      onSubmit={(fields) => void onSubmit(fields)}
    >
      {children}
      {error !== undefined && (
        <p class="notice" data-tone="danger" role="alert">
          {error}
        </p>
      )}
    </Dialog>
  );
}
