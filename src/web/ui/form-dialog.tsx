import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";

import { refreshAll } from "../api/events.ts";
import { Dialog } from "./dialog.tsx";
import { toast } from "./overlays.tsx";

interface FormDialogProps {
  readonly title: string;
  readonly verb: string;
  readonly onClose: () => void;
  /** Returns the message for a success. */
  readonly run: (fields: FormData) => Promise<string>;
  readonly children: ComponentChildren;
}

/** A dialog that sends one request, and stays open with its input if that fails. */
export function FormDialog(props: FormDialogProps) {
  const { title, verb, onClose, run, children } = props;
  const [error, setError] = useState<unknown>();
  async function onSubmit(fields: FormData): Promise<void> {
    try {
      toast(await run(fields));
      onClose();
    } catch (refusal) {
      setError(refusal);
    }
    refreshAll();
  }
  return (
    <Dialog title={title} verb={verb} error={error} onClose={onClose} onSubmit={onSubmit}>
      {children}
    </Dialog>
  );
}
