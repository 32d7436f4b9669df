import type { Control } from "../../../src/ports/control/control.ts";
import { hookSecret, signed } from "../../support/hooks.ts";
import { environmentOf } from "../host/program.ts";
import { hookedToml } from "../types.ts";
import type { World } from "../world.ts";
import type { Client } from "./client.ts";

interface HookEvent {
  readonly order: string;
  readonly request: ReturnType<typeof signed>;
  /** How many disks had been lost before its first delivery. */
  readonly disksLost: number;
}

/**
 * Returns an action that sets up a hook, and from then on delivers events to it. A sender that gets
 * no answer delivers again, so each event goes to several nodes, and some again later.
 */
export function createHookSender(
  world: World,
  client: Client,
  onTask: (task: { readonly id: string; readonly order: string }) => void,
): () => void {
  const { chance, history, judge, machines, trace } = world;
  const events: HookEvent[] = [];
  let isApplied = false;

  async function apply(control: Control): Promise<void> {
    await control.setSecret("GIT_HOOK", hookSecret, "operator");
    await control.applyType({ name: "hooked", toml: hookedToml }, "operator");
  }

  function nextEvent(): HookEvent {
    // As with any key, a lost disk may have had the only record of an event.
    const recent = events.slice(-10).filter(({ disksLost }) => disksLost === history.disksLost);
    if (recent.length > 0 && chance.holds(0.4)) return chance.pick(recent);
    const order = `event-${events.length + 1}`;
    const program = environmentOf(5 + chance.below(2_000), [Number(chance.holds(0.3))], false);
    const request = signed({ TYPE: "hooked", ORDER: order, ...program });
    const event = { order, request, disksLost: history.disksLost };
    events.push(event);
    return event;
  }

  function deliver({ order, request }: HookEvent): void {
    for (const machine of [chance.pick(machines), ...machines.filter(() => chance.holds(0.4))]) {
      client.ask(
        machine,
        ["deliver", order],
        (control) => control.deliver("push", request),
        (result, question) => {
          trace.count(machine.name, `delivery ${result.outcome}`, () => `${order} ${result.task}`);
          judge.delivered(question, order, result);
          if (result.outcome === "started") onTask({ id: result.task, order });
        },
      );
    }
  }

  return () => {
    // It is set up again now and then, because its records can be lost.
    if (isApplied && chance.holds(0.95)) return deliver(nextEvent());
    client.ask(chance.pick(machines), ["apply", "hooked"], apply, () => (isApplied = true));
  };
}
