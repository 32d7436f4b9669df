import { useRef, useState } from "preact/hooks";

import { draftPrefix } from "../api/token.ts";
import { caller } from "../app/caller.ts";
import {
  type Base,
  type Changes,
  changesAfter,
  conflictingFields,
  lostFields,
  rebased,
  storableChanges,
  withChanges,
} from "./draft-changes.ts";

export interface Draft<Form> {
  /** The current values, with the user's changes. */
  readonly form: Form;
  readonly changes: Changes;
  /** Whether the form opened with earlier input, and still has changes. */
  readonly isRestored: boolean;
  /** The labels of the changed fields. */
  readonly changed: readonly string[];
  /** The labels of those that storage could not keep. The form must not be sent with any. */
  readonly lost: readonly string[];
  /** The fields that someone else has changed too, with their current values. The same holds. */
  readonly conflicts: readonly { readonly label: string; readonly value: unknown }[];
  change(fields: Partial<Form>): void;
  /** Settles the conflicts in favour of the draft. */
  keep(): void;
  /** Returns the lost fields to their current values. */
  dropLost(): void;
  discard(): void;
  /** For a form that was sent: removes the stored draft, and leaves the form as it is. */
  release(): void;
}

/** The drafts with their files and hidden values, which survive navigation but not a reload. */
const wholeDrafts = new Map<string, Changes>();

/** The key in session storage of something that lasts only as long as the tab and its caller. */
export function draftKey(name: string): string {
  // Without a token, the same address may lead to another user's ssh tunnel later.
  return `${draftPrefix}${caller.peek()?.owner} ${name}`;
}

/**
 * The user's changes to a form, which survive reloads and navigation. Show `DraftNotice` with them.
 * `name` must not change while the component is mounted.
 */
export function useDraft<Form>(name: string, base: Base<Form>): Draft<Form> {
  const key = draftKey(`changes ${name}`);
  const [changes, setChanges] = useState(() => load(key));
  const [isRestored, setRestored] = useState(!isEmpty(changes));
  // A file is added after it was read, when the user may have typed more.
  const latest = useRef({ base, changes });
  latest.current = { base, changes };

  function set(next: Changes): void {
    latest.current.changes = next;
    setChanges(next);
    if (isEmpty(next)) setRestored(false);
    store(key, latest.current.base, next);
  }

  const labelOf = (field: string) =>
    base.shape.labelOf(field, changes[field]?.to ?? changes[field]?.from);
  const lost = lostFields(changes);
  return {
    form: withChanges(base, changes),
    changes,
    isRestored,
    changed: [...new Set(Object.keys(changes).map(labelOf))],
    lost: lost.map(labelOf),
    conflicts: conflictingFields(base, changes).map((field) => ({
      label: labelOf(field),
      value: base.shape.fieldsOf(base.current)[field],
    })),
    change(fields) {
      const now = latest.current;
      const form = { ...withChanges(now.base, now.changes), ...fields };
      set(changesAfter(now.base, now.changes, form));
    },
    keep: () => set(rebased(base, changes)),
    dropLost: () =>
      set(Object.fromEntries(Object.entries(changes).filter(([, { isLost }]) => !isLost))),
    discard: () => set({}),
    release: () => store(key, base, {}),
  };
}

/** Whether the caller has a draft of this name. */
export function hasDraft(name: string): boolean {
  return !isEmpty(load(draftKey(`changes ${name}`)));
}

function isEmpty(changes: Changes): boolean {
  return Object.keys(changes).length === 0;
}

function load(key: string): Changes {
  const stored = sessionStorage.getItem(key);
  if (stored === null) return {};
  return wholeDrafts.get(key) ?? (JSON.parse(stored) as Changes);
}

function store<Form>(key: string, base: Base<Form>, changes: Changes): void {
  if (isEmpty(changes)) {
    wholeDrafts.delete(key);
    sessionStorage.removeItem(key);
    return;
  }
  wholeDrafts.set(key, changes);
  sessionStorage.setItem(key, JSON.stringify(storableChanges(base, changes)));
}
