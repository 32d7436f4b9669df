import { useQuery } from "../../api/use-query.ts";
import { Problem } from "../../task-form/field.tsx";
import { type FormType, formType } from "../../task-form/form-type.ts";
import { OptionField } from "../../task-form/option-sections.tsx";
import type { OptionName, Problems } from "../../task-form/options.ts";
import { Card } from "../../ui/page.tsx";
import { Choice } from "./field.tsx";
import { audienceOf, type FormProps, typeOf } from "./form.ts";

const rarely = { everyMs: 30_000 };
const ruleOptions = ["on", "overdue", "afterFailures"] as const;
const noDefault = "Set default = true on a channel in a node's config, and restart that node.";

/** The type of a schedule's task, with the defaults that its runs get. */
export function useScheduledType(name: string): FormType | undefined {
  const view = useQuery("GET /task_type/", {}, rarely).data?.find((one) => one.name === name);
  return view && formType(view);
}

export function AlertFields({
  form,
  change,
  problems,
}: FormProps & { readonly problems: Problems | undefined }) {
  const type = useScheduledType(typeOf(form));
  const channels = useQuery("GET /channel/", {}, rarely).data;
  const defaults = channels?.filter(({ isDefault }) => isDefault).map(({ name }) => name);
  const inherited = type?.channels ?? defaults;
  const audience = audienceOf(form);
  const field = (name: OptionName) => (
    <OptionField
      key={name}
      name={name}
      names={[name]}
      texts={form.options}
      defaults={type?.defaults ?? {}}
      problems={problems}
      onChange={(options) => change({ options })}
    />
  );
  const offered = (channels ?? []).filter(({ kind }) => kind !== "queue").map(({ name }) => name);
  return (
    <Card title="Alerts">
      <div class="schedules-fields task-form">
        <Choice
          label="Who is alerted"
          value={audience}
          options={{
            default: defaultLabel(inherited),
            chosen: "Chosen channels",
            nobody: "Nobody",
          }}
          hint={audience === "default" && defaults?.length === 0 ? noDefault : undefined}
          onValue={(value) => change({ audience: value })}
        />
        {field("timeout")}
        {audience === "chosen" && (
          <>
            <Channels form={form} change={change} offered={offered} problem={problems?.["to"]} />
            {ruleOptions.map(field)}
          </>
        )}
      </div>
    </Card>
  );
}

function defaultLabel(channels: readonly string[] | undefined): string {
  return channels === undefined ? "Default" : `Default (${channels.join(", ") || "nobody"})`;
}

function Channels({
  form,
  change,
  offered,
  problem,
}: FormProps & { readonly offered: readonly string[]; readonly problem: string | undefined }) {
  const chosen: readonly string[] = form.options.to?.match(/[^\s,]+/g) ?? [];
  const names = [...new Set([...offered, ...chosen])];

  function toggle(name: string): void {
    const to = chosen.includes(name) ? chosen.filter((one) => one !== name) : [...chosen, name];
    change({ audience: "chosen", options: { ...form.options, to: to.join(", ") } });
  }

  return (
    <div class="field" role="group" aria-label="Channels">
      Channels
      {names.map((name) => (
        <label key={name} class="check">
          <input
            type="checkbox"
            checked={chosen.includes(name)}
            aria-invalid={problem !== undefined}
            onChange={() => toggle(name)}
          />
          {name}
        </label>
      ))}
      {names.length === 0 && <small>Add a channel to a node's config, and restart it.</small>}
      <Problem text={problem} />
    </div>
  );
}
