// Chooses the config file, the data directory and the unit of a new installation. The first
// machine in a home has the plain names, and the others have their host names added.
// @see docs/install-reference.md#machines-that-share-a-home

import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";

import { machineConfigName } from "../../../config/find-config-file.ts";
import { isSameMachine, ownerOf, shortName, thisMachine } from "../../../config/machine.ts";
import { storedNodeId } from "../../../config/node-id.ts";
import { formatToml, parseToml } from "../../../config/parse-toml.ts";
import {
  commandPlaces,
  defaultDataDirectory,
  userConfigDirectory,
} from "../../../config/places.ts";
import { orUndefined } from "../../../core/errors.ts";
import { unitHosts } from "../../service/refresh-unit.ts";
import { type Addition, failure, type Place, type Visit } from "../request.ts";
import { type Installation, isOwnUnit, type Layout, readInstallation } from "./installation.ts";
import { daemonOf } from "./processes.ts";

export interface Choice {
  readonly layout: Layout;
  /** What the config file starts with, if it does not exist. */
  readonly seed?: string | undefined;
}

/** They describe one machine, so the copy of a config file for another leaves them out. */
const machineKeys = ["name", "tags", "slots", "sleeps", "wake_on_lan", "advertise"];

/** `running` is the layout of a node that `--self` takes over. @throws INSTALL_FAILED */
export async function chooseLayout(request: Addition & Place, running?: Layout): Promise<Choice> {
  const base = running ?? { variables: process.env as Record<string, string> };
  const usual = await readInstallation(request, base);
  const beside = `${request.prefix}/data`;
  // `uninstall` may have left it there.
  const isBeside = request.isPrefixChosen === true || existsSync(beside);
  const ownData = running?.dataDirectory ?? (isBeside ? beside : undefined);
  const isTakenOver = running !== undefined && isByHand(usual.unitText);
  const isApart = !request.isSystem && !isTakenOver && needsOwnNames(usual, request);
  if (!isTakenOver) assertNoOtherUnit(usual, isApart);
  const layout = { ...base, dataDirectory: ownData };
  return isApart ? withOwnNames({ ...usual, layout }, request, running) : { layout };
}

function withOwnNames(usual: Installation, request: Addition & Place, running?: Layout): Choice {
  const { layout } = usual;
  const places = commandPlaces(process.env);
  const suffix = `-${shortName(thisMachine().name)}`;
  const isOthers = otherOwner(usual, request) !== undefined;
  assertOwnId(usual);
  const keepsData = !isOthers && hasData(usual);
  const configFile =
    running?.configFile?.startsWith(`${dirname(ownConfigFile())}/`) === false
      ? running.configFile
      : ownConfigFile();
  const dataDirectory =
    layout.dataDirectory ??
    (keepsData ? undefined : defaultDataDirectory(process.env, places) + suffix);
  const dropped = isOthers || request.isPrefixChosen ? [...machineKeys, "data"] : machineKeys;
  const seed = copyOf(usual, running ? [] : dropped);
  return { layout: { ...layout, unit: `blanket${suffix}`, configFile, dataDirectory }, seed };
}

function needsOwnNames(usual: Installation, request: Addition & Place): boolean {
  const hosts = unitHosts(usual.unitText ?? "");
  const isOthersUnit =
    hosts.length > 0 && !hosts.some((host) => usual.service.hosts?.includes(host));
  const isFirst = usual.prefix.endsWith("/.local/lib/blanket");
  return (
    request.isPrefixChosen === true ||
    existsSync(ownConfigFile()) ||
    isOthersUnit ||
    otherOwner(usual, request) !== undefined ||
    !(isFirst || hasData(usual))
  );
}

/** Its unit would start on the other machine too, which would take its data for its own. */
function assertOwnId({ config }: Installation): void {
  const owner = ownerOf(config.dataDirectory);
  const here = thisMachine();
  if (owner?.id === undefined || owner.id !== here.id) return;
  if (shortName(owner.name) === shortName(here.name) || daemonOf({ config })) return;
  throw failure(
    `it has the machine id of ${owner.name}, whose home it shares; give it its own id (see machine-id(5)), or use --system.`,
  );
}

function hasData({ config }: Installation): boolean {
  return storedNodeId(config.dataDirectory) !== undefined;
}

function ownConfigFile(): string {
  const directory = userConfigDirectory(process.env, commandPlaces({ HOME: homedir() }));
  return join(directory, "blanket", machineConfigName());
}

function isByHand(unit: string | undefined): boolean {
  return unit?.startsWith("# Written by `blanket service install`") === true && !isOwnUnit(unit);
}

/** A unit without a condition would start here too. */
function assertNoOtherUnit({ unitPath, unitText }: Installation, isApart: boolean): void {
  if (unitText === undefined || unitHosts(unitText).length > 0) return;
  if (!isOwnUnit(unitText))
    throw failure(
      `${unitPath} starts another installation; run \`blanket add --self\` where its node runs, or disable and delete it.`,
    );
  if (isApart)
    throw failure(
      `${unitPath} would start another machine's node here; run \`blanket upgrade\` for that machine first. If this machine was only renamed, delete ~/.local/lib/blanket/machine.`,
    );
}

/** The name of the other machine whose data directory the node would use. */
export function otherOwner(site: Installation, request: Addition & Place): string | undefined {
  const { dataDirectory } = site.config;
  if (daemonOf(site)) return undefined;
  const [owner, here, id] = [ownerOf(dataDirectory), thisMachine(), storedNodeId(dataDirectory)];
  if (owner === undefined) return id && unrecordedOwner(site, request, id);
  if (!isSameMachine(owner, here)) return owner.name;
  // Clones of one image have one machine id.
  const isAlive = request.members?.some((each) => each.id === id && each.state === "alive");
  return isAlive && owner.name !== here.name ? owner.name : undefined;
}

/** For a data directory without `machine.json`, the cluster's name for the node decides. */
function unrecordedOwner(
  { config: { name }, current, isSystem }: Installation,
  { members, settings, token, destination }: Addition & Visit,
  id: string,
): string | undefined {
  const isInstalled = existsSync(current);
  // With `--new`, there is no cluster to ask.
  const isFounding = token === undefined && destination !== undefined;
  if (isFounding && !isSystem && !isInstalled) return "that last used it";
  const member = members?.find((each) => each.id === id);
  const isOwn = [name, settings["name"], shortName(thisMachine().name)].includes(member?.name);
  return isOwn && (member?.state !== "alive" || isInstalled) ? undefined : member?.name;
}

function copyOf({ configFile, current }: Installation, dropped: readonly string[]) {
  const reading = orUndefined(() => parseToml(readFileSync(configFile)));
  if (reading?.kind !== "document") return undefined;
  const kept = Object.entries(reading.document).filter(([key]) => !dropped.includes(key));
  const text = formatToml(Object.fromEntries(kept)).trimStart();
  // The shipped types of another machine's installation may go away.
  const own = text.replace(/"[^"]*\/current\/task-types"/, () =>
    JSON.stringify(`${current}/task-types`),
  );
  return `# This machine reads this file instead of ${configFile}.\n${own}`;
}
