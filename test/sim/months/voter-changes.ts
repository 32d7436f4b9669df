/**
 * Changes the voters of a running schedule as often as the argument says. Prints, as JSON, the
 * size of its stored record after each change. `npm run bench:cluster` runs it.
 */
import { encodeRecord } from "../../../src/contract/records/records.ts";
import { namedId } from "../../../src/core/named/named.ts";
import { votersOf } from "../../../src/core/record/record.ts";
import { sha256 } from "../../../src/node/sha256.ts";
import { startVirtualCluster } from "../../support/virtual-cluster.ts";
import { definitionOf } from "../users/schedules.ts";

const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {}, heron: {} });
const { machines, ask, until } = cluster;
const id = namedId(sha256, "schedule", "backup");
const stored = () => machines.rabbit.disk().get("task", id);
const isVoter = ({ nodeId }) => votersOf(stored()).includes(nodeId());

const definition = definitionOf("a", { when: "@every 10s" });
await ask("rabbit", (control) => control.setSchedule("backup", { definition }, "local"));
const sizes: number[] = [];
while (sizes.length < Number(process.argv[2])) {
  await until("it has three voters", async () => votersOf(stored()).length === 3);
  const leaver = Object.values(machines).findLast(isVoter);
  await ask("rabbit", (control) => control.evacuate([leaver.name]));
  await until(`change ${sizes.length + 1} is decided`, async () => !isVoter(leaver));
  await ask("rabbit", (control) => control.cordon(leaver.name, false));
  sizes.push(encodeRecord("task", stored()).length);
}

const starts = () => Object.keys(machines).reduce((sum, name) => sum + cluster.starts(name), 0);
const startsBefore = starts();
await until("the schedule still runs", async () => starts() > startsBefore);
console.log(JSON.stringify(sizes));
