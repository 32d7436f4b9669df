import { useState } from "preact/hooks";

import type { Recovery } from "../../../core/membership/removal.ts";
import { counted } from "../../../present/count.ts";
import { recoveryRows, secretWarning } from "../../../present/recovery.ts";
import { api } from "../../api/request.ts";
import { Action } from "../../ui/action.tsx";
import { FormDialog } from "../../ui/form-dialog.tsx";

/** A recovery needs all remaining nodes, so it covers every node that is dead. */
export function Recover() {
  const [asked, setAsked] = useState<{
    readonly nodes: readonly string[];
    readonly plan: Recovery;
  }>();

  async function ask(): Promise<undefined> {
    const nodes = (await api("GET /node/")).flatMap(({ id, state, sleeps }) =>
      state === "dead" && !sleeps ? id : [],
    );
    setAsked({ nodes, plan: await api("POST /cluster/recovery", { nodes, dryRun: true }) });
  }

  async function recover(): Promise<string> {
    const { remaining } = await api("POST /cluster/recovery", { nodes: asked?.nodes });
    if (remaining === 0) return "The lost nodes were removed.";
    return `${counted(remaining, "task")} not recovered yet; run \`blanket recover\` to finish.`;
  }

  return (
    <div class="row">
      <Action label="Recover" scope="admin" run={ask} />
      {asked && (
        <FormDialog
          title="Are the lost machines off, and gone for good?"
          verb="Recover"
          run={recover}
          onClose={() => setAsked(undefined)}
        >
          <ul>
            {recoveryRows(asked.plan).map(([action, what]) => (
              <li key={what}>
                <strong>{action}</strong> {what}
              </li>
            ))}
          </ul>
          {asked.plan.nodes.length > 0 && <p>{secretWarning}</p>}
        </FormDialog>
      )}
    </div>
  );
}
