import { join } from "node:path";

import type { RunUser } from "../../contract/keeper/as-user.ts";
import type { ContainerRuntime } from "../../core/driver/container.ts";

/** A runtime that this node has. */
export interface Runtime {
  readonly name: ContainerRuntime;
  /** The absolute path of its client. */
  readonly program: string;
}

/** The node that runs containers. */
export interface Host {
  readonly nodeId: string;
  /** Holds the driver's files. It exists only after the node has run a container. */
  readonly directory: string;
  /** The daemon's own environment, which configures the runtimes. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly allowedMounts: readonly string[];
  readonly taskUser: RunUser | undefined;
  /** The name of the user who runs tasks, if that has one. */
  readonly userName?: string | undefined;
  readonly enforcesLimits: boolean;
}

/**
 * The name of an attempt's container and of its files. The node's part keeps apart two clusters on
 * one machine, in which the same key gives the same task id.
 */
export function containerName({ nodeId }: Host, id: string, attempt: number): string {
  return `blanket-${id}-${attempt}-${nodeId.slice(-8)}`.replaceAll(/[^\w.-]/g, "_");
}

/** The host's side of the file that the entry script writes. */
export function reportFile({ directory }: Host, container: string): string {
  return join(directory, container, "report");
}

export function variablesOf({ environment }: Host, names: RegExp): Record<string, string> {
  return Object.fromEntries(
    Object.entries(environment).flatMap(([name, value]) =>
      value !== undefined && names.test(name) ? [[name, value]] : [],
    ),
  );
}

/** Docker's client writes the container's id there before it starts the container. */
export function idFile({ directory }: Host, container: string): string {
  return join(directory, container, "id");
}
