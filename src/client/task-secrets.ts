import { BlanketError } from "../core/errors.ts";

type Values = Readonly<Record<string, string>>;

/** The names of variables of this process, or names with their values. */
export type TaskSecrets = readonly string[] | Values;

/** The request body has the values. @throws FIELD_INVALID */
export function withSecretValues<T extends { readonly secrets?: unknown }>(
  fields: T,
): Omit<T, "secrets"> & { readonly secrets?: Values } {
  const { secrets, ...rest } = fields;
  if (!Array.isArray(secrets))
    return { ...rest, ...(secrets !== undefined && { secrets: secrets as Values }) };
  // A browser has no process.
  const { process } = globalThis as { readonly process?: { readonly env: Partial<Values> } };
  return { ...rest, secrets: readSecrets(secrets.map(String), process?.env ?? {}, invalidSecret) };
}

function invalidSecret(problem: string): BlanketError {
  return new BlanketError("FIELD_INVALID", `secrets: ${problem}`, { field: "secrets" });
}

/** Looks up each name in `environment`. No error quotes what could be a value. */
export function readSecrets(
  names: readonly string[],
  environment: Partial<Values>,
  refuse: (problem: string) => BlanketError,
): Values {
  const entries = names.map((name) => {
    const value = Object.hasOwn(environment, name) ? environment[name] : undefined;
    if (value) return [name, value];
    if (name.includes("="))
      throw refuse(
        "pass only the name of a variable, and export the variable with its value first.",
      );
    // The caller may have written `$NAME` instead of `NAME`.
    const isName = /^[A-Z_][A-Z\d_]*$/.test(name) && !Object.values(environment).includes(name);
    if (!isName)
      throw refuse("no exported variable has that name and a value; pass a name, without $.");
    throw refuse(`${name} is ${value === "" ? "empty" : "not set"}; export it with a value first.`);
  });
  return Object.fromEntries(entries);
}
