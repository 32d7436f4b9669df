import { parseDataReference } from "../../core/spec/data-use.ts";
import { apiOf } from "../api/call.ts";
import { hasCode } from "../failures.ts";
import { createPatience } from "../files/patience.ts";
import type { Http } from "../http.ts";
import { createWaitProgress, type PutDataOptions, repeatable, type StoredData } from "./put.ts";

export interface ImportDataOptions extends PutDataOptions {
  /** A file or a directory in the task's results. By default, all of them. */
  readonly path?: string | undefined;
  /** Accept a task that did not succeed. */
  readonly force?: boolean | undefined;
}

/** Has the cluster make a version from a task's results. No file passes through this machine. */
export async function importData(
  http: Http,
  name: string,
  reference: string,
  options: ImportDataOptions,
): Promise<StoredData> {
  const api = apiOf(http);
  const { path, shared, force } = options;
  parseDataReference(name);
  // A name could mean another task in a later request.
  const { id: task } = await api("GET /task/:id", { id: reference });
  const body = { task, ...(path && { path }), ...(shared && { shared }), ...(force && { force }) };
  const retry = createPatience("the copy", options);
  const show = createWaitProgress(options);
  for (let responses = 0; ;) {
    const state = await api("POST /data/:name/import", { name }, body, repeatable).catch(
      (error: unknown) => {
        if (responses === 0 && hasCode(error, "NODE_AWAY")) throw error;
        return retry(error, responses);
      },
    );
    if (state === undefined) continue;
    if (state.state === "done") {
      const { version, created, warnings } = state;
      return { ...version, created, sentBytes: 0, leftOut: [], warnings };
    }
    if (state.state !== "sending") show(state);
    responses += 1;
  }
}
