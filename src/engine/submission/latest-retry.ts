import { variablePrefix } from "../../core/group/plan.ts";
import { awaitedRound } from "../../core/group/reopen.ts";
import type { Dependency } from "../../core/spec/dependency.ts";
import { inputsDirectory, isInputFile } from "../../core/spec/group-files.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { Replica } from "../replica/replica.ts";

/** The newest retry of a dependency that is still awaited, or else the dependency itself. */
export async function latestOf(replica: Replica, dependency: Dependency): Promise<Dependency> {
  if (dependency.ended) return dependency;
  const next = replica.rows.retriedBy(dependency.id);
  const record = next && (await replica.fetch(next));
  if (!record) {
    const own = await replica.fetch(dependency.id);
    return { ...dependency, ...(own && awaitedRound(own)) };
  }
  const { id, origin, boot, seq } = record;
  const { round: _round, ...rest } = dependency;
  return latestOf(replica, { ...rest, id, origin, boot, seq });
}

/**
 * Makes a task's copy wait again for each dependency that succeeded and has been retried since, and
 * drops what it got from them. The old outputs are out of date, or were lost.
 */
export function withoutStaleInputs(replica: Replica, spec: TaskSpec): TaskSpec {
  const { after = [], files, inherited = {} } = spec;
  const retried = after.filter(
    ({ id, ended }) => ended === "success" && replica.rows.retriedBy(id),
  );
  if (retried.length === 0) return spec;
  // One list has the files of all dependencies.
  const list = files.find(({ path, isList }) => isList && path === inputsDirectory);
  const stale = list === undefined ? retried : after;
  const isStaleFile = (file: TaskSpec["files"][number]): boolean => {
    const [, part = ""] = file.path.split("/");
    const names = [part, part.replace(/\.[ct]sv$/, "")];
    return isInputFile(file) && stale.some(({ name }) => names.includes(name));
  };
  const longestFirst = after.toSorted((a, b) => b.name.length - a.name.length);
  const isStaleVariable = (variable: string): boolean =>
    stale.includes(
      longestFirst.find(({ name }) => variable.startsWith(variablePrefix(name))) as Dependency,
    );
  return {
    ...spec,
    after: after.map((each) => {
      const { ended: _ended, ...open } = each;
      return stale.includes(each) ? open : each;
    }),
    files: files.filter((file) => file !== list && !isStaleFile(file)),
    inherited: Object.fromEntries(
      Object.entries(inherited).filter(([name]) => !isStaleVariable(name)),
    ),
  };
}
