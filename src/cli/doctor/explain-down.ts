import { hostname, networkInterfaces } from "node:os";

import { findService } from "../../config/find-service.ts";
import type { NodeOptions } from "../../contract/config/config.ts";
import { BlanketError } from "../../core/errors.ts";

type Environment = NodeOptions["environment"];

/**
 * Adds to a refused connection why this machine's node is down, and how to start it. The code
 * stays, because scripts recognize a node that is down by the exit code.
 */
export async function explainDown(error: unknown, environment: Environment): Promise<unknown> {
  if (!(error instanceof BlanketError) || error.details["reason"] !== "ECONNREFUSED") return error;
  const url = String(error.details["url"]);
  if (!isOnThisMachine(url)) return error;
  const service = findService(environment);
  const BLANKET_CONFIG = environment["BLANKET_CONFIG"] || service?.configFile;
  const problem = await configProblem({ ...environment, BLANKET_CONFIG });
  if (problem === undefined && service === undefined) return error;
  const command = service?.restartCommand ?? "blanket node";
  const advice =
    problem === undefined
      ? `Start the service with \`${command}\`, or choose another node with -u or BLANKET_URL.`
      : `Loading this machine's configuration fails: ${problem} Then run \`${command}\`.`;
  return new BlanketError(error.code, `cannot connect to ${url}. ${advice}`, error.details, error);
}

function isOnThisMachine(url: string): boolean {
  const host = URL.parse(url)?.hostname.replaceAll(/[[\]]/g, "");
  const addresses = Object.values(networkInterfaces())
    .flat()
    .map((each) => each?.address);
  return ["localhost", hostname(), ...addresses].includes(host);
}

async function configProblem(environment: Environment): Promise<string | undefined> {
  try {
    const { checkConfig } = await import("../commands/config.ts");
    await checkConfig(environment);
    return undefined;
  } catch (error) {
    if (!(error instanceof BlanketError)) throw error;
    // The service's user may be able to read a file that the caller cannot.
    const isDenied = error.details["code"] === "EACCES";
    return error.code === "CONFIG_INVALID" && !isDenied ? error.message : undefined;
  }
}
