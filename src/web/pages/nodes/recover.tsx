import { counted } from "../../../present/count.ts";
import { recoveryRows, secretWarning } from "../../../present/recovery.ts";
import { api } from "../../api/request.ts";
import { Action, type Plan } from "../../ui/action.tsx";
import { NodeText } from "../../ui/node-text.tsx";
import { toast } from "../../ui/overlays.tsx";

/** A recovery needs all remaining nodes, so it removes every node that is dead. */
export function RemoveLostNodes() {
  return (
    <Action label="Remove for good" icon="trash" scope="admin" isIrreversible plan={planRemoval} />
  );
}

async function planRemoval(): Promise<Plan> {
  const lost = (await api("GET /node/")).filter(({ state, sleeps }) => state === "dead" && !sleeps);
  if (lost.length === 0) throw new Error("All nodes respond again, so none was removed.");
  const nodes = lost.map(({ id }) => id);
  const names = new Intl.ListFormat("en-GB").format(lost.map(({ name }) => name).toSorted());
  const plan = await api("POST /cluster/recovery", { nodes, dryRun: true });

  async function run(): Promise<string | undefined> {
    const { remaining } = await api("POST /cluster/recovery", { nodes });
    if (remaining === 0) return `Removed ${names}.`;
    const left = `${counted(remaining, "task")} could not be recovered yet`;
    toast(`Removed ${names}, but ${left}. To finish, run \`blanket recover\`.`, "danger");
    return undefined;
  }

  const details = (
    <>
      <ul>
        {recoveryRows(plan).map(([action, what]) => (
          <li key={what}>
            <strong>{action}</strong> {what}
          </li>
        ))}
      </ul>
      {plan.nodes.length > 0 && (
        <p>
          <NodeText text={secretWarning} />
        </p>
      )}
    </>
  );
  const confirm = {
    title: `Remove ${names} from the cluster for good?`,
    text: "Do this only for a machine that is off and will not return. If it is only stopped, start it again instead. You cannot undo this.",
    details,
    verb: `Remove ${counted(lost.length, "node")}`,
  };
  return { confirm, run };
}
