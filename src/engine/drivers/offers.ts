import type { DriverOffer } from "../../core/driver/offer.ts";
import { limits } from "../../core/limits.ts";
import type { Driver } from "../../ports/driver.ts";

/** Describes a configured driver for placement. `tags` are the node's. */
export function offerOf(driver: Driver, tags: readonly string[]): DriverOffer {
  const { name, traits, attemptsMax } = driver;
  const problem = driver.fingerprint?.().problem?.slice(0, limits.driverProblemCharactersMax);
  return {
    name,
    takesSecrets: traits.takesSecrets,
    ...(problem !== undefined && { problem: problem.toWellFormed() }),
    ...(!takesSlots(driver) && { jobs: { max: attemptsMax ?? 1, tags } }),
  };
}

export function takesSlots({ traits, attemptsMax }: Driver): boolean {
  return traits.isLocal && attemptsMax === undefined;
}
