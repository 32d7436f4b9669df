import { jobSystemOf } from "../driver/batch.ts";
import { isBatchDriver, tableOf } from "../driver/choice.ts";
import { keeperDriverName } from "../driver/names.ts";
import { BlanketError } from "../errors.ts";
import { fixedPorts, isPortResource, portResources } from "../resources/ports.ts";
import { type FileReference, sealedEnvironmentOf } from "./file-reference.ts";
import { changeUserFields, type UserFields } from "./user-fields.ts";

interface Spec extends UserFields {
  readonly environment: Readonly<Record<string, string>>;
  readonly workflow?: object;
  readonly retry: { readonly attempts: number };
  readonly files: readonly FileReference[];
}

/**
 * Applies `tty`, `interactive`, `here`, `ports` and a sealed environment to the rest of a spec.
 * @throws FIELD_INVALID
 */
export function withStreamOptions<T extends Spec>(given: T): T {
  const stale = Object.keys(given.resources ?? {}).filter(isPortResource);
  const spec = changeUserFields(given, {
    tty: given.tty || null,
    interactive: given.interactive || given.here || null,
    here: given.here || null,
    ports: given.ports?.length ? given.ports : null,
    resources: {
      ...Object.fromEntries(stale.map((name) => [name, null])),
      ...portResources(fixedPorts(given.ports)),
    },
  });
  const field = (["tty", "interactive", "ports"] as const).find((name) => spec[name]);
  if (sealedEnvironmentOf(spec) !== undefined && !spec.interactive && !spec.workflow)
    return withSealedDriver(spec);
  if (field === undefined) return spec;
  return { ...withLocalDriver(spec, field), ...(spec.interactive && interactiveFields(spec)) };
}

/** @throws FIELD_INVALID if the driver cannot pass on a sealed environment */
export function withSealedDriver<T extends Spec>(spec: T): T {
  // Only a job script requires a feature that implies this ability.
  if (isBatchDriver(spec.driver) && jobSystemOf(spec.environment) !== undefined) return spec;
  return withLocalDriver(spec, "sealedEnvironment", "--here --detach");
}

/** An external worker takes only tasks without a driver. */
function withLocalDriver<T extends Spec>(spec: T, field: string, what = field): T {
  const { driver = keeperDriverName } = spec;
  if (driver === keeperDriverName || tableOf(driver) === "container") return { ...spec, driver };
  throw refused(field, `${what} is not supported with the driver ${driver}; remove one of them`);
}

function interactiveFields({ retries, stdin, retry }: Spec) {
  if (retries)
    throw refused("retries", "an interactive task cannot read its input twice; remove retries");
  if (stdin !== undefined)
    throw refused("stdin", "an interactive task reads its input from its client; remove stdin");
  return { retry: { ...retry, attempts: 1 } };
}

function refused(field: string, problem: string): BlanketError {
  return new BlanketError("FIELD_INVALID", `${problem}.`, { field });
}
