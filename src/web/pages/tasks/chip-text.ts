import { statesOf } from "./filter.ts";

const timeWords: Readonly<Record<string, string>> = {
  since: "Since",
  until: "Until",
  createdAfter: "Created after",
  createdBefore: "Created before",
  finishedAfter: "Ended after",
  finishedBefore: "Ended before",
};

const valueWords: Readonly<Record<string, string>> = {
  name: "Named",
  label: "Label",
  owner: "Owned by",
  step: "Step",
  node: "On",
  nodes: "On",
  schedule: "Runs of",
  requiredTags: "Tagged",
  parent: "Members of",
  ids: "Id",
};

const dayAndTime = new Intl.DateTimeFormat(undefined, {
  month: "short",
  day: "numeric",
  hour: "2-digit",
  minute: "2-digit",
  hourCycle: "h23",
});

/** A parameter of the filter in words. A value that is not understood is shown as it is. */
export function chipText(name: string, value: string): string {
  const isOn = value === "true" || value === "1";
  if (name === "retried") return isOn ? "Retried" : "Not retried";
  if (name === "members") return isOn ? "With members" : "Without members";
  if (name === "groups") return isOn ? "Only groups" : "Without groups";
  if (name === "mine") return isOn ? "Mine" : "Any owner";
  if (name === "states") return statesText(value);
  if (name in timeWords) return `${timeWords[name]} ${timeText(value)}`;
  const hasIds = name === "parent" || name === "ids";
  const shown = hasIds ? value.replaceAll(/\b(\w{8})-[\da-f-]{27}/g, "$1") : value;
  return `${valueWords[name] ?? name} ${shown}`;
}

function statesText(value: string): string {
  const states = statesOf(value);
  if (states.length === 0) return `State ${value}`;
  if (states.join() === statesOf("ended").join()) return "Ended";
  const words = states.map((state) => (state === "TIMEDOUT" ? "timed out" : state.toLowerCase()));
  const text = new Intl.ListFormat("en-GB", { type: "disjunction" }).format(words);
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** `value` is in Unix seconds or RFC 3339. */
function timeText(value: string): string {
  const time = new Date(/^\d+$/.test(value) ? Number(value) * 1_000 : value);
  return Number.isNaN(time.getTime()) ? value : dayAndTime.format(time);
}
