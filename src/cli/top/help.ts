import { span, styles, type Line } from "./styled.ts";

const sections = {
  Move: [
    ["↑ ↓  j k", "one row or line"],
    ["PgUp PgDn", "one page (also Ctrl-B, Ctrl-F and Space)"],
    ["g G", "first and last; in a log, G follows new output"],
    ["1 2 3  Tab ← →", "switch tabs"],
  ],
  Look: [
    ["Enter", "open a log, a group, a node's tasks or a schedule's runs"],
    ["d", "show all details"],
    ["/", "filter rows or lines; Enter searches all tasks"],
    ["s", "show all, active, failed or ended tasks"],
    ["Esc", "clear the filter, or go back"],
  ],
  "Change (confirm with y)": [
    ["c", "cancel a task; cordon or uncordon a node"],
    ["r", "retry a task; run a schedule now"],
    ["p", "pause or resume a task or a schedule"],
  ],
  Leave: [
    ["q  Ctrl-C", "quit"],
    ["Ctrl-Z", "suspend"],
  ],
} as const;

export const helpLines: readonly Line[] = Object.entries(sections).flatMap(([title, keys]) => [
  [span(` ${title}`, styles.bold)],
  ...keys.map(([key, effect]) => [span(`   ${key.padEnd(16)}`, styles.accent), span(effect)]),
]);
