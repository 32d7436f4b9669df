import { secretNameFault } from "../../core/named/secret.ts";
import { templateNames, type Template } from "../../core/task-type/template.ts";
import type { Note } from "./variables.ts";

/** Notes the secrets whose names are invalid, or are `declared` as variables too. */
export function checkSecrets(
  secrets: readonly string[],
  declared: ReadonlySet<string>,
  note: Note,
): void {
  for (const name of secrets) {
    const fault = secretNameFault(name);
    if (fault !== undefined) note("secrets", fault);
    if (declared.has(name)) {
      note("secrets", `${name} is declared both as a secret and as a variable: remove one.`);
    }
  }
}

/** Notes the secrets that a command would insert into its own text. */
export function checkExposure(secrets: readonly string[], command: Template, note: Note): void {
  const reason = "which other users can see in the process list";
  for (const name of templateNames(command).filter((each) => secrets.includes(each))) {
    note(
      "secrets",
      `{{.${name}}} would put the secret into the command, ${reason}: write "$${name}".`,
    );
  }
}
