import { pack } from "../../../src/contract/records/message-pack.ts";
import { epochOf } from "../../../src/core/record/chain.ts";
import type { TableName } from "../../../src/core/store/tables.ts";
import { countEntries, type Sizes } from "./census.ts";
import { largestRecord } from "./growth.ts";
import { dayMs, startSite, work } from "./workload.ts";

export interface Plan {
  /** From the start of one shift to the start of the next. */
  readonly shiftDays: number;
  readonly leavesTombstones: boolean;
}

/** For schedules to tick, and for leases to expire. */
const idleMs = 10_000;
/** Enough for the nodes to reconnect, catch up on schedules and delete what has expired. */
const wakeMs = 15_000;

/**
 * An idle day costs over two minutes of CPU time, so all machines are suspended between shifts.
 * Their wall and monotonic clocks go on, and no daemon loses its memory.
 */
export async function startShifts({ shiftDays, leavesTombstones }: Plan) {
  const site = await startSite(leavesTombstones);
  const machines = Object.values(site.machines);
  const { rabbit } = site.machines;
  const startedAt = rabbit.clock.now();
  let shift = 0;

  return {
    async run(shifts: number): Promise<void> {
      for (const last = shift + shifts; shift < last;) {
        shift += 1;
        await work(site, shift);
        await site.pass(idleMs);
        for (const machine of machines) machine.suspend();
        await site.pass(startedAt + shift * shiftDays * dayMs - rabbit.clock.now());
        for (const machine of machines) machine.resume();
        await site.pass(wakeMs);
      }
    },
    async measure(): Promise<Sizes> {
      if (rabbit.daemons() !== 1) throw new Error("the measured node has restarted");
      // An outdated member view would hold a second list of contacts in only some samples.
      await site.ask("rabbit", (control) => control.nodes());
      return new Map([...(await countStored(rabbit)), ...countEntries([...site.roots])]);
    },
    days: () => shift * shiftDays,
    commands: () => machines.reduce((sum, { name }) => sum + site.starts(name), 0),
  };
}

/** A value can grow as well as the number of keys, so its fields are counted too. */
async function countStored(machine): Promise<Sizes> {
  const sizes: Sizes = new Map([
    ["task directories", (await machine.files().ids()).length],
    ["uploads", machine.files().blobs().length],
  ]);
  const tables: TableName[] = [];
  machine.disk().backUp()({ fill: (all) => tables.push(...all.map(([name]) => name)) });
  for (const table of tables) {
    const stored = machine.disk().rows(table);
    const rows = stored.filter(
      ([, value]) => table !== "register" || !isFormerVote(machine, value),
    );
    if (table === "register") sizes.set("former votes", stored.length - rows.length);
    sizes.set(`${table} keys`, rows.length);
    sizes.set(`${table} fields`, countFields(rows.map(([, value]) => value)));
  }
  const bytes = machine
    .disk()
    .rows("task")
    .map(([, record]) => pack(record).length);
  return sizes.set(largestRecord, Math.max(...bytes));
}

/** A vote in an earlier epoch of a record that still exists. */
function isFormerVote(machine, { id, epoch }): boolean {
  const record = machine.disk().get("task", id);
  return record !== undefined && epoch < epochOf(record);
}

function countFields(value: unknown): number {
  if (typeof value !== "object" || value === null) return 0;
  return Object.values(value).reduce((sum, field) => sum + 1 + countFields(field), 0);
}
