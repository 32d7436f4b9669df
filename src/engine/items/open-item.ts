import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { itemView } from "../../core/pack/item-view.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { LogStream } from "../../core/task/results.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { ItemChoice } from "../../ports/control/logs.ts";
import type { ResultFiles } from "../files/remote-files.ts";
import { createLogFiles } from "../logs/kept-tail.ts";
import { readLogOrder } from "../logs/order.ts";
import { itemFiles } from "./item-files.ts";
import {
  itemAt,
  type ItemsDeps,
  type PackPart,
  partsOf,
  placeAt,
  readPack,
  runAt,
} from "./read-pack.ts";

export interface OpenItem {
  /** The pack that runs it. */
  readonly id: TaskId;
  readonly index: number;
  readonly files: Required<ResultFiles>;
  readonly packFiles: ResultFiles;
  /** As of the last read of its log. */
  view(): TaskView;
}

/** How often a follower reads the report. */
const reportKeptMs = 200;

/** @throws TASK_UNKNOWN if the task is no pack or lacks the item */
export async function openItem(
  deps: ItemsDeps,
  record: TaskRecord,
  { index, types }: ItemChoice,
): Promise<OpenItem> {
  for (const part of await partsOf(deps, record, types)) {
    const offset = part.offsets.find((each) => placeAt(part, each).index === index);
    if (offset !== undefined) return follow(deps, part, offset, index);
  }
  const { id } = record;
  const message = `${id} is not a pack with the item ${index}; \`GET /task/${id}/items\` lists its items.`;
  throw new BlanketError("TASK_UNKNOWN", message, { id, item: index });
}

async function follow(deps: ItemsDeps, part: PackPart, offset: number, index: number) {
  const { id } = part.record;
  const { clock } = deps.ports;
  const files = createLogFiles(deps);
  let pack = await readPack(deps, part);
  let item = itemAt(pack, offset);
  let sizes = { stdout: 0, stderr: 0 };
  let readAt = -Infinity;

  /** If the item still runs after the logs were measured, all of those bytes are its own. */
  async function refresh(): Promise<void> {
    try {
      const stdout = await files.logSize(id, "stdout");
      sizes = { stdout, stderr: await files.logSize(id, "stderr") };
    } finally {
      // The item also ends if its unreachable pack is given up.
      const record = await deps.replica.fetch(id);
      if (record === undefined) item = { ...item, state: "STOPPED" };
      else {
        pack = await readPack(deps, { ...part, record });
        item = itemAt(pack, offset);
      }
      readAt = clock.monotonic();
    }
  }

  async function knownSize(stream: LogStream): Promise<number> {
    if (!isFinal(item.state) && clock.monotonic() >= readAt + reportKeptMs) await refresh();
    const end = runAt(pack, offset)?.[stream][1] ?? 0;
    if (isFinal(item.state) && sizes[stream] < end) sizes[stream] = await files.logSize(id, stream);
    return sizes[stream];
  }

  const run = (attempt?: number) => runAt(pack, offset, attempt);
  const order = () => readLogOrder(files, id, undefined);
  return {
    id,
    index,
    files: itemFiles({ id, files, order, index, run, knownSize }),
    packFiles: files,
    view: () => itemView(pack.view, item),
  };
}
