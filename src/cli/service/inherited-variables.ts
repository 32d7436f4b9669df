// The variables that are not Blanket's own, but that a node started in this shell would use.

import { isAbsolute, resolve } from "node:path";

import { splitCommas } from "../../contract/schema/text-checks.ts";
import { isGpuVariable } from "../../core/resources/gpu-mask.ts";

type Environment = Readonly<Record<string, string | undefined>>;

interface Surroundings {
  readonly environment: Environment;
  /** The values of the service's config file. */
  readonly settings: Readonly<Record<string, unknown>>;
  readonly isUser: boolean;
}

const proxies = /^(?:https?_proxy|HTTPS?_PROXY)$/;
const certificates = /^(?:NODE_EXTRA_CA_CERTS|SSL_CERT_FILE)$/;
/** Whole names, because these programs also have variables for credentials and for one job. */
const read = [
  proxies,
  certificates,
  /^(?:no_proxy|NO_PROXY|SSL_CERT_DIR|LD_LIBRARY_PATH|TZ)$/,
  /^DOCKER_(?:HOST|CONTEXT|CONFIG|CERT_PATH|TLS_VERIFY)$/,
  /^(?:CONTAINER_HOST|CONTAINERS_(?:STORAGE_|REGISTRIES_)?CONF|REGISTRY_AUTH_FILE)$/,
  /^(?:APPTAINER|SINGULARITY)_(?:CACHEDIR|TMPDIR)$/,
  /^(?:SLURM_CONF(?:_SERVER)?|SGE_(?:ROOT|CELL|QMASTER_PORT)|PBS_(?:DEFAULT|SERVER|CONF_FILE))$/,
];

/** A shell with one of these runs in a job of Slurm, PBS, Grid Engine or Blanket. */
const jobVariables = ["SLURM_JOB_ID", "PBS_JOBID", "SGE_JOB_SPOOL_DIR", "BLANKET_TASK_ID"];

/** The variables for the unit, and a warning for those that it must not have. */
export function inheritedVariables(surroundings: Surroundings) {
  const inherited: Record<string, string> = {};
  const leftOut = new Map<string, readonly string[]>();
  for (const name of Object.keys(surroundings.environment).toSorted()) {
    const value = surroundings.environment[name];
    if (value === undefined || !isUsed(name, value, surroundings)) continue;
    const why = whyLeftOut(name, value, surroundings);
    if (why === undefined) inherited[name] = withAbsolutePaths(name, value);
    else leftOut.set(why, [...(leftOut.get(why) ?? []), name]);
  }
  const warnings = [...leftOut].map(
    ([why, names]) => `the service does not inherit ${names.join(", ")}, because ${why}.`,
  );
  return { inherited, warnings };
}

function isUsed(name: string, value: string, { settings }: Surroundings): boolean {
  // An empty mask hides every GPU.
  if (isGpuVariable(name)) return true;
  if (value === "" || (proxies.test(name) && settings["proxy"] !== undefined)) return false;
  return isRead(name) || isPassedOn(name, settings["pass_environment"]);
}

function isRead(name: string): boolean {
  return isGpuVariable(name) || read.some((names) => names.test(name));
}

function isPassedOn(name: string, setting: unknown): boolean {
  const patterns = [setting]
    .flat()
    .flatMap((each) => (typeof each === "string" ? splitCommas(each) : []));
  return patterns.some((each) =>
    each.endsWith("*") ? name.startsWith(each.slice(0, -1)) : name === each,
  );
}

function whyLeftOut(name: string, value: string, { environment, isUser }: Surroundings) {
  const byHand = "use an EnvironmentFile= in `systemctl edit`";
  if (proxies.test(name) && value.includes("@"))
    return "every user could read the password in the unit; set proxy in the config file";
  if (!isRead(name) || /\/\/[^/]*:[^/]*@/.test(value))
    return `every user could read a secret in the unit; ${byHand}`;
  if (isGpuVariable(name) && jobVariables.some((each) => environment[each]))
    return "this shell has its GPUs only for one job; set visible_gpus in the config file, or the service uses all GPUs";
  if (!isUser && value.includes("/run/user/"))
    return "/run/user belongs to your login; install the service with --user";
  return /\p{Cc}/u.test(value) ? `a unit cannot hold a control character; ${byHand}` : undefined;
}

/** The service has another working directory. */
function withAbsolutePaths(name: string, value: string): string {
  if (certificates.test(name)) return resolve(value);
  if (name === "LD_LIBRARY_PATH") return value.split(":").filter(isAbsolute).join(":");
  if (name !== "SSL_CERT_DIR") return value;
  const paths = value.split(":").filter(Boolean);
  return paths.map((path) => resolve(path)).join(":");
}
