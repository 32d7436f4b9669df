import { defaultUrl } from "../../client/base-url.ts";
import type { NodeGreeting } from "../../contract/config/config.ts";
import {
  peerAddressOf,
  reachableAddresses,
  showPeerAddress,
} from "../../contract/config/peer-address.ts";
import { isLoopback } from "../../core/membership/addresses.ts";
import { countText } from "../../present/count.ts";
import type { Screen } from "./table.ts";
import { fit } from "./width.ts";

/** The startup banner. Tags are truncated to fit the terminal, and `home` is shown as `~`. */
export function renderGreeting(
  greeting: NodeGreeting,
  { columns }: Pick<Screen, "columns">,
  home: string | undefined,
): string {
  const { name, version, url, members, brokenTaskTypes, resumed } = greeting;
  const [peer] = reachableAddresses(greeting.peerAddresses).map(peerAddressOf);
  const cluster = members === undefined ? "joining a cluster" : `cluster of ${members}`;
  const lines = [
    `blanket ${version} · node ${name} · ${cluster}`,
    `REST   ${url}   (API docs: /docs)`,
    ...(greeting.hasWebUi ? [`web    ${url}/ui/`] : []),
  ];
  if (peer !== undefined) {
    const place = shortPath(greeting.dataDirectory, home);
    lines.push(`peers  ${showPeerAddress(peer)}, Noise, secret from ${place}`);
  }
  lines.push(fit(`runs   ${runsText(greeting)}`, columns ?? Infinity));
  if (brokenTaskTypes.length > 0) {
    const names = brokenTaskTypes.join(", ");
    lines.push(`broken ${names} failed to load (blanket validate${where(url)})`);
  }
  if (resumed.running + resumed.waiting > 0) {
    lines.push(
      `found  ${countText(resumed.running)} running and ${countText(resumed.waiting)} waiting from the previous run`,
    );
  }
  lines.push(`Try it in another terminal: blanket run${where(url)} --follow -- echo hello`);
  if (peer !== undefined && !isLoopback(peer.host)) {
    const token = `blanket token${where(url)}`;
    lines.push(`To add a machine, run \`${token}\` here and \`blanket node --join TOKEN\` there.`);
  }
  return lines.map((line) => `${line}\n`).join("");
}

function runsText({ slots, slotsMin, tags, taskTypes }: NodeGreeting): string {
  const types = `${taskTypes} task ${taskTypes === 1 ? "type" : "types"}`;
  if (slots === 0) return `nothing (0 slots) · ${types}`;
  const range = slotsMin === undefined ? slots : `${slotsMin} to ${slots}`;
  return `${range} ${slots === 1 ? "slot" : "slots"} · ${types} · tags ${tags.join(" ")}`;
}

function shortPath(path: string, home: string | undefined): string {
  return home && path.startsWith(`${home}/`) ? `~${path.slice(home.length)}` : path;
}

/** The flag that other commands need to reach this node. */
function where(url: string): string {
  return url === defaultUrl ? "" : ` -u ${url}`;
}

/** The shutdown message, which explains what happens to running tasks. */
export function renderFarewell(running: number, stopTasks: boolean): string {
  if (running === 0) return "Stopping the node. No tasks are running.";
  const tasks = running === 1 ? "1 task" : `${countText(running)} tasks`;
  if (stopTasks)
    return `Stopping the node and ${tasks}. Press Ctrl-C again to exit without waiting.`;
  const [outcome, them] = running === 1 ? ["its outcome", "it"] : ["their outcomes", "them"];
  return `Stopping the node. ${tasks} will keep running, and the node will record ${outcome} when it restarts. To stop ${them}, restart the node and run \`blanket cancel all\`. To always stop tasks with the node, start it with --stop-tasks.`;
}
