import { sameData } from "../compare.ts";
import type { FileReference } from "../spec/file-reference.ts";
import type { TaskType, TypeProblem } from "./task-type.ts";

/** The current contents of a task type file. */
export interface TypeEntry {
  readonly name: string;
  /** Absolute path, `cluster:NAME` for a cluster type, or `plugin:PLUGIN`. */
  readonly configFile: string;
  /** SHA-256 of the file in hexadecimal; empty if the file could not be read. */
  readonly digest: string;
  /** When this content was first read, in unix milliseconds. */
  readonly loadedAt: number;
  /** The parsed TOML as JSON values, or null if parsing failed. */
  readonly document: Readonly<Record<string, unknown>> | null;
  /** Absent if there are problems. */
  readonly type?: TaskType;
  readonly problems: readonly TypeProblem[];
  /** The type's secrets that this node cannot provide. Absent if there are none. */
  readonly missingSecrets?: readonly string[];
  /** Absent for a node's own file. */
  readonly source?: "cluster";
  /** A cluster type's included files. They take the place of the globs in `files_to_include`. */
  readonly includes?: readonly FileReference[];
  /** It comes with Blanket, so a cluster type of its name replaces it. */
  readonly isShipped?: true;
  /** Set in a cluster type if this node also has a file, or a plug-in's type, of its name. */
  readonly ownFile?: OwnFile;
}

export type OwnFile = Pick<TypeEntry, "configFile" | "document">;

/** The path of the node's own file, if it differs from the cluster type's `document`. */
export function clashingFile(
  ownFile: OwnFile | undefined,
  document: TypeEntry["document"],
): string | undefined {
  return ownFile && !sameData(ownFile.document, document) ? ownFile.configFile : undefined;
}

/** Follows the name of a node. */
export function describeClash(type: string, path: string): string {
  return `has its own file ${path}, which differs from the cluster type ${type}; delete or rename that file`;
}

/** The part of an entry that depends only on the name and the text. */
export type LoadedType = Pick<TypeEntry, "name" | "digest" | "document" | "type" | "problems">;
