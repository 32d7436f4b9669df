import { isMasked } from "../../../core/task-type/mask.ts";
import type { VariableRow } from "../../task-form/changes.ts";
import {
  hasMask,
  optionFields,
  optionsIn,
  rowFields,
  rowsIn,
  storableTaskField,
  taskFieldLabel,
} from "../../task-form/draft-fields.ts";
import type { Shape } from "../../ui/draft-changes.ts";
import type { ScheduleForm } from "./form.ts";

/** The schedule's own fields, as the editor calls them. */
export const fieldLabels = {
  name: "Schedule name",
  title: "Title",
  when: "Expression",
  timezone: "Time zone",
  overlap: "If the previous run has not ended",
  catchUp: "If ticks were missed",
  catchUpWindow: "Catch-up window",
  jitter: "Jitter",
  nodes: "Nodes",
  keepRuns: "Runs to keep",
  startAt: "Start",
  endAt: "End",
} as const satisfies Partial<Record<keyof ScheduleForm, string>>;

const ownFields = Object.keys(fieldLabels) as readonly (keyof typeof fieldLabels)[];

/** One field, so that a draft of the command conflicts with a change to a type. */
type Work = Pick<ScheduleForm, "runs" | "command" | "type">;

/** One field, so that a choice to alert nobody conflicts with a change of the channels. */
type Recipients = Pick<ScheduleForm, "audience"> & { readonly to: string };

export const scheduleShape: Shape<ScheduleForm> = {
  fieldsOf({ options: { to = "", ...options }, audience, runs, command, type, ...form }) {
    return {
      ...Object.fromEntries(ownFields.map((field) => [field, form[field]])),
      work: { runs, command, type } satisfies Work,
      recipients: { ...(audience && { audience }), to } satisfies Recipients,
      ...rowFields("variable", form.variables),
      ...rowFields("secret", form.secrets),
      ...optionFields(options),
    };
  },
  formOf(fields, { audience: _audience, ...current }) {
    const { to, ...choice } = fields["recipients"] as Recipients;
    return {
      ...current,
      ...Object.fromEntries(ownFields.map((field) => [field, fields[field]])),
      ...(fields["work"] as Work),
      ...choice,
      variables: rowsIn("variable", fields),
      secrets: rowsIn("secret", fields),
      options: { ...optionsIn(fields), ...(to !== "" && { to }) },
    };
  },
  labelOf(field, value) {
    if (field === "work") return (value as Work).runs === "command" ? "Command" : "Type";
    if (field === "recipients") return "Who is alerted";
    return taskFieldLabel(field, value) ?? fieldLabels[field as keyof typeof fieldLabels];
  },
  storable: storableTaskField,
  isOpaque: hasMask,
};

/** The value of a field of the draft, for the user. */
export function valueText(value: unknown): string {
  if (value === undefined || value === "") return "not set";
  if (typeof value === "string") return value;
  const parts = value as Work | Recipients | VariableRow;
  if ("to" in parts) return parts.to || (parts.audience ?? "default");
  if ("runs" in parts) return parts.runs === "command" ? parts.command : `the type ${parts.type}`;
  return isMasked(parts.value) ? `${parts.value} (hidden, and may have changed)` : parts.value;
}
