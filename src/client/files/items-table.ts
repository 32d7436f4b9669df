// The table of a download that is meant for spreadsheets. @see docs/arrays.md

import { BlanketError } from "../../core/errors.ts";
import { cellsIn, csvLine, defused, withColumns } from "../../core/group/csv.ts";
import { resultNames } from "../../core/group/results.ts";
import type { ItemView, MembersQuery, MembersView, MemberView } from "../../core/group/view.ts";
import type { Briefly } from "../../core/task/brief.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { Observer } from "../api/observer.ts";
import { isAboutMember, type Leaf } from "../follow/members.ts";

export const itemsTableName = "blanket.items.csv";

export interface ItemSource {
  members?(id: string, query: MembersQuery): Promise<MembersView>;
}

type Row = Pick<MemberView, "state" | "item" | "variables" | "batch"> & Pick<TaskView, "result">;

interface ArrayQuery {
  readonly id: string;
  readonly query: MembersQuery;
}

export interface ItemsTable {
  /** Takes a member of the group `id`, after the groups that contain it. */
  addArrayOf(id: string, member: Leaf<Briefly>): void;
  /** Takes a member as the download has found it. */
  readonly add: (leaf: Leaf<Briefly>) => void;
  /** The items of a member that is a batch. If the node cannot list them, `text` warns. */
  batchOf(client: ItemSource, leaf: Leaf<Briefly>): Promise<readonly ItemView[] | undefined>;
  /** A row for each item of their arrays. Undefined if there is no array. */
  text(client: ItemSource, observer: Observer): Promise<string | undefined>;
}

export function createItemsTable(): ItemsTable {
  /** All three are by folder. */
  const arrays = new Map<string, ArrayQuery>();
  const listings = new Map<string, Promise<ReadonlyMap<number, MemberView>>>();
  const seen = new Map<string, Row>();

  /** Only the node has the columns, the batches, and the members that it has not launched. */
  function listing(client: ItemSource, folder: string) {
    const listed = listings.get(folder) ?? listMembers(client, arrays.get(folder));
    listings.set(folder, listed);
    return listed;
  }

  async function listRows(client: ItemSource): Promise<ReadonlyMap<string, Row>> {
    const rows = new Map<string, Row>();
    for (const folder of arrays.keys()) {
      const outer = outerColumns(rows, folder);
      for (const member of (await listing(client, folder)).values()) {
        const own = folder === "" ? `${member.index}` : `${folder}/${member.index}`;
        // State and result must describe the saved files, and the node was asked at another time.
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
    async batchOf(client, { task: { index }, path }) {
      if (index === null) return undefined;
      try {
        return (await listing(client, path.slice(0, -1).join("/"))).get(index)?.batch;
      } catch (error) {
        if (!isUnlisted(error)) throw error;
        return undefined;
      }
    },
    async text(client, { onNotice }) {
      if (arrays.size === 0) return undefined;
      try {
        return format(await listRows(client));
      } catch (error) {
        if (!isUnlisted(error)) throw error;
        const message = `${itemsTableName} lacks any columns and skipped members, and the tables name only the first item of a batch: ${error.message}`;
        onNotice?.({ kind: "warning", message });
        return format(seen);
      }
    },
  };
}

function isUnlisted(error: unknown): error is BlanketError {
  return error instanceof BlanketError && (error.code === "NODE_SYNCING" || isAboutMember(error));
}

/** By index. */
async function listMembers(client: ItemSource, array: ArrayQuery | undefined) {
  const members = new Map<number, MemberView>();
  if (array === undefined) return members;
  for (let offset = 0; ;) {
    const page = await client.members?.(array.id, { ...array.query, offset, items: true });
    if (page === undefined || page.members.length === 0) return members;
    for (const member of page.members) members.set(member.index, member);
    offset += page.members.length;
    if (offset >= page.total) return members;
  }
}

/** The columns of the nearest member whose folder contains `folder`. */
function outerColumns(rows: ReadonlyMap<string, Row>, folder: string): Row["variables"] {
  if (folder === "") return {};
  const above = folder.split("/").slice(0, -1).join("/");
  return rows.get(folder)?.variables ?? outerColumns(rows, above);
}

/** Each item of a batch gets a row, with the folder, state and result of its member. */
function format(members: ReadonlyMap<string, Row>): string {
  const rows = [...members].flatMap(([folder, member]) =>
    (member.batch ?? [member]).map(({ item, variables }) => ({
      folder,
      state: member.state,
      item,
      variables: { ...member.variables, ...variables },
      result: member.result,
    })),
  );
  const names = new Set<string>();
  for (const { variables } of rows) for (const name in variables) names.add(name);
  const columns = [...names];
  const results = resultNames(members.values());
  const lines = rows.map(({ folder, state, item = "", variables, result }) => {
    const values = [...cellsIn(variables, columns), ...cellsIn(result ?? {}, results)];
    return csvLine([folder, state, item, ...values].map(defused));
  });
  const header = withColumns(["folder", "state", "item"], columns, "row_");
  return csvLine(withColumns(header, results, "result_").map(defused)) + lines.join("");
}
