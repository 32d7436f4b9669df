import { commandGroups } from "../command-table.ts";
import { outlineOf, type Outlines } from "./outline.ts";

/** Loads every command, which is slow. At run time, use `readOutlines` instead. */
export async function makeOutlines(): Promise<Outlines> {
  const entries = Object.entries(commandGroups).flatMap(([group, commands]) =>
    Object.entries(commands).map(
      async ([id, load]) => [id, outlineOf(id, group, await load())] as const,
    ),
  );
  return Object.fromEntries(await Promise.all(entries));
}
