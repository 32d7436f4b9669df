import { posix } from "node:path";

import { containerOptionNames as keys } from "../../core/driver/choice.ts";
import type { DriverOption, DriverOptions } from "../../core/driver/options.ts";
import { adviseOnSize, parseSize } from "../../core/input/size.ts";

/** A request that cannot become a container. The message is the task's reason. */
export class Refusal extends Error {}

export interface Mount {
  readonly source: string;
  readonly target: string;
  readonly isReadOnly: boolean;
}

export interface ContainerOptions {
  readonly image: string;
  readonly pull: string;
  readonly network: string | undefined;
  readonly user: string | undefined;
  readonly mounts: readonly Mount[];
  readonly shmBytes: number | undefined;
}

/** No value may look like an option, or reach into another container or namespace. */
const forms = {
  image: [/^[\w/][\w./:@+-]*$/, "an image name, such as python:3.12"],
  pull: [/^(?:missing|always|never)$/, "missing, always or never"],
  network: [/^\w[\w.-]*$/, "the name of a network, such as host or none"],
  user: [/^\w[\w.-]*(?::\w[\w.-]*)?$/, "USER or USER:GROUP, as names or numbers"],
} as const;

/** A person's image may be any path, because it is made absolute. */
const personForms = { ...forms, image: [/^[^-]/, forms.image[1]] } as const;

/** Checks the type's table with the task's options on top. @throws Refusal */
export function readOptions(options: DriverOptions, { isPerson = false } = {}): ContainerOptions {
  const unknown = Object.keys(options).find((key) => !keys.includes(key));
  if (unknown !== undefined) {
    throw new Refusal(`${quoted(unknown)} is not a container option; use ${keys.join(", ")}.`);
  }
  const read = (key: keyof typeof forms): string | undefined => {
    const value = options[key];
    const [form, advice] = (isPerson ? personForms : forms)[key];
    if (value === undefined || (typeof value === "string" && form.test(value))) return value;
    throw new Refusal(`The container's ${key} must be ${advice}, not ${quoted(value)}.`);
  };
  const image = read("image");
  if (image === undefined) {
    throw new Refusal("The task has no image; pass --image, or set image in [container].");
  }
  return {
    image,
    pull: read("pull") ?? "missing",
    network: read("network"),
    user: read("user"),
    mounts: [options["mounts"] ?? []].flat().map(readMount),
    shmBytes: options["shm_size"] === undefined ? undefined : readShmSize(options["shm_size"]),
  };
}

function readShmSize(value: DriverOption): number {
  const text = typeof value === "string" ? value : JSON.stringify(value);
  const bytes = parseSize(text);
  if (bytes !== undefined && bytes > 0) return bytes;
  throw new Refusal(
    `The container's shm_size ${quoted(value)} is not valid: ${adviseOnSize(text)}.`,
  );
}

function readMount(value: DriverOption): Mount {
  const form = /^(\/[^:,"\p{Cc}]*)(?::(\/[^:,"\p{Cc}]*))?(?::(ro|rw))?$/u;
  const [, source, target = source, mode] = (typeof value === "string" && form.exec(value)) || [];
  if (source === undefined || target === undefined) {
    throw new Refusal(
      `A mount must be SOURCE[:TARGET][:ro], with absolute paths that contain no comma, colon or double quote, not ${quoted(value)}.`,
    );
  }
  return { source, target: posix.resolve(target), isReadOnly: mode === "ro" };
}

export function quoted(value: DriverOption): string {
  return JSON.stringify(value).slice(0, 200);
}
