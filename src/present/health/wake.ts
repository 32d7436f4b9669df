// Waking a machine, and keeping it awake. @see docs/wake.md

import type { Finding } from "../../core/health/finding.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { describeWake, type WakeView } from "../../core/membership/wake.ts";
import { findingOn } from "./finding.ts";

/** They hold whether the machine is on or off. */
export function wakeFindings(node: NodeView, now: number): readonly Finding[] {
  const { name, wakeOnLan, inhibitorProblem } = node;
  const problems = [
    wakeOnLan && wakeProblem(node, wakeOnLan, now),
    inhibitorProblem &&
      `${name} may fall asleep during a task: ${inhibitorProblem}; if access is denied, allow the action org.freedesktop.login1.inhibit-block-sleep with a polkit rule there, as in docs/wake.md#stay-awake`,
  ];
  const finding = findingOn("node", name);
  const warnings = problems.flatMap((text) => (text ? finding("warning", "peers", text) : []));
  if (wakeOnLan?.state !== "ready" && wakeOnLan?.state !== "waking") return warnings;
  const verb = wakeOnLan.state === "ready" ? "can wake" : "is waking";
  return [finding("ok", "peers", `${name}: ${wakeOnLan.sender} ${verb} it`), ...warnings];
}

function wakeProblem(
  { name, evidence }: NodeView,
  view: WakeView,
  now: number,
): string | undefined {
  const { interfaces, state } = view;
  if (interfaces.length === 0)
    return `${name} cannot be woken, because it has no wired interface with an IPv4 address; plug in a cable, or remove wake_on_lan from its config`;
  const problem = `${name} ${describeWake(view, now)}`;
  switch (state) {
    case "ready":
    case "waking":
      return undefined;
    // The machine itself also sees this whenever the others are merely out of reach.
    case "no-sender":
      if (evidence === "self") return undefined;
      return `${problem}; it needs a node of this version in ${interfaces.map(({ cidr }) => cidr).join(" or ")}`;
    case "no-answer":
      return `${problem}; check its power and cable, that its firmware allows Wake-on-LAN, that ethtool shows "Wake-on: g" for ${interfaces.map(({ mac }) => mac).join(" or ")}, and that its node starts at boot`;
    case "took-nothing":
      return `${problem}; turn it on, and ask blanket why about a waiting task`;
  }
}
