import { isSharedPort, portNameOf, unshared } from "../core/resources/ports.ts";

/** One text for each port, such as `web at otter:24817 (shared with colleagues)`. */
export function portTexts(
  ports: readonly string[] = [],
  addresses: Readonly<Record<string, string>> = {},
): readonly string[] {
  return ports.map((port) => {
    const name = portNameOf(port);
    const text = Object.hasOwn(addresses, name) ? `${name} at ${addresses[name]}` : unshared(port);
    return isSharedPort(port) ? `${text} (shared with colleagues)` : text;
  });
}
