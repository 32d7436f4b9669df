import { useState } from "preact/hooks";

import type { Scope } from "../../core/access/scope.ts";
import { refreshAll } from "../api/events.ts";
import { messageOf } from "../api/request.ts";
import { can } from "../app/caller.ts";
import { Icon, type IconName } from "./icon.tsx";
import { answerTo, type Question, toast } from "./overlays.tsx";
import { isRepeatedClick, useBusy } from "./use-busy.ts";

/**
 * Gets the fields in the question's `details`. Returns the message for a success, if it needs one.
 * An error is shown to the user.
 */
type Run = (fields: FormData) => Promise<string | undefined>;

export interface Plan {
  readonly confirm: Question;
  readonly run: Run;
}

/** An action that cannot be undone has the danger style, and must have a question. */
type Steps =
  | { readonly run: Run; readonly confirm?: Question; readonly isIrreversible?: false }
  | (Plan & { readonly isIrreversible: boolean })
  /** For a question that depends on a dry run. */
  | { readonly plan: () => Promise<Plan>; readonly isIrreversible: boolean };

export type ActionButton = Steps & {
  readonly label: string;
  readonly icon?: IconName;
  readonly look?: "primary" | "quiet";
  /** The label becomes the tooltip. */
  readonly isIconOnly?: boolean;
};

type ActionProps = ActionButton & {
  /** The button is hidden from users without this scope. */
  readonly scope: Scope;
};

/** A nearby node answers between two quick taps or key presses, which are meant as one. */
const disabledMsMin = 400;

/** A button that changes something in the cluster. It is disabled until the node has answered. */
export function Action(props: ActionProps) {
  const { label, icon, scope, look, isIconOnly, isIrreversible = false } = props;
  const [isDisabled, once] = useBusy();
  const [isSending, setSending] = useState(false);
  if (!can(scope)) return null;

  function sending<T>(request: Promise<T>): Promise<T> {
    setSending(true);
    return request.finally(() => setSending(false));
  }

  async function act(): Promise<void> {
    const pause = new Promise((resolve) => setTimeout(resolve, disabledMsMin));
    try {
      const { confirm, run } = "plan" in props ? await sending(props.plan()) : props;
      const fields = confirm
        ? await answerTo({ ...confirm, isDangerous: isIrreversible })
        : new FormData();
      if (fields === undefined) return;
      const message = await sending(run(fields));
      if (message !== undefined) toast(message);
    } catch (error) {
      toast(messageOf(error), "danger");
    }
    refreshAll();
    await pause;
  }

  const shown = isSending ? "spinner" : icon;
  return (
    <button
      type="button"
      class={["button", look, isIrreversible && "irreversible"].filter(Boolean).join(" ")}
      {...(isIconOnly && { title: label, "aria-label": label })}
      data-tone={isIrreversible ? "danger" : undefined}
      aria-busy={isSending}
      // Unlike `disabled`, this keeps the keyboard's focus. "false" would contradict a disabled
      // fieldset around the button.
      aria-disabled={isDisabled || undefined}
      onClick={(event) => {
        if (!isRepeatedClick(event)) void once(act);
      }}
    >
      {shown && <Icon name={shown} />}
      {!isIconOnly && label}
    </button>
  );
}
