import { secretNameFault } from "../../core/named/secret.ts";
import type { TaskType } from "../../core/task-type/task-type.ts";
import { templateNames } from "../../core/task-type/template.ts";
import type { Note } from "./variables.ts";

/** Notes the secrets whose names are invalid, or that the type would expose. */
export function checkSecrets({ secrets, variables, command }: TaskType, note: Note): void {
  for (const name of secrets) {
    const fault = secretNameFault(name);
    if (fault !== undefined) note("secrets", fault);
    if (variables.some((variable) => variable.name === name)) {
      note("secrets", `${name} is declared both as a secret and as a variable: remove one.`);
    }
    if (templateNames(command).includes(name)) {
      const reason = "which other users can see in the process list";
      note(
        "secrets",
        `{{.${name}}} would put the secret into the command, ${reason}: write "$${name}".`,
      );
    }
  }
}
