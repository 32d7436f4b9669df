import { useState } from "preact/hooks";

import { limits } from "../../../core/limits.ts";
import { grantsNothing, isDefinedByType } from "../../../present/pool.ts";
import { api } from "../../api/request.ts";
import { can } from "../../app/caller.ts";
import { Action } from "../../ui/action.tsx";
import { FormDialog } from "../../ui/form-dialog.tsx";
import { Icon } from "../../ui/icon.tsx";
import type { PoolProps } from "./parts.tsx";

export function PoolActions({ pool }: PoolProps) {
  // The field starts from the limit at that moment, so that a refresh does not replace the input.
  const [opened, setOpened] = useState<PoolProps["pool"]>();
  const { name, overridden, per } = pool;
  const verb = grantsNothing(pool) ? "Set" : "Change";
  if (!can("admin")) return null;

  async function set(fields: FormData): Promise<string> {
    const limit = Number(fields.get("limit"));
    await api("PUT /pool/:name/limit", { name }, { limit });
    return `Set the limit of ${name} to ${limit}.`;
  }

  async function reset(): Promise<string> {
    await api("DELETE /pool/:name/limit", { name });
    return `${name} follows its task types again.`;
  }

  return (
    <>
      {/* Without a type to return to, a reset would leave the tasks waiting for ever. */}
      {overridden && isDefinedByType(pool) && (
        <Action label="Reset the limit" icon="retry" scope="admin" run={reset} />
      )}
      <button type="button" class="button" onClick={() => setOpened(pool)}>
        <Icon name="edit" />
        {verb} the limit
      </button>
      {opened && (
        <FormDialog
          title={`${verb} the limit of ${name}`}
          verb="Save"
          run={set}
          onClose={() => setOpened(undefined)}
        >
          <label class="field">
            Tasks at once{per !== null && `, for each ${per}`}
            <input
              name="limit"
              type="number"
              min={1}
              max={limits.poolLimitMax}
              defaultValue={String(opened.limit ?? "")}
              required
            />
            <small>
              {isDefinedByType(pool) && "It replaces the limit in the task types. "}Running tasks
              continue.
            </small>
          </label>
        </FormDialog>
      )}
    </>
  );
}
