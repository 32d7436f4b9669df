import { submittedFilePath } from "../core/spec/submitted-file.ts";
import type { TaskView } from "../core/task/task-view.ts";

const pathsMax = 5;

/** One line for each commit, and another if some of the files differed from it. */
export function commitLines({ commits = [], type, cwd }: TaskView): readonly string[] {
  const byState = Map.groupBy(commits, ({ commit, isModified }) =>
    isModified ? `${commit} with changes` : commit,
  );
  return Array.from(byState, ([state, own]) => {
    const names = own.map(({ path }) => {
      if (path === cwd && path.startsWith("/")) return `${path} at submission`;
      return path === submittedFilePath ? type : path;
    });
    const more = names.length > pathsMax ? ` and ${names.length - pathsMax} more` : "";
    return `${state} (${names.slice(0, pathsMax).join(", ")}${more})`;
  });
}
