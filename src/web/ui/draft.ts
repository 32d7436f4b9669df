import { useState } from "preact/hooks";

import { draftPrefix } from "../api/token.ts";
import { caller } from "../app/caller.ts";

export interface Draft<T> {
  /** Undefined until something is typed. */
  readonly value: T | undefined;
  /** Undefined discards the draft. */
  set(value: T | undefined): void;
}

/**
 * A form's content, which survives reloads and navigation. It may contain secrets, so it lasts only
 * as long as the tab and its caller. `name` must not change while the component is mounted.
 */
export function useDraft<T>(name: string): Draft<T> {
  // Without a token, the same address may lead to another user's ssh tunnel later.
  const key = `${draftPrefix}${caller.peek()?.owner} ${name}`;
  const [value, setValue] = useState(() => {
    const stored = sessionStorage.getItem(key);
    return stored === null ? undefined : (JSON.parse(stored) as T);
  });
  return {
    value,
    set(next) {
      setValue(next);
      if (next === undefined) sessionStorage.removeItem(key);
      else sessionStorage.setItem(key, JSON.stringify(next));
    },
  };
}
