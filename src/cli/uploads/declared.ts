import { buffer } from "node:stream/consumers";

import type { Client } from "../../client/client.ts";
import { type Declaring, declaredPaths } from "../../client/uploads/declared.ts";
import { parseToml } from "../../config/parse-toml.ts";
import { undefinedIf } from "../../core/errors.ts";
import type { Declared } from "../../core/output/declared-paths.ts";
import { isSubmittedType, submittedFilePath } from "../../core/spec/submitted-file.ts";
import { resolveId } from "../actions/task-ids.ts";

/** The paths that the tasks of `retry` name. Tasks that `all` or `-` selects are not known yet. */
export async function declaredByRetried(
  client: Client,
  words: readonly string[],
  changes: Declaring,
): Promise<Declared> {
  const tasks = [changes];
  const files: unknown[] = [];
  for (const word of words.filter((one) => one !== "all" && one !== "-")) {
    // The retry itself reports these errors.
    const task = await resolveId(client, word)
      .then(client.task)
      .catch(undefinedIf("TASK_UNKNOWN", "ID_AMBIGUOUS"));
    if (task === undefined) continue;
    tasks.push(task);
    if (!isSubmittedType(task.type)) continue;
    const file = await client
      .uploadedFile(task.id, submittedFilePath)
      .catch(undefinedIf("FILE_UNKNOWN", "FILES_GONE"));
    const parsed = file && parseToml(await buffer(file));
    if (parsed?.kind === "document") files.push(parsed.document);
  }
  return declaredPaths(client.taskType, tasks, files);
}
