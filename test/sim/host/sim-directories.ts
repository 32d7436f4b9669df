// A path says which machines have it: `/on/n1/n3` is on the disks of n1 and n3, as two copies.

import type { Files } from "../../../src/ports/files.ts";

const root = "/on/";

export function directoryOn(machines: readonly string[]): string {
  return root + machines.join("/");
}

/** Other paths are on every machine. */
export function hasDirectory(machine: string, path: string): boolean {
  return !path.startsWith(root) || path.split("/").includes(machine);
}

export function directoryIdOn(machine: string): string {
  const number = machine.slice(1);
  return `${number}:1:${number}`;
}

type Looks = Pick<Files, "pathExists" | "localDirectoryId">;

export function directoriesOf(machine: string, files: Looks): Looks {
  return {
    pathExists: async (path) =>
      path.startsWith(root) ? hasDirectory(machine, path) : files.pathExists(path),
    localDirectoryId: async (path) =>
      path.startsWith(root) ? directoryIdOn(machine) : files.localDirectoryId(path),
  };
}
