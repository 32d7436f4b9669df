/** Tells apart the programs that have one version number. */
export interface Build {
  readonly commit: string | null;
  readonly arch: string;
  /** A hash of the files of its release archive. A checkout has none. */
  readonly hash?: string;
}

/** How `blanket add` installed a node. */
export interface Installation {
  /** The `machineKey` of its machine. */
  readonly machine: string;
  /** How ssh reaches it. Another machine wrote this, so never pass it to ssh as an option. */
  readonly destination?: string;
  /** The build that `upgrade --rollback` returns to. */
  readonly previous?: string;
}

interface Built {
  readonly version: string;
  readonly build?: Build | undefined;
}

/** Two architectures of one commit are one build, and so are a checkout and its archive. */
export function isSameBuild(a: Built, b: Built): boolean {
  if (a.version !== b.version) return false;
  if (a.build === undefined || b.build === undefined) return a.build === b.build;
  if (a.build.commit !== b.build.commit) return false;
  const hasHashes = a.build.hash !== undefined && b.build.hash !== undefined;
  return !hasHashes || a.build.arch !== b.build.arch || a.build.hash === b.build.hash;
}

/** `0.6.0-HASH`, as an installation names its directory, or else `0.6.0+COMMIT`. */
export function buildName({ version, build }: Built): string {
  if (build?.hash !== undefined) return `${version}-${build.hash}`;
  return build?.commit ? `${version}+${build.commit}` : version;
}

/** The fields of a member or its view, without those that it lacks. */
export function buildFields(build: Build | undefined, installation: Installation | undefined) {
  return { ...(build && { build }), ...(installation && { installation }) };
}
