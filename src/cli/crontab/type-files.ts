// `schedule import --to DIR`.

import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { tomlOf } from "../../config/task-type/type-body.ts";
import { crontabDriverName } from "../../core/driver/names.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import { type ImportOptions, scheduleOf } from "./crontab-schedules.ts";
import type { SaveEntry } from "./import-entries.ts";
import type { NamedEntry } from "./name-entries.ts";

/** It never overwrites a file, which may have been edited since. */
export function saveAsTypeFile(directory: string, options: ImportOptions): SaveEntry {
  return async (named) => {
    const [path, text] = [join(directory, `${named.name}.toml`), typeFileOf(named, options)];
    const before = await readFile(path, "utf8").catch(() => undefined);
    if (before === text) return { result: "unchanged" };
    if (before !== undefined)
      throw new BlanketError(
        "FIELD_INVALID",
        `${path} exists and differs; edit it, or delete it and import again.`,
      );
    try {
      await mkdir(directory, { recursive: true });
      await writeFile(path, text, { flag: "wx" });
    } catch (error) {
      throw new BlanketError(
        "COMMAND_INVALID",
        `cannot write ${path} (${errnoOf(error)}).`,
        {},
        error,
      );
    }
    return { result: "created" };
  };
}

function typeFileOf({ entry }: NamedEntry, options: ImportOptions): string {
  const { task, catchUp, catchUpWindow, ...timing } = scheduleOf(entry, options);
  const { DEFAULT_COMMAND: command, ...environment } = task.environment ?? {};
  return tomlOf({
    description: `Imported from ${options.origin}`,
    command: String(command).replaceAll("{{", '{{"{{"}}'),
    driver: crontabDriverName,
    timeout: 0,
    on_lost: task.onLost,
    ...(task.notify && { notify: task.notify }),
    schedule: [
      {
        ...timing,
        catch_up: catchUp,
        ...(catchUpWindow !== undefined && { catch_up_window: catchUpWindow }),
        tags: task.tags,
        environment,
      },
    ],
  });
}
