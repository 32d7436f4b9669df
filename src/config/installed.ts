// What `blanket add` records about an installation, and what a release says about itself.
// @see docs/install.md#over-ssh

import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

import { orUndefined } from "../core/errors.ts";

/** The version that runs this code. */
export const ownDirectory = resolve(fileURLToPath(new URL("../..", import.meta.url)));

/**
 * `release.json`, which an archive has and a checkout does not. The file of an installed version
 * may lack the optional fields.
 */
export interface Release {
  readonly version: string;
  readonly commit: string | null;
  readonly arch: string;
  /** A hash of its files. */
  readonly build: string;
  /** The time of its commit, in seconds since 1970. */
  readonly time?: number;
  /** The store schema that it writes. The default is 1. */
  readonly schema?: number;
  /** The features that its node announces. */
  readonly features?: readonly string[];
}

/** `installation.json`, beside the versions. An installation without it has the default paths. */
export interface InstallationRecord {
  readonly format: 1;
  /** The name of its systemd unit, without `.service`. */
  readonly unit: string;
  readonly configFile: string;
  readonly dataDirectory: string;
  /** The account of a system service. */
  readonly account?: string;
  /** The variables of the login that installed it, which the node keeps. */
  readonly variables: Readonly<Record<string, string>>;
  /** How ssh reaches it, as it was given to `add` or `upgrade`. */
  readonly destination?: string;
  /** The version that `upgrade --rollback` returns to, such as `0.5.0-3fa94c01b2d7`. */
  readonly previous?: string;
  /** Lingering was off before, so `uninstall` turns it off again. */
  readonly hasEnabledLingering?: boolean;
}

/** Of two builds of one version, the one with the earlier commit is older. */
export function isOlder(a: Release, b: Release): boolean {
  const order = a.version.localeCompare(b.version, "en", { numeric: true });
  return (order || (a.time ?? 0) - (b.time ?? 0)) < 0;
}

export const recordName = "installation.json";

export function readRelease(directory: string): Release | undefined {
  return readJson(join(directory, "release.json")) as Release | undefined;
}

export function readRecord(prefix: string): InstallationRecord | undefined {
  return readJson(join(prefix, recordName)) as InstallationRecord | undefined;
}

function readJson(path: string): unknown {
  return orUndefined(() => JSON.parse(readFileSync(path, "utf8")));
}
