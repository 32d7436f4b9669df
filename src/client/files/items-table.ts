// The table of a download that is meant for spreadsheets. @see docs/arrays.md

import { BlanketError } from "../../core/errors.ts";
import { cellsIn, csvLine, defused, withColumns } from "../../core/group/csv.ts";
import { resultNames } from "../../core/group/results.ts";
import type { MembersQuery, MembersView, MemberView } from "../../core/group/view.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { Observer } from "../api/observer.ts";
import { isAboutMember, type Leaf } from "../follow/members.ts";

export const itemsTableName = "blanket.items.csv";

export interface ItemSource {
  members?(id: string, query: MembersQuery): Promise<MembersView>;
}

type Row = Pick<MemberView, "state" | "item" | "variables"> & Pick<TaskView, "result">;

export interface ItemsTable {
  /** Takes a member of the group `id`, after the groups that contain it. */
  addArrayOf(id: string, member: Leaf): void;
  /** Takes a member as the download has found it. */
  readonly add: (leaf: Leaf) => void;
  /** A row for each member of their arrays. Undefined if there is no array. */
  text(client: ItemSource, observer: Observer): Promise<string | undefined>;
}

export function createItemsTable(): ItemsTable {
  /** Both are by folder. */
  const arrays = new Map<string, { readonly id: string; readonly query: MembersQuery }>();
  const seen = new Map<string, Row>();

  /** Only the node has the columns, and the members that it has not launched. */
  async function listRows(client: ItemSource): Promise<ReadonlyMap<string, Row>> {
    const rows = new Map<string, Row>();
    for (const [folder, { id, query }] of arrays) {
      const outer = outerColumns(rows, folder);
      for await (const member of listMembers(client, id, query)) {
        const own = folder === "" ? `${member.index}` : `${folder}/${member.index}`;
        // State and result must describe the saved files, and the member may have ended since.
        const { state, result } = seen.get(own) ?? { state: member.state, result: null };
        rows.set(own, { ...member, state, result, variables: { ...outer, ...member.variables } });
      }
    }
    return rows.size === 0 ? seen : rows;
  }

  return {
    addArrayOf(id, { task: { index, step }, path }) {
      if (index === null) return;
      arrays.set(path.slice(0, -1).join("/"), { id, query: step === null ? {} : { step } });
    },
    add({ task: { index, state, item, pack, result }, path }) {
      if (index !== null && !pack) seen.set(path.join("/"), { state, item: item ?? "", result });
    },
    async text(client, { onNotice }) {
      if (arrays.size === 0) return undefined;
      try {
        return format(await listRows(client));
      } catch (error) {
        if (!(error instanceof BlanketError)) throw error;
        if (error.code !== "NODE_SYNCING" && !isAboutMember(error)) throw error;
        const message = `${itemsTableName} lacks any columns and skipped members: ${error.message}`;
        onNotice?.({ kind: "warning", message });
        return format(seen);
      }
    },
  };
}

async function* listMembers(client: ItemSource, id: string, query: MembersQuery) {
  for (let offset = 0; ;) {
    const page = await client.members?.(id, { ...query, offset, items: true });
    if (page === undefined || page.members.length === 0) return;
    yield* page.members;
    offset += page.members.length;
    if (offset >= page.total) return;
  }
}

/** The columns of the nearest member whose folder contains `folder`. */
function outerColumns(rows: ReadonlyMap<string, Row>, folder: string): Row["variables"] {
  if (folder === "") return {};
  const above = folder.split("/").slice(0, -1).join("/");
  return rows.get(folder)?.variables ?? outerColumns(rows, above);
}

function format(rows: ReadonlyMap<string, Row>): string {
  const names = new Set<string>();
  for (const { variables } of rows.values()) for (const name in variables) names.add(name);
  const columns = [...names];
  const results = resultNames(rows.values());
  const lines = Array.from(rows, ([folder, { state, item = "", variables = {}, result }]) => {
    const values = [...cellsIn(variables, columns), ...cellsIn(result ?? {}, results)];
    return csvLine([folder, state, item, ...values].map(defused));
  });
  const header = withColumns(["folder", "state", "item"], columns, "row_");
  return csvLine(withColumns(header, results, "result_").map(defused)) + lines.join("");
}
