import { useState } from "preact/hooks";

import { uiRoot } from "../api/urls.ts";

const prefix = `blanket draft ${uiRoot} `;

export interface Draft<T> {
  /** Undefined until something is typed. */
  readonly value: T | undefined;
  /** Undefined discards the draft. */
  set(value: T | undefined): void;
}

/**
 * A form's content, which survives reloads and navigation. It lasts only as long as the tab,
 * because it may contain secrets. `name` must not change while the component is mounted.
 */
export function useDraft<T>(name: string): Draft<T> {
  const key = prefix + name;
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

/** For signing out: the next user of the tab must not see them. */
export function discardDrafts(): void {
  for (const key of Object.keys(sessionStorage))
    if (key.startsWith(prefix)) sessionStorage.removeItem(key);
}
