// Keeps a logout from harming tasks. Each change returns a sentence for the person who installs.
// @see docs/install-reference.md#logouts

import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { userInfo } from "node:os";
import { dirname } from "node:path";

import { until } from "../../client/retry.ts";
import { findAccount, systemOutput } from "../../config/accounts.ts";
import { askLogind, hasSystemd, lingers } from "../../config/logind.ts";
import { errnoOf, orUndefined } from "../../core/errors.ts";
import { isRegularUser } from "../../core/health/logout.ts";
import type { ServicePlan } from "./plan-service.ts";
import { replaceFile } from "./replace-file.ts";

const dropInPath = "/etc/systemd/logind.conf.d/60-blanket.conf";
/** A file with any other text is the admin's, so changing this would orphan the installed ones. */
const dropIn = `# Written by Blanket, so that tasks keep their shared memory after a logout.
[Login]
RemoveIPC=no
`;
const reloadMsMax = 3_000;
const harm = "a logout deletes the shared memory of that user's tasks";

interface Arranged {
  /** Set if the drop-in was written. */
  readonly change?: string;
  readonly warning?: string;
}

/** For a system service. Lingering would not cover the people who join a group later. */
export async function keepSharedMemory(plan: ServicePlan): Promise<Arranged> {
  if (!(await runsAsPeople(plan)) || (await askLogind("RemoveIPC")) === false) return {};
  const isNew = !existsSync(dropInPath);
  try {
    if (isNew) writeDropIn();
  } catch (error) {
    return {
      warning: `cannot write ${dropInPath} (${errnoOf(error)}), so ${harm}; set RemoveIPC=no in logind.conf.`,
    };
  }
  await reloadLogind();
  const applies = await until(async () => (await askLogind("RemoveIPC")) !== true, {
    timeoutMs: reloadMsMax,
  });
  const change = `RemoveIPC=no is now set in ${dropInPath}, so that tasks keep their shared memory after a logout.`;
  const warning = `logind still has RemoveIPC=yes, so ${harm}; find that line with \`systemd-analyze cat-config systemd/logind.conf\`.`;
  return { ...(isNew && { change }), ...(!applies && { warning }) };
}

async function runsAsPeople({ hasAccounts, taskUser, service }: ServicePlan): Promise<boolean> {
  if (hasAccounts) return true;
  const account = await findAccount(taskUser ?? service.account ?? "root");
  // A missing service account is created as a system user. A missing task user could be anyone.
  return account === undefined ? taskUser !== undefined : isRegularUser(account.userId);
}

function writeDropIn(): void {
  if (mkdirSync(dirname(dropInPath), { recursive: true })) chmodSync(dirname(dropInPath), 0o755);
  replaceFile(dropInPath, (at) => writeFileSync(at, dropIn, { mode: 0o644, flush: true }));
}

/** Undoes `keepSharedMemory`. */
export async function removeDropIn(): Promise<string | undefined> {
  if (!existsSync(dropInPath)) return undefined;
  if (readFileSync(dropInPath, "utf8") !== dropIn)
    return `${dropInPath} stays, because it has been edited.`;
  rmSync(dropInPath);
  orUndefined(() => rmdirSync(dirname(dropInPath)));
  await reloadLogind();
  return `${dropInPath} is removed, so logind has its former RemoveIPC setting.`;
}

/**
 * A restart would end desktop sessions, and systemd 252 has no `systemctl reload` for logind. This
 * fails if logind is not running, which then reads its files when it starts.
 */
async function reloadLogind(): Promise<void> {
  await tryTo("systemctl", "kill", "--signal=HUP", "systemd-logind.service");
}

/** For a user service. Undefined if the user already lingers, or if the host does not allow it. */
export async function enableLingering(): Promise<string | undefined> {
  const { username } = userInfo();
  if (lingers(username) || !(await tryTo("loginctl", "enable-linger", username))) return undefined;
  return `lingering is now on for ${username}, so that the node and its tasks outlast a logout.`;
}

export async function disableLingering(): Promise<string> {
  const { username } = userInfo();
  return (await tryTo("loginctl", "disable-linger", username))
    ? `lingering is off again for ${username}; if other services need it, run \`loginctl enable-linger\`.`
    : `cannot turn lingering off again; run \`sudo loginctl disable-linger ${username}\`.`;
}

async function tryTo(program: string, ...words: readonly string[]): Promise<boolean> {
  if (!hasSystemd()) return false;
  return systemOutput(program, ["--no-ask-password", ...words]).then(
    () => true,
    () => false,
  );
}
