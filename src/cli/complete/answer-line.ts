import { contextsPath, localContext, readContexts } from "../../client/connect/contexts.ts";
import type { Settings } from "../../client/connect/settings.ts";
import { createTransport } from "../../client/connect/transport.ts";
import { taskListPath } from "../../client/task-query.ts";
import { configuredUrl } from "../../config/configured-url.ts";
import type { DataSetView } from "../../core/data/view.ts";
import { orUndefined } from "../../core/errors.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import type { PoolView } from "../../core/pool/view.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import type { TaskTypeView } from "../../core/task-type/type-view.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { WorkerView } from "../../core/worker.ts";
import { harmless } from "../../present/harmless.ts";
import { clientOptions } from "../connect/client-options.ts";
import { readConnection } from "../connect/connection.ts";
import { readOutlines } from "../outline/read-outlines.ts";
import { shortIds } from "../present/short-id.ts";
import { readLine } from "./read-line.ts";
import type { Asked, Candidate } from "./values.ts";

type GetJson = (path: string) => Promise<unknown>;

/** More candidates would not fit in a terminal. */
const tasksMax = 200;
/** After this long, typing the value is faster than waiting for it. */
const waitMsMax = 1_500;

/** Names that need no quoting, since the shell inserts a completion as it is. */
const plainName = /^[\p{L}\p{N}_][\p{L}\p{N}_./+-]*$/u;

/** Makes the shell complete file names. */
const filesMark = ":files";

/**
 * Returns the completions for a partial command line, one `WORD<tab>DESCRIPTION` per line. If the
 * node fails or is slow, its candidates are silently omitted.
 */
export async function answerLine(
  line: string,
  environment: Readonly<Record<string, string | undefined>>,
): Promise<string> {
  const { typed, kept, values, given } = readLine(await readOutlines(), line);
  const isPath = values.asked?.kind === "types" && /^[.~]|\//.test(typed);
  if (values.asked?.kind === "files" || isPath) return `${filesMark}\n`;
  const found =
    values.asked?.kind === "contexts"
      ? contextCandidates(contextsPath(environment))
      : await findOut(values.asked, typed, () =>
          reach(readConnection(given, environment, configuredUrl)),
        );
  return [...(values.words ?? []), ...found]
    .filter(({ word }) => word.startsWith(typed) || word.startsWith(typed.toUpperCase()))
    .map(({ word, text }) => `${kept}${harmless(word)}\t${harmless(text)}\n`)
    .join("");
}

function contextCandidates(path: string | undefined): readonly Candidate[] {
  const names = Object.keys(orUndefined(() => readContexts(path))?.contexts ?? {});
  return [...names, localContext].map((word) => ({ word, text: "" }));
}

function reach(settings: Settings): GetJson {
  // A prompt would garble the line that the user is typing.
  const BLANKET_SSH = `${process.env["BLANKET_SSH"] || "ssh"} -o BatchMode=yes`;
  const http = createTransport(clientOptions(settings, { ...process.env, BLANKET_SSH }));
  return (path) => http.json({ method: "GET", path });
}

async function findOut(
  asked: Asked | undefined,
  typed: string,
  toNode: () => GetJson,
): Promise<readonly Candidate[]> {
  if (asked === undefined) return [];
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<readonly Candidate[]>((resolve) => {
    timer = setTimeout(resolve, waitMsMax, []);
  });
  try {
    return await Promise.race([ask(toNode(), asked, typed), late]);
  } catch {
    return [];
  } finally {
    clearTimeout(timer);
  }
}

async function ask(get: GetJson, asked: Asked, typed: string): Promise<readonly Candidate[]> {
  switch (asked.kind) {
    case "tasks": {
      const tasks = await taskCandidates(get, asked.states, typed);
      if (asked.hasSchedules !== true) return tasks;
      const schedules = await scheduleCandidates(get).catch(() => []);
      const names = new Set(schedules.map(({ word }) => word));
      return [...tasks.filter(({ word }) => !names.has(word)), ...schedules];
    }
    case "schedules":
      return scheduleCandidates(get);
    case "types": {
      const types = (await get("/task_type/")) as readonly TaskTypeView[];
      return types.map(({ name, description }) => ({ word: name, text: firstLine(description) }));
    }
    case "pools": {
      const pools = (await get("/pool/")) as readonly PoolView[];
      return pools.map(({ name, types }) => ({ word: name, text: types.join(", ") }));
    }
    case "data": {
      const sets = (await get("/data/")) as readonly DataSetView[];
      return sets.map(({ name, owner }) => ({ word: name, text: owner }));
    }
    case "nodes": {
      const nodes = (await get("/node/")) as readonly NodeView[];
      return nodes.map(({ name, state }) => ({ word: name, text: state }));
    }
    case "workers": {
      const workers = (await get("/worker/")) as readonly WorkerView[];
      return workers.map(({ id, state }) => ({ word: id, text: state }));
    }
    case "contexts":
    case "files":
      return [];
  }
}

async function scheduleCandidates(get: GetJson): Promise<readonly Candidate[]> {
  const schedules = (await get("/schedule/")) as readonly ScheduleView[];
  return schedules.map(({ name, description }) => ({ word: name, text: description }));
}

async function taskCandidates(
  get: GetJson,
  states: readonly TaskView["state"][] | undefined,
  typed: string,
): Promise<readonly Candidate[]> {
  const query = { states, limit: tasksMax, reverseSort: true };
  const tasks = (await get(taskListPath(query))) as readonly TaskView[];
  const short = shortIds(tasks.map(({ id }) => id));
  const ids = tasks.map(({ id, name, type, state }) => ({
    word: short(id).length < typed.length ? id : short(id),
    text: `${name ?? type} ${state}`,
  }));
  // A name that several tasks share would be rejected as ambiguous.
  const names = [...Map.groupBy(tasks, ({ name }) => name ?? "")].flatMap(([word, [task, other]]) =>
    task === undefined || other !== undefined || !plainName.test(word)
      ? []
      : [{ word, text: `${short(task.id)} ${task.state}` }],
  );
  return [...ids, ...names];
}

function firstLine(text: unknown): string {
  return typeof text === "string" ? (text.trim().split("\n")[0] ?? "") : "";
}
