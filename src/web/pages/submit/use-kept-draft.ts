import { useState } from "preact/hooks";

import { useDraft } from "../../ui/draft.ts";
import { type Draft, emptyRows, type Upload } from "./draft.ts";

interface Stored extends Pick<Draft, "extras" | "options"> {
  readonly values: readonly (readonly [string, string])[];
  readonly paths: readonly string[];
  readonly secretNames?: readonly string[];
}

/** Storage cannot hold files, so they survive navigation but not a reload. */
const keptUploads = new Map<string, readonly Upload[]>();

export interface KeptDraft {
  readonly draft: Draft;
  /** Whether the form opened with earlier input. */
  readonly isRestored: boolean;
  /** The files of the earlier input that must be added again. */
  readonly lostPaths: readonly string[];
  change(fields: Partial<Draft>): void;
  /** Removes the stored copy, and leaves the form as it is. */
  release(): void;
  /** Also returns the form to `initial`. */
  discard(): void;
}

export function useKeptDraft(name: string, initial: Draft): KeptDraft {
  const stored = useDraft<Stored>(name);
  const [earlier, setEarlier] = useState(stored.value);
  const [draft, setDraft] = useState((): Draft => {
    if (earlier === undefined) return initial;
    const { extras, options, values, paths, secretNames } = earlier;
    const uploads =
      keptUploads.get(name) ?? initial.uploads.filter(({ path }) => paths.includes(path));
    const secrets = secretNames ? emptyRows(secretNames) : initial.secrets;
    return { ...initial, extras, secrets, options, uploads, values: new Map(values) };
  });
  const [lost] = useState(() => lacking(draft, earlier?.paths ?? []));
  function release(): void {
    stored.set(undefined);
    keptUploads.delete(name);
  }
  return {
    draft,
    isRestored: earlier !== undefined,
    lostPaths: lacking(draft, lost),
    change(fields) {
      setDraft((last) => {
        const next = { ...last, ...fields };
        keptUploads.set(name, next.uploads);
        stored.set(toStored(next));
        return next;
      });
    },
    release,
    discard() {
      release();
      setEarlier(undefined);
      setDraft(initial);
    },
  };
}

function toStored(draft: Draft): Stored {
  const { extras, options, values, secrets } = draft;
  const secretNames = secrets.map(({ name }) => name);
  return { extras, options, values: [...values], paths: [...pathsOf(draft)], secretNames };
}

function pathsOf({ uploads }: Draft): Set<string> {
  return new Set(uploads.map(({ path }) => path));
}

function lacking(draft: Draft, paths: readonly string[]): string[] {
  const present = pathsOf(draft);
  return paths.filter((path) => !present.has(path));
}
