import { readdirSync } from "node:fs";

import type { Route } from "../../src/contract/rest/route.ts";

const folder = new URL("../../src/contract/routes/", import.meta.url);

/** Every route that a module of the contract exports: a new one is among them by itself. */
export async function contractRoutes(): Promise<readonly Route[]> {
  const files = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((file) =>
    file.endsWith(".ts"),
  );
  const modules = await Promise.all(
    files.map((file) => import(new URL(file, folder).href) as Promise<object>),
  );
  return modules.flatMap((module) => Object.values(module) as unknown[]).filter(isRoute);
}

function isRoute(value: unknown): value is Route {
  return typeof value === "object" && value !== null && "method" in value && "path" in value;
}
