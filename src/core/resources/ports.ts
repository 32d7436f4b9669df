// A task's ports: `web` asks for any free one, and `web=8888` for that one. A port that is taken
// counts as a resource of which every node has one. With `:shared` at its end, callers who may not
// enter the task can still reach that port.

import { limits } from "../limits.ts";

type Numbers = Readonly<Record<string, number>>;

const portPattern = /^([A-Za-z][\w-]{0,31})(?:=([1-9]\d{0,4}))?(?::shared)?$/;
const sharedSuffix = ":shared";
const resourcePrefix = "port:";
/** Below the ports that Linux gives to outgoing connections. */
const freePorts = { first: 20_000, count: 10_000 };

export function portsProblem(ports: readonly string[]): string | undefined {
  if (ports.length > limits.portsMax) return `a task can have at most ${limits.portsMax} ports`;
  const seen = new Set<string | number>();
  for (const port of ports) {
    const [name, number] = partsOf(port);
    if (!portPattern.test(port) || number > 0xff_ff) {
      return `the port ${JSON.stringify(port.slice(0, 80))} is not valid; use a name such as web, or a name and a number such as web=8888, and add :shared to let colleagues reach it`;
    }
    if (seen.has(variableOf(name)) || seen.has(number)) return `the port ${port} is listed twice`;
    seen.add(variableOf(name)).add(number || "");
  }
  return undefined;
}

/** Undefined for any other text, such as a port's name, which starts with a letter. */
export function portNumberOf(text: string): number | undefined {
  return /^[1-9]\d{0,4}$/.test(text) && Number(text) <= 0xff_ff ? Number(text) : undefined;
}

function partsOf(port: string): readonly [name: string, fixed: number] {
  const [name = "", fixed = 0] = unshared(port).split("=");
  return [name, Number(fixed)];
}

export function portNameOf(port: string): string {
  return partsOf(port)[0];
}

export function isSharedPort(port: string): boolean {
  return port.endsWith(sharedSuffix);
}

export function unshared(port: string): string {
  return isSharedPort(port) ? port.slice(0, -sharedSuffix.length) : port;
}

export function sharedPortNames(ports: readonly string[] = []): readonly string[] {
  return ports.filter(isSharedPort).map(portNameOf);
}

/** The ports as others see them: only the shared ones, without their numbers. */
export function publicPorts(ports: readonly string[] = []): readonly string[] {
  return sharedPortNames(ports).map((name) => name + sharedSuffix);
}

/** Whether two lists ask for the same ports, shared or not. */
export function areSamePorts(a: readonly string[], b: readonly string[]): boolean {
  return a.map(unshared).toSorted().join() === b.map(unshared).toSorted().join();
}

function variableOf(name: string): string {
  return `PORT_${name.toUpperCase().replaceAll("-", "_")}`;
}

export function portVariables(ports: Numbers = {}, prefix = ""): Record<string, string> {
  return Object.fromEntries(
    Object.entries(ports).map(([name, number]) => [prefix + variableOf(name), String(number)]),
  );
}

export function isPortResource(name: string): boolean {
  return name.startsWith(resourcePrefix);
}

export function portResources(numbers: readonly number[]): Numbers {
  return Object.fromEntries(numbers.map((number) => [`${resourcePrefix}${number}`, 1]));
}

export function fixedPorts(ports: readonly string[] = []): readonly number[] {
  return ports.map((port) => partsOf(port)[1]).filter((number) => number > 0);
}

/** The numbers by name. `used` is what the node's tasks have, and `listening` what others have. */
export function choosePorts(
  ports: readonly string[],
  { used, listening }: { readonly used: Numbers; readonly listening: readonly number[] },
  random01: number,
): Numbers {
  const taken = { ...used, ...portResources([...listening, ...fixedPorts(ports)]) };
  const start = Math.floor(random01 * freePorts.count);
  let tries = 0;
  function next(): number {
    const number = freePorts.first + ((start + tries) % freePorts.count);
    tries += 1;
    return number;
  }
  function free(): number {
    let number = next();
    while (`${resourcePrefix}${number}` in taken && tries < freePorts.count) number = next();
    return number;
  }
  return Object.fromEntries(ports.map(partsOf).map(([name, fixed]) => [name, fixed || free()]));
}
