import type { NodeId } from "../../../src/core/ids.ts";
import type { ChannelConfig } from "../../../src/core/notify/channel.ts";
import type { Capacity } from "../../../src/core/resources/room.ts";
import type { NodeRetention } from "../../../src/core/spec/retention.ts";
import type { EngineOptions, EnginePorts } from "../../../src/engine/base/ports.ts";
import type { Accounts } from "../../../src/ports/accounts.ts";
import type { Clock } from "../../../src/ports/clock.ts";
import type { Courier } from "../../../src/ports/courier.ts";
import type { Driver } from "../../../src/ports/driver.ts";
import type { Files } from "../../../src/ports/files.ts";
import type { Runner } from "../../../src/ports/runner.ts";
import type { StoreOperation } from "../../../src/ports/store.ts";
import type { SimType } from "../types.ts";
import type { SimDisk } from "./sim-disk.ts";
import type { Transfers } from "./sim-transfers.ts";

type Policy = "hasGpuSlots" | "gpusPerOwner" | "fairShare" | "timeoutMsMax" | "confinesTasks";
type Sleep = "sleeps" | "wakeOnLan";
type Trait = "hasAccounts" | "strictEnvironment" | "acceptClusterTypes" | "gpuBusyMemoryBytes";

export interface MachineOptions extends Pick<EngineOptions, Policy | Trait | Sleep> {
  readonly name: string;
  readonly types: readonly SimType[];
  readonly tags: readonly string[];
  readonly slots: number;
  readonly gpus?: EnginePorts["gpus"];
  readonly power?: EnginePorts["power"];
  /** The identity that the next daemon has replaced after damage. */
  readonly formerId?: (() => NodeId | undefined) | undefined;
  readonly accounts?: Accounts;
  readonly capacity?: Capacity | undefined;
  readonly retention?: NodeRetention;
  readonly channels?: Readonly<Record<string, ChannelConfig>>;
  readonly courier?: Courier;
  readonly publish?: (channel: string, outcomes: readonly object[]) => Promise<void>;
  /** Opens the configured drivers, at each start of the daemon. */
  readonly drivers?: ((clock: Clock, runner: Runner) => readonly Driver[]) | undefined;
  readonly transfers?: Transfers | undefined;
  /** Wraps the files of each daemon. */
  readonly wrapFiles?: ((files: Files, disk: SimDisk) => Files) | undefined;
  readonly chainEpochsMax?: number | undefined;
  readonly borrowing?: Pick<EngineOptions, "temporary" | "allocations" | "name">;
  /** How wrong its wall clock is, and how fast its steady one. */
  readonly aheadMs: number;
  readonly clockRate: number;
  /** Where this one is told to look for other nodes; nowhere, if it founds the cluster. */
  readonly seeds: (self: NodeId) => readonly string[];
  readonly asStored: (operation: StoreOperation) => StoreOperation;
}
