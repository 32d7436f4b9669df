// The scripts of a virtual environment contain its absolute path. So the task's does not work here,
// and any part of it would break the user's.

import { rmSync } from "node:fs";
import { posix } from "node:path";

import { bytesOf } from "../../archive/name-bytes.ts";
import { createOmissionList } from "../../archive/omissions.ts";
import type { Downloaded } from "../../client/files/download.ts";
import { excludableIn, markerOf, measureTree } from "../../client/files/environments.ts";
import { lookAt } from "../../client/files/local-tree.ts";
import {
  type Exclusion,
  type ExclusionCause,
  omissionOf,
  partsAtTop,
} from "../../core/output/exclude.ts";
import type { Destination } from "./destination.ts";

/**
 * Removes from staging all that would change an environment of the user's. With `isSource`, it also
 * removes the task's own, which arrive if the node did not filter.
 * Returns the corrected counts.
 */
export function dropEnvironments(
  destination: Destination,
  isSource: boolean,
  downloaded: Downloaded,
): Downloaded {
  const { staging } = destination;
  const omitted = createOmissionList();
  let { files, bytes } = downloaded;
  for (const one of findUnwanted(destination, isSource)) {
    const size = measureTree(staging, one.path);
    rmSync(bytesOf(`${staging}/${one.path}`), { recursive: true });
    omitted.add(omissionOf({ ...one, bytes: size.bytes }));
    files -= size.files;
    bytes -= size.bytes;
  }
  if (downloaded.omissions) omitted.addAll(downloaded.omissions);
  const omissions = omitted.result();
  return omissions
    ? { ...downloaded, files, bytes, leftOut: omissions.count, omissions }
    : downloaded;
}

function* findUnwanted(
  { directory, staging, isResult }: Destination,
  isSource: boolean,
): Generator<Omit<Exclusion, "bytes">> {
  /** An environment that an earlier download wrote is a result like any other. */
  function isUsers(path: string): boolean {
    const marker = markerOf(`${directory}/${path}`);
    if (marker === undefined) return false;
    const found = lookAt(`${directory}/${path}/${marker}`);
    return found !== undefined && !isResult(posix.join(path, marker), found);
  }

  function causeOf(path: string, isDirectory: boolean): ExclusionCause | undefined {
    if (isUsers(path)) return "protected";
    return isSource && isDirectory && markerOf(`${staging}/${path}`) ? "environment" : undefined;
  }

  const atTop = markerOf(staging) === undefined ? undefined : causeOf(".", true);
  const parents = ["."];
  for (const parent of parents) {
    for (const { path, isDirectory } of excludableIn(staging, parent)) {
      const cause = atTop && partsAtTop.has(path) ? atTop : causeOf(path, isDirectory);
      if (cause !== undefined) yield { path, isDirectory, cause };
      else if (isDirectory) parents.push(path);
    }
  }
}
