import { useLocation } from "preact-iso";
import { useEffect, useRef, useState } from "preact/hooks";

import { link } from "../../api/urls.ts";
import { useQuery } from "../../api/use-query.ts";
import { isRestricted } from "../../app/caller.ts";
import { Icon } from "../../ui/icon.tsx";
import { useKeys } from "../../ui/use-keys.ts";
import { chipText } from "./chip-text.ts";
import {
  changed,
  type Filter,
  isOn,
  presetOf,
  presets,
  queryOf,
  valueOf,
  withImpliedMembers,
} from "./filter.ts";

interface FilterBarProps {
  readonly filter: Filter;
  /** The known owners, without repeats. */
  readonly owners: readonly string[];
  /** By the label of the preset. Undefined in the view of failures, which has no presets. */
  readonly counts?: Readonly<Record<string, number>>;
}

const typingPauseMs = 200;
const compact = new Intl.NumberFormat("en", { notation: "compact" });

export function FilterBar({ filter, owners, counts }: FilterBarProps) {
  const { route } = useLocation();
  const hrefOf = (next: Filter) =>
    link("tasks") + queryOf(changed(next, { view: counts ? "" : "failures" }));
  const choice = (name: string) => ({
    value: valueOf(filter, name),
    onChange: (value: string) => route(hrefOf(changed(filter, { [name]: value }))),
  });
  const hasMembers = isOn(withImpliedMembers(filter), "members");
  const controlled = ["search", "types", ...(isRestricted() ? [] : ["node", "schedule"])];
  if (owners.length > 1) controlled.push("owner", "mine");
  if (counts) controlled.push("members");
  if (counts && presetOf(filter)) controlled.push("states");
  return (
    <div class="tasks-filters">
      {counts && <Presets filter={filter} counts={counts} />}
      <div class="tasks-controls">
        <Search
          value={valueOf(filter, "search")}
          onChange={(search) => route(hrefOf(changed(filter, { search })), true)}
        />
        <Unfold />
        <Choice label="Type" route="GET /task_type/" {...choice("types")} />
        {!isRestricted() && <Choice label="Node" route="GET /node/" {...choice("node")} />}
        {!isRestricted() && (
          <Choice label="Schedule" route="GET /schedule/" {...choice("schedule")} />
        )}
        {owners.length > 1 && (
          <>
            <Select label="Owner" options={owners} {...choice("owner")} />
            <Toggle
              label="Mine"
              title="List only your own tasks"
              isPressed={isOn(filter, "mine")}
              onChange={(isPressed) => choice("mine").onChange(isPressed ? "true" : "")}
            />
          </>
        )}
        <LabelInput onAdd={(label) => route(hrefOf([...filter, ["label", label]]))} />
        {counts && valueOf(filter, "parent") === "" && (
          <Toggle
            label="Include members"
            title="Also list the members of arrays and workflows"
            isPressed={hasMembers}
            onChange={(isPressed) => choice("members").onChange(String(isPressed))}
          />
        )}
        {filter
          .filter(([name]) => !controlled.includes(name))
          .map((pair) => (
            <a
              key={pair.join()}
              class="tasks-chip"
              href={hrefOf(filter.filter((each) => each !== pair))}
              aria-label={`Remove the filter: ${chipText(...pair)}`}
            >
              <span class="truncate" title={chipText(...pair)}>
                {chipText(...pair)}
              </span>
              <Icon name="close" />
            </a>
          ))}
      </div>
    </div>
  );
}

/** Only a phone has this button. The styles hide the unused filters beside it. */
function Unfold() {
  const [isOpen, setOpen] = useState(false);
  return (
    <button
      type="button"
      class="button tasks-unfold"
      aria-expanded={isOpen}
      onClick={() => setOpen(!isOpen)}
    >
      Filters
      <Icon name="chevron" />
    </button>
  );
}

interface ToggleProps {
  readonly label: string;
  readonly title: string;
  readonly isPressed: boolean;
  readonly onChange: (isPressed: boolean) => void;
}

function Toggle({ label, title, isPressed, onChange }: ToggleProps) {
  return (
    <button
      type="button"
      class="button"
      title={title}
      aria-pressed={isPressed}
      onClick={() => onChange(!isPressed)}
    >
      {isPressed && <Icon name="check" />}
      {label}
    </button>
  );
}

function Presets({ filter, counts }: Required<Omit<FilterBarProps, "owners">>) {
  return (
    <nav class="segments tasks-presets" aria-label="States">
      {presets.map((preset) => {
        const count = counts[preset.label];
        return (
          <a
            key={preset.label}
            href={link("tasks") + queryOf(changed(filter, { states: preset.states }))}
            aria-current={preset === presetOf(filter) ? "true" : undefined}
          >
            {preset.label}
            {count !== undefined && (
              <span class="count number">
                {count < 10_000 ? count.toLocaleString("en") : compact.format(count)}
              </span>
            )}
          </a>
        );
      })}
    </nav>
  );
}

interface ControlProps {
  readonly value: string;
  readonly onChange: (value: string) => void;
}

function Search({ value, onChange }: ControlProps) {
  const input = useRef<HTMLInputElement>(null);
  /** Text that is not in the URL yet. */
  const [typed, setTyped] = useState<string>();
  const apply = useRef(onChange);
  apply.current = onChange;
  useEffect(() => {
    if (typed === undefined) return undefined;
    const timer = setTimeout(() => {
      apply.current(typed);
      setTyped((latest) => (latest === typed ? undefined : latest));
    }, typingPauseMs);
    return () => clearTimeout(timer);
  }, [typed]);
  useKeys({ "/": () => input.current?.focus() });
  return (
    <label class="tasks-search">
      <Icon name="search" />
      <input
        ref={input}
        type="search"
        aria-label="Search tasks"
        placeholder="Search name, command, id…"
        title="Searches ids, names, labels, types, keys, tags, commands and variables, but not logs"
        value={typed ?? value}
        onInput={(event) => setTyped(event.currentTarget.value)}
        onKeyDown={(event) => {
          if (["Enter", "Escape", "ArrowDown"].includes(event.key)) event.currentTarget.blur();
        }}
      />
    </label>
  );
}

interface ChoiceProps extends ControlProps {
  readonly label: string;
  readonly route: "GET /task_type/" | "GET /node/" | "GET /schedule/";
}

/** Chooses among the names that `route` lists. */
function Choice({ route, ...props }: ChoiceProps) {
  const { data = [] } = useQuery(route, {}, { everyMs: 30_000 });
  return <Select {...props} options={data.map(({ name }) => name)} />;
}

function Select(props: Omit<ChoiceProps, "route"> & { readonly options: readonly string[] }) {
  const { label, options, value, onChange } = props;
  const names = new Set([...options, value].filter((name) => name !== ""));
  return (
    <select
      aria-label={label}
      value={value}
      data-set={value !== ""}
      onChange={(event) => onChange(event.currentTarget.value)}
    >
      <option value="">Any {label.toLowerCase()}</option>
      {[...names].map((name) => (
        <option key={name} value={name}>
          {name}
        </option>
      ))}
    </select>
  );
}

function LabelInput({ onAdd }: { readonly onAdd: (label: string) => void }) {
  return (
    <input
      class="tasks-label"
      aria-label="Label"
      placeholder="Label: key=value"
      onChange={({ currentTarget: input }) => {
        if (input.value.trim() !== "") onAdd(input.value.trim());
        input.value = "";
      }}
    />
  );
}
