import { defaultEvents } from "../../src/core/spec/notify-rule.ts";
import { scheduleDefaults } from "../../src/core/spec/schedule-definition.ts";
import { environmentOf } from "../sim/host/program.ts";
import { startVirtualCluster } from "./virtual-cluster.ts";

const second = 1_000;
export const ops = { kind: "webhook", url: "http://127.0.0.1/", format: "json" };
export const notify = { on: defaultEvents, to: ["ops"] };

/** Every node has the channel `ops`, unless `members` says otherwise. */
export async function startNotifying(names: string[], members = {}) {
  const sent = [];
  const tries = [];
  /** The nodes from which the receiver cannot be reached. */
  const broken = new Set<string>();
  /** What the next tries throw. */
  const refusals: Error[] = [];
  /** `refuse` returns what a try throws, if anything. */
  const receiver = { refuse: undefined };
  const courierOf = (sender: string) => ({
    async send(channel, message) {
      tries.push({ ...message, sender, channel });
      const refusal = refusals.shift() ?? receiver.refuse?.(tries.at(-1));
      if (refusal) throw refusal;
      if (broken.has(sender)) throw new Error("the receiver is down");
      sent.push({ ...message, sender });
    },
  });
  const cluster = await startVirtualCluster(
    Object.fromEntries(
      names.map((name) => [
        name,
        { slots: 8, tags: [name], channels: { ops }, courier: courierOf(name), ...members[name] },
      ]),
    ),
  );
  const at = (act, name = "rabbit") => cluster.ask(name, async (control) => act(control));
  const submit = (exit: number, fields = {}, runMs = 10) =>
    cluster.submit("rabbit", runMs, {
      environment: environmentOf(runMs, [exit], false),
      notify,
      ...fields,
    });
  return {
    cluster,
    sent,
    tries,
    broken,
    refusals,
    receiver,
    at,
    submit,
    events: () => sent.map(({ event }): string => event),
    messagesOf: async (id: string, name?: string) =>
      (await at((control) => control.find(id), name)).notifications,
    async run(exit: number, fields = {}) {
      const task = await submit(exit, fields);
      await cluster.pass(2 * second);
      return task;
    },
    async restart(name: string, afterMs = 0) {
      cluster.machines[name].killDaemon();
      await cluster.pass(afterMs);
      await cluster.start(name);
    },
    schedule(fields = {}, exit = 0, name = "job", rule = notify) {
      const environment = environmentOf(10, [exit], false);
      const task = { type: "plain", environment, tags: [], files: [], notify: rule };
      const definition = { ...scheduleDefaults, when: "@every 10s", task, ...fields };
      return at((control) => control.setSchedule(name, { definition }, "test"));
    },
  };
}
