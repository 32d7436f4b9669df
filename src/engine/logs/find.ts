import type { TaskId } from "../../core/ids.ts";
import { logStart } from "../../core/log/order.ts";
import { type LogPlaces, mergePlaces } from "../../core/log/places.ts";
import type { FindRequest, FoundPlaces } from "../../ports/control/logs.ts";
import type { ResultFiles } from "../files/remote-files.ts";
import { readLogOrder } from "./order.ts";

/** After every match. Unlike infinity, it can be sent as JSON. */
const logEnd = { stdout: Number.MAX_SAFE_INTEGER, stderr: Number.MAX_SAFE_INTEGER };

/** Has each stream searched where its file is, and puts the places in the order of the log. */
export async function* findInStreams(
  files: Required<ResultFiles>,
  id: TaskId,
  { text, streams, attempt, around = logEnd }: FindRequest & { readonly attempt: number },
): AsyncGenerator<readonly FoundPlaces[]> {
  const found: LogPlaces[] = [];
  const sizes = { ...logStart };
  for (const stream of streams) {
    const search = { id, stream, attempt, text, around: around[stream] };
    for await (const batch of await files.searchLog(search)) {
      found.push(...batch.filter((finding) => finding.kind === "places"));
      yield [];
    }
  }
  for (const stream of streams) sizes[stream] = await files.logSize(id, stream, attempt);
  const order = sizes.stdout > 0 && sizes.stderr > 0 ? await readLogOrder(files, id, attempt) : [];
  yield [{ ...mergePlaces(found, around, order, sizes), attempt }];
}
