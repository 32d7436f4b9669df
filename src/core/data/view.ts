// Data sets as the REST API returns them.

import type { Wanted } from "./wanted.ts";

export const dataProblems = ["lost", "unreachable", "one-copy"] as const;

/** Code decides by `cause`. The text is a phrase that follows `NAME@VERSION`. */
export interface DataProblem {
  readonly version: number;
  readonly cause: (typeof dataProblems)[number];
  readonly text: string;
}

export interface DataVersionView {
  readonly name: string;
  readonly version: number;
  /** The SHA-256 of the manifest's text. */
  readonly digest: string;
  readonly files: number;
  readonly bytes: number;
  readonly createdAt: string;
  readonly createdBy: string;
  readonly keepers: readonly string[];
  /** All nodes that have a whole copy. */
  readonly nodes: readonly string[];
}

export interface DataSetView {
  readonly name: string;
  readonly owner: string;
  readonly account?: string;
  readonly shared: boolean;
  readonly versionCount: number;
  /** Newest first. A list of data sets has only the newest. */
  readonly versions: readonly DataVersionView[];
  readonly problems: readonly DataProblem[];
}

/** What a client has to do next for its `put`. */
export type PutState =
  /** The node looks for the files in earlier versions, or syncs its disk. Ask again. */
  | { readonly state: "preparing" }
  /** Send these files, and ask again. */
  | { readonly state: "sending"; readonly wanted: Wanted; readonly missingBytes: number }
  /** Another node is getting its copy. Ask again. */
  | { readonly state: "copying"; readonly node: string; readonly missingBytes: number }
  | {
      readonly state: "done";
      readonly version: DataVersionView;
      /** False if the content equals the newest version. */
      readonly created: boolean;
      readonly warnings: readonly string[];
    };
