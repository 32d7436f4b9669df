import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";

/** A package of this checkout, as npm has installed it. */
interface Installed {
  readonly directory: string;
  readonly manifest: { readonly name: string; readonly version: string };
}

/**
 * A registry of all that is installed in `checkout`, so that npm can install it elsewhere without
 * a network. Returns its URL, and ends it.
 */
export async function startRegistry(
  checkout: string,
): Promise<{ readonly url: string; stop(): void }> {
  const packages = installedIn(checkout);
  const server = createServer((request, response) => {
    const path = decodeURIComponent(request.url ?? "").slice(1);
    const archived = packages.find((each) => path === archiveOf(each));
    if (archived !== undefined) return void sendArchive(archived.directory, response);
    const versions = packages.filter(({ manifest }) => manifest.name === path);
    response.statusCode = versions.length === 0 ? 404 : 200;
    response.setHeader("content-type", "application/json");
    return response.end(JSON.stringify(document(path, versions, urlOf())));
  });
  const urlOf = () => `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    url: urlOf(),
    stop() {
      server.close();
      server.closeAllConnections();
    },
  };
}

function installedIn(checkout: string): readonly Installed[] {
  const { packages } = JSON.parse(
    readFileSync(join(checkout, "node_modules/.package-lock.json"), "utf8"),
  ) as { packages: Readonly<Record<string, object>> };
  const files = Object.keys(packages).map((path) => join(checkout, path, "package.json"));
  return globSync(files).map((file) => ({
    directory: dirname(file),
    manifest: JSON.parse(readFileSync(file, "utf8")) as Installed["manifest"],
  }));
}

function archiveOf({ manifest: { name, version } }: Installed): string {
  return `${name}/-/${version}.tgz`;
}

/** What npm asks for first: all versions, and where each can be had. */
function document(name: string, installed: readonly Installed[], url: string): object {
  const versions = installed.map((each) => {
    const dist = { tarball: `${url}/${archiveOf(each)}` };
    return [each.manifest.version, { ...each.manifest, dist }] as const;
  });
  return {
    name,
    "dist-tags": { latest: versions.at(-1)?.[0] },
    versions: Object.fromEntries(versions),
  };
}

async function sendArchive(directory: string, response: ServerResponse): Promise<void> {
  const args = [
    "-c",
    "-C",
    directory,
    "--exclude=./node_modules",
    "--transform=s,^\\.,package,",
    ".",
  ];
  const tar = spawn("tar", args, { stdio: ["ignore", "pipe", "inherit"] });
  tar.stdout.pipe(response);
  await once(tar, "exit");
}
