import type { HookView } from "../../core/hook/hook.ts";
import { age } from "../../present/times.ts";
import { shortId } from "./short-id.ts";
import { type ListScreen, renderTable } from "./table.ts";

/** For each hook, on a terminal. */
const deliveriesShownMax = 10;

export function renderHooks(hooks: readonly HookView[], screen: ListScreen): string {
  const table = renderTable(
    ["HOOK", "TYPE", "VERIFY", "SECRET", "STATE"],
    hooks.map((hook) => [hook.name, hook.type, hook.verify, hook.secret, hook.problem ?? "ready"]),
    screen,
  );
  const count = screen.columns === undefined ? Infinity : deliveriesShownMax;
  const rows = hooks
    .flatMap(({ deliveries }) => deliveries.slice(0, count))
    .map(({ hook, at, node, outcome, task, reason }) => {
      return [hook, age(at, screen.now), node, outcome, shortId(task ?? "-"), reason ?? "-"];
    });
  if (rows.length === 0) return `${table}\nno recent deliveries\n`;
  const headings = ["HOOK", "AGE", "NODE", "OUTCOME", "TASK", "REASON"];
  const isCut = hooks.some(({ deliveries }) => deliveries.length > count);
  const more = isCut ? `showing the latest ${count} of each hook (-o wide for all)\n` : "";
  return `${table}\n${renderTable(headings, rows, screen)}${more}`;
}
