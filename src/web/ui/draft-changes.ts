// A draft holds only the fields of a form that the user has changed. The form shows them on top of
// the current values, so it follows other people's edits, and notices one of the same field.

import { sameData } from "../../core/compare.ts";

/** A form's values by the name of their field. An absent field is undefined. */
export type Fields = Readonly<Record<string, unknown>>;

/** How the draft of a form is divided into fields. */
export interface Shape<Form> {
  fieldsOf(form: Form): Fields;
  /** `current` has whatever the user cannot change. */
  formOf(fields: Fields, current: Form): Form;
  /** As the page calls the field. */
  labelOf(field: string, value: unknown): string;
  /** The value as JSON data, without a file or a hidden value. Default: the value itself. */
  storable?(field: string, value: unknown): unknown;
  /** Whether someone can change the field while this value stays the same, as behind a mask. */
  isOpaque?(field: string, value: unknown): boolean;
}

/** The version of the stored thing that a form edits. Null if that does not exist. */
export type Revision = number | null;

interface Change {
  /** The value that the user has replaced, and the revision that had it. */
  readonly from: unknown;
  readonly revision: Revision | undefined;
  readonly to: unknown;
  /** `to` lacks what storage must not hold, so the user has to supply it again. */
  readonly isLost?: true;
}

export type Changes = Readonly<Record<string, Change>>;

/** What a draft is applied to. It has no revision if saving the form replaces nothing. */
export interface Base<Form> {
  readonly shape: Shape<Form>;
  readonly current: Form;
  readonly revision?: Revision | undefined;
}

export function withChanges<Form>({ shape, current }: Base<Form>, changes: Changes): Form {
  const changed = Object.entries(changes).map(([field, { to }]) => [field, to] as const);
  const fields = Object.entries({ ...shape.fieldsOf(current), ...Object.fromEntries(changed) });
  const present = fields.filter(([, value]) => value !== undefined);
  return shape.formOf(Object.fromEntries(present), current);
}

/** The changes after the user has made the form into `form`. */
export function changesAfter<Form>(base: Base<Form>, changes: Changes, form: Form): Changes {
  const { shape, revision } = base;
  const current = shape.fieldsOf(base.current);
  const shown = shape.fieldsOf(withChanges(base, changes));
  const typed = shape.fieldsOf(form);
  const next = new Map(Object.entries(changes));
  for (const field of Object.keys({ ...shown, ...typed })) {
    const to = typed[field];
    if (sameData(to, shown[field])) continue;
    const start = changes[field] ?? { from: current[field], revision };
    if (sameData(to, current[field])) next.delete(field);
    else next.set(field, { from: start.from, revision: start.revision, to });
  }
  return Object.fromEntries(next);
}

export function storableChanges<Form>({ shape }: Base<Form>, changes: Changes): Changes {
  const stored = Object.entries(changes).map(([field, change]): [string, Change] => {
    const storable = (value: unknown) =>
      value === undefined || shape.storable === undefined ? value : shape.storable(field, value);
    const to = storable(change.to);
    const mark = sameData(to, change.to) ? {} : ({ isLost: true } as const);
    return [field, { ...change, from: storable(change.from), to, ...mark }];
  });
  return Object.fromEntries(stored);
}

export function lostFields(changes: Changes): string[] {
  return Object.keys(changes).filter((field) => changes[field]?.isLost);
}

/** The fields that someone else has changed too, since the user first changed them. */
export function conflictingFields<Form>(base: Base<Form>, changes: Changes): string[] {
  const { shape, revision } = base;
  if (revision === undefined) return [];
  const current = shape.fieldsOf(base.current);
  return Object.entries(changes)
    .filter(([field, change]) => {
      if (change.revision === revision) return false;
      const now = current[field];
      if (shape.isOpaque?.(field, now)) return true;
      return !sameData(now, change.from) && !sameData(now, change.to);
    })
    .map(([field]) => field);
}

/** The same changes, as if the user had made them to the current values. */
export function rebased<Form>({ shape, current, revision }: Base<Form>, changes: Changes): Changes {
  const fields = shape.fieldsOf(current);
  return Object.fromEntries(
    Object.entries(changes).map(([field, change]) => [
      field,
      { ...change, from: fields[field], revision },
    ]),
  );
}

/** Makes each entry of a map a field of its own. */
export function prefixed(prefix: string, entries: Iterable<readonly [string, unknown]>): Fields {
  return Object.fromEntries([...entries].map(([name, value]) => [prefix + name, value]));
}

/** The reverse of `prefixed`. */
export function entriesAt<Value>(prefix: string, fields: Fields): [string, Value][] {
  return Object.entries(fields)
    .filter(([field]) => field.startsWith(prefix))
    .map(([field, value]) => [field.slice(prefix.length), value as Value]);
}
