import { parseDataReference, parseDataUse } from "../../src/core/spec/data-use.ts";
import { type Contents, putData } from "./data-sets.ts";
import { startGroupCluster } from "./group-cluster.ts";

export const admin = { owner: "test" };

/** The option `data` of a submission. */
export function reading(...uses: readonly string[]) {
  return { data: uses.map(parseDataUse) };
}

/** A virtual cluster with shortcuts for data sets. */
export async function startDataCluster(...members: Parameters<typeof startGroupCluster>) {
  const lab = await startGroupCluster(...members);
  const version = async (reference: string, node?: string) =>
    (await lab.at((control) => control.dataSet(admin, parseDataReference(reference)), node))
      .versions[0];
  const treeOf = (node: string, { name, digest }) =>
    lab.machines[node].data().trees.get(`${name}/${digest}`);
  return {
    ...lab,
    version,
    treeOf,
    put: (name: string, contents: Contents, node?: string, options = {}) =>
      lab.at((control) => putData(control, name, contents, options), node),
    remove: (reference: string, node?: string, actor = admin) =>
      lab.at((control) => control.removeData(actor, parseDataReference(reference)), node),
    /** The machines whose disks have the whole version. */
    holders: (found) =>
      Object.keys(lab.machines)
        .filter((node) => treeOf(node, found)?.isWhole)
        .toSorted(),
  };
}
