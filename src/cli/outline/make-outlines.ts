import { commandGroups, subcommands } from "../command-table.ts";
import { outlineOf, type Outline, type Outlines } from "./outline.ts";

/** Loads every command, which is slow. At run time, use `readOutlines` instead. */
export async function makeOutlines(): Promise<Outlines> {
  const entries = Object.entries(commandGroups).flatMap(([group, commands]) =>
    Object.entries(commands).map(
      async ([id, load]) =>
        [id, await withSubcommands(id, outlineOf(id, group, await load()))] as const,
    ),
  );
  return Object.fromEntries(await Promise.all(entries));
}

async function withSubcommands(parent: string, outline: Outline): Promise<Outline> {
  const entries = Object.entries(subcommands)
    .filter(([id]) => id.startsWith(`${parent} `))
    .map(
      async ([id, load]) =>
        [id.slice(parent.length + 1), outlineOf(id, outline.group, await load())] as const,
    );
  if (entries.length === 0) return outline;
  return { ...outline, subcommands: Object.fromEntries(await Promise.all(entries)) };
}
