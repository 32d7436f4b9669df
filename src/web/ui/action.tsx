import { useState } from "preact/hooks";

import type { Scope } from "../../core/access/scope.ts";
import { refreshAll } from "../api/events.ts";
import { messageOf } from "../api/request.ts";
import { can } from "../app/caller.ts";
import { Icon, type IconName } from "./icon.tsx";
import { ask, type Question, toast } from "./overlays.tsx";

interface ActionProps {
  readonly label: string;
  readonly icon?: IconName;
  /** The button is hidden from users without this scope. */
  readonly scope: Scope;
  readonly confirm?: Question;
  readonly look?: "primary" | "quiet";
  /** The label becomes the tooltip. */
  readonly isIconOnly?: boolean;
  /** Returns the message for a success, if it needs one. An error is shown to the user. */
  run(): Promise<string | undefined>;
}

/** A button that changes something in the cluster. */
export function Action({ label, icon, scope, confirm, look, isIconOnly, run }: ActionProps) {
  const [isBusy, setBusy] = useState(false);
  if (!can(scope)) return null;

  async function onClick(): Promise<void> {
    if (isBusy || (confirm && !(await ask(confirm)))) return;
    setBusy(true);
    try {
      const message = await run();
      if (message !== undefined) toast(message);
    } catch (error) {
      toast(messageOf(error), "danger");
    }
    setBusy(false);
    refreshAll();
  }

  const shown = isBusy ? "spinner" : icon;
  return (
    <button
      type="button"
      class={`button ${look ?? ""}`}
      {...(isIconOnly && { title: label, "aria-label": label })}
      aria-busy={isBusy}
      onClick={() => void onClick()}
    >
      {shown && <Icon name={shown} />}
      {!isIconOnly && label}
    </button>
  );
}
