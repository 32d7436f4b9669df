import { endpoint } from "../../../client/api/endpoint.ts";
import { shortIdDigits } from "../../../core/ids.ts";
import { submittedFileOf } from "../../../core/spec/submitted-file.ts";
import { isFinal } from "../../../core/task/state.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { open } from "../../api/request.ts";
import { useLoader } from "../../api/use-query.ts";
import { Command } from "../../ui/copy.tsx";
import { Card } from "../../ui/page.tsx";
import { Loaded } from "../../ui/states.tsx";

/** The file of a task from `submit ./flow.toml`. */
export function SubmittedFile({ task }: { readonly task: TaskView }) {
  const { id, type, state, parent } = task;
  const sha256 = submittedFileOf(task)?.sha256;
  async function load(signal: AbortSignal): Promise<string> {
    const target = endpoint("GET /task/:id/uploads/:sha256", { id, sha256: sha256 ?? "" });
    return (await open(target, { signal })).text();
  }
  const query = useLoader(sha256, load, { everyMs: Infinity });
  if (sha256 === undefined) return null;
  return (
    <Card title="Submitted file">
      <div class="stack">
        <Loaded query={query}>{(text) => <Command text={text} label="Copy the file" />}</Loaded>
        {isFinal(state) && parent === null && (
          <>
            <p class="muted">A retry uses this version. To send your edits:</p>
            <Command text={`blanket retry ${id.slice(0, shortIdDigits)} -f ${type}`} />
          </>
        )}
      </div>
    </Card>
  );
}
