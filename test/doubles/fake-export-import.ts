import type { TaskId } from "../../src/core/ids.ts";
import { isFinal } from "../../src/core/task/state.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import type { Control } from "../../src/ports/control/control.ts";
import { shownTask } from "../support/shown.ts";
import { endedTask } from "../support/stored.ts";

/** Exports and imports of a fake node; `keep` is given what comes with a task, as `ID@ATTEMPT`. */
export function createFakeCarry(
  tasks: Map<string, TaskView>,
  keep: (name: string, bytes: Uint8Array) => void,
): Pick<Control, "archived" | "export" | "import" | "exportUpload" | "importUnfinished"> {
  const ended = () => [...tasks.values()].filter(({ state }) => isFinal(state));
  return {
    archived: async () => ended(),
    exportUpload: () => Promise.reject(new Error("the fake node has no uploads")),
    importUnfinished: () => Promise.reject(new Error("the fake node imports only ended tasks")),
    async *export() {
      for (const task of ended()) {
        yield { ...task, record: endedTask(task.id as TaskId), nodes: {} };
      }
    },
    async import({ record }, archives) {
      const before = tasks.get(record.id);
      if (before !== undefined) return { task: before, created: false, warnings: [] };
      for await (const { attempt, bytes } of archives) {
        const parts: Uint8Array[] = [];
        for await (const part of bytes) parts.push(part);
        keep(`${record.id}@${attempt}`, Buffer.concat(parts));
      }
      const task = shownTask({ id: record.id, state: "SUCCESS" });
      tasks.set(record.id, task);
      return { task, created: true, warnings: [] };
    },
  };
}
