import { baselineRelease } from "../core/features.ts";

const { version, commit } = baselineRelease;

/** How to bring up nodes whose release is too old. @see docs/install.md */
export const upgradeRemedy = `upgrade to ${version} (commit ${commit}) first, or stop all nodes and upgrade them together, as "From a release before ${version}" in docs/install.md describes`;
