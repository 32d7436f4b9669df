// `blanket get --inputs`.

import type { Client } from "../../client/client.ts";
import { isArchiveName, saveFile } from "../../client/files/save-archive.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { savedSentence, untilStopped } from "../actions/save.ts";
import { asJson } from "../actions/submit.ts";
import { shortId } from "../present/short-id.ts";
import { endWithoutReaders, print, say } from "../terminal/terminal.ts";

/** The flags of `get` that select among results. */
export const resultFlags = ["file", "step", "outputs", "changed", "exclude", "attempt"] as const;

/** `place` is a directory, a tarball or `-`. */
export async function getInputs(
  client: Client,
  task: TaskView,
  place: string,
  { json }: { readonly json?: boolean | undefined },
): Promise<void> {
  const { id } = task;
  if (place === "-") {
    endWithoutReaders();
    for await (const chunk of await client.inputsArchive(id)) await print(chunk);
  } else if (isArchiveName(place)) {
    await untilStopped(client, () => saveFile(() => client.inputsArchive(id), place));
    await print(json ? asJson({ id, place }) : `saved ${shortId(id)} to ${place}\n`);
  } else {
    const counts = await untilStopped(client, () => client.downloadInputs(id, place));
    const saved = { ...counts, leftOut: 0 };
    await print(json ? asJson({ id, place, ...saved }) : `${savedSentence(id, place, saved)}\n`);
  }
  for (const line of unsentInputs(task)) say(line);
}

/** The inputs that are no uploads. */
function unsentInputs({ group, data, cwd }: TaskView): readonly string[] {
  const sets = (group?.data ?? data).map((use) => `\`blanket data get ${use.split(":", 1)[0]}\``);
  return [
    ...(sets.length > 0 ? [`its data sets are not included; use ${sets.join(" and ")}`] : []),
    ...(cwd ? ["the files in its working directory were not sent, so they are not included"] : []),
  ];
}
