import { directoryIdVariable } from "../../../src/core/placement/local-directory.ts";
import { directoryIdOn, directoryOn } from "../host/sim-directories.ts";
import type { Variation } from "./submissions.ts";

/**
 * Most tasks get a directory that only some machines have. Half of those come from `--here`, on
 * the machine that `HERE` names. The others come from `--cwd`, at the virtual time `CWD_AT`.
 */
export const inDirectory: Variation = ({ chance, machines, timeline }, plain) => {
  if (chance.holds(0.2)) return plain;
  const names = machines.map(({ name }) => name);
  const caller = chance.pick(names);
  const cwd = directoryOn(names.filter((name) => name === caller || chance.holds(0.4)));
  if (chance.holds(0.5))
    return { ...plain, cwd, environment: { ...plain.environment, CWD_AT: String(timeline.now()) } };
  return {
    ...plain,
    cwd,
    environment: { ...plain.environment, HERE: caller },
    sealedEnvironment: { [directoryIdVariable]: directoryIdOn(caller) },
  };
};
