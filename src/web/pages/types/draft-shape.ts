import type { Shape } from "../../ui/draft-changes.ts";
import { withoutHiddenValues } from "./hidden-values.ts";

/** What the type editor lets the user change. */
export type TypeForm = {
  readonly name: string;
  readonly text: string;
  readonly keepsFiles: boolean;
};

const labels: Readonly<Record<string, string>> = {
  name: "Name",
  text: "TOML",
  keepsFiles: "Included files",
};

export const typeShape: Shape<TypeForm> = {
  fieldsOf: (form) => form,
  formOf: (fields) => fields as TypeForm,
  labelOf: (field) => labels[field] ?? field,
  storable: (field, value) => (field === "text" ? withoutHiddenValues(value as string) : value),
  // Applying replaces the whole type, with the included files that the form does not have.
  isOpaque: () => true,
};
