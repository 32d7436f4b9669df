import { globMistake, joinedDirectories } from "../../core/group/glob-order.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Prepared, StartHook, StartingAttempt } from "../execution/start-hooks.ts";

/** Refuses to start a command that would join the outputs of an array in the wrong order. */
export function createGlobOrderHook({ files }: Pick<EnginePorts, "files">): StartHook {
  async function check(
    { task, attempt }: StartingAttempt,
    directories: readonly string[],
  ): Promise<Prepared> {
    for (const directory of directories) {
      const found = await files.open(task.id, directory, attempt);
      const names = found?.kind === "directory" ? found.entries.map(({ name }) => name) : [];
      const reason = globMistake(directory, names);
      if (reason !== undefined) return { kind: "failed", reason };
    }
    return { kind: "ready" };
  }

  return (starting) => {
    const { argv, environment } = starting.request;
    const directories = [argv.at(-1) ?? "", environment["DEFAULT_COMMAND"] ?? ""]
      .filter((script) => script.includes("inputs/"))
      .flatMap(joinedDirectories);
    return directories.length === 0 ? undefined : check(starting, directories);
  };
}
