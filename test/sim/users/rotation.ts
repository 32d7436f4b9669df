import {
  knownSecrets,
  newestGeneration,
  validSecrets,
  withJoinSecret,
} from "../../../src/core/access/keyring.ts";
import type { Rotation } from "../../../src/core/membership/node-view.ts";
import { knowsWay } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";
import { Finding } from "../judge/finding.ts";
import type { World } from "../world.ts";
import type { Client } from "./client.ts";

/** Runs `blanket token rotate` on a machine, and checks the result against every disk. */
export function rotate(
  world: World,
  client: Client,
  machine: Machine,
  done: (rotation: Rotation) => void = () => undefined,
): void {
  const before = machine.disk().keyring;
  const disks = new Map(world.machines.map(({ name, disk }) => [name, disk()]));

  function faultOf({ nodes, interrupted }: Rotation): string | undefined {
    for (const { name, disk } of world.machines) {
      if (disk() !== disks.get(name)) continue;
      const { keyring } = disk();
      const isOldValid = validSecrets(keyring).some((each) => knownSecrets(before).includes(each));
      if (nodes.includes(name) && isOldValid) return `${name} still accepts an older secret`;
      if (interrupted.includes(name) && newestGeneration(keyring) <= newestGeneration(before)) {
        return `${name} has not stored the new secret`;
      }
    }
    return undefined;
  }

  client.ask(
    machine,
    ["rotate", "secret"],
    (control) => control.rotateSecret(),
    (rotation) => {
      world.trace.count(machine.name, "rotated", () => JSON.stringify(rotation));
      const fault = faultOf(rotation);
      if (fault === undefined) return done(rotation);
      world.judge.find(new Finding("safety", `${machine.name} reports a rotation, but ${fault}`));
    },
  );
}

/**
 * Restarts the machines that missed a rotation with a new join token. Returns what is still
 * unsettled: at rest, all machines use one secret.
 */
export function rejoinLockedOut(world: World): string | undefined {
  const { machines, trace } = world;
  const [newest] = machines
    .map(({ disk }) => disk().keyring.active)
    .toSorted((a, b) => b.generation - a.generation || (a.secret < b.secret ? 1 : -1));
  if (newest === undefined) return undefined;
  const hasSwitched = ({ disk }: Machine) => disk().keyring.active.secret === newest.secret;
  // Those that have revoked its secret cannot dial it, so it must know the address of one.
  const canCatchUp = (machine: Machine) =>
    knownSecrets(machine.disk().keyring).includes(newest.secret) &&
    machines.some((other) => hasSwitched(other) && knowsWay(world, machine, other));
  for (const machine of machines) {
    if (hasSwitched(machine) || canCatchUp(machine)) continue;
    const { name, disk, killDaemon } = machine;
    trace.count(name, "rejoins with a new token");
    killDaemon();
    disk().keyring = withJoinSecret(disk().keyring, newest);
  }
  const behind = machines.find((machine) => !hasSwitched(machine));
  return behind && `${behind.name} has not switched to the newest cluster secret`;
}
