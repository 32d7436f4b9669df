import { useLayoutEffect, useRef } from "preact/hooks";

import { isMasked } from "../../core/task-type/mask.ts";
import { Icon } from "../ui/icon.tsx";
import type { VariableRow } from "./changes.ts";
import { Problem, verbatim } from "./field.tsx";
import type { Variable } from "./form-type.ts";
import type { Problems } from "./options.ts";

interface RowsProps {
  readonly rows: readonly VariableRow[];
  /** `name` is that of the changed row, before the change. */
  readonly onChange: (rows: readonly VariableRow[], name: string) => void;
  readonly canAdd?: boolean;
  /** The type's variables. Each one without a row gets a button that adds it. */
  readonly declared?: readonly Variable[];
  /** The variables whose masked values must be entered again. */
  readonly hidden?: ReadonlySet<string>;
  /** No stored value stands behind a masked one. */
  readonly isCopy?: boolean;
  /** The rows are secrets, whose values are shown as dots. */
  readonly areSecrets?: boolean;
  readonly problems?: Problems;
  readonly onKeyDown?: (event: KeyboardEvent) => void;
}

const words = {
  variable: {
    title: "Variables",
    add: "Add a variable",
    name: "Variable name",
    it: "the variable",
  },
  secret: { title: "Secrets", add: "Add a secret", name: "Secret name", it: "the secret" },
};

function wordsOf({ areSecrets }: Pick<RowsProps, "areSecrets">) {
  return areSecrets ? words.secret : words.variable;
}

export function VariableRows(props: RowsProps) {
  const { rows, onChange, canAdd = true, declared = [] } = props;
  const unset = declared.filter(({ name }) => !rows.some((row) => row.name === name));
  const added = useRef<VariableRow>(undefined);
  function add(name: string): void {
    added.current = { name, value: "" };
    onChange([...rows, added.current], name);
  }
  if (rows.length === 0 && !canAdd) return null;
  return (
    <div class="field" role="group" aria-label={wordsOf(props).title}>
      {rows.length > 0 && wordsOf(props).title}
      {rows.map((row, index) => (
        <Row key={index} {...props} row={row} index={index} isNew={row === added.current} />
      ))}
      {canAdd && (
        <div class="row">
          {[...unset, { name: "", description: undefined }].map(({ name, description }) => (
            <button
              key={name}
              type="button"
              class="button"
              title={description}
              onClick={() => add(name)}
            >
              <Icon name="plus" />
              {name === "" ? wordsOf(props).add : <code>{name}</code>}
            </button>
          ))}
        </div>
      )}
    </div>
  );
}

interface RowProps extends RowsProps {
  readonly row: VariableRow;
  readonly index: number;
  readonly isNew: boolean;
}

function Row({ row, index, isNew, rows, onChange, onKeyDown, ...about }: RowProps) {
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (isNew) box.current?.querySelector<HTMLElement>(row.name ? "textarea" : "input")?.focus();
  }, []);
  const name = row.name.trim();
  const replace = (...next: readonly VariableRow[]) =>
    onChange(rows.toSpliced(index, 1, ...next), name);
  const declared = about.declared?.find((each) => each.name === name);
  const isHidden = about.hidden?.has(name);
  const problem = about.problems?.[`$${name}`];
  const hasMask = isMasked(row.value) && about.hidden === undefined;
  const maskHint = about.isCopy
    ? "Hidden, and not copied. Enter the value again."
    : "Hidden. The stored value stays unless you replace it.";
  const hint = hasMask ? maskHint : declared?.description;
  function goToValueOnEnter(event: KeyboardEvent): void {
    if (event.key !== "Enter" || event.isComposing || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    box.current?.querySelector("textarea")?.focus();
  }
  const label = name || wordsOf(about).it;
  return (
    <div ref={box} class="task-form-variable">
      <input
        {...verbatim}
        class="mono"
        aria-label={wordsOf(about).name}
        placeholder="NAME"
        value={row.name}
        aria-invalid={problem !== undefined && !isHidden}
        onKeyDown={goToValueOnEnter}
        onInput={(event) => replace({ ...row, name: event.currentTarget.value })}
      />
      <textarea
        {...verbatim}
        rows={1}
        class="mono"
        data-secret={about.areSecrets}
        aria-label={`Value of ${label}`}
        placeholder={isHidden ? "Hidden: enter it again" : "value"}
        required={declared?.isRequired}
        value={row.value}
        aria-invalid={problem !== undefined}
        onKeyDown={onKeyDown}
        onInput={(event) => replace({ ...row, value: event.currentTarget.value })}
      />
      <button
        type="button"
        class="button quiet icon"
        aria-label={`Remove ${label}`}
        onClick={() => replace()}
      >
        <Icon name="close" />
      </button>
      {hint && <small>{hint}</small>}
      <Problem text={problem} />
    </div>
  );
}
