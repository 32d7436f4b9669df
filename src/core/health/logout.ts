/**
 * What a logout would do to a node's tasks:
 *
 * - `ends-session`: logind kills the login in which the node was started
 * - `ends-services`: the node runs below the service manager of a user who does not linger
 * - `removes-ipc`: logind deletes the semaphores and shared memory of the tasks' user
 */
export const logoutRisks = ["ends-session", "ends-services", "removes-ipc"] as const;
export type LogoutRisk = (typeof logoutRisks)[number];

/** systemd's default for `SYSTEM_UID_MAX`. */
const systemUserIdMax = 999;

/** logind leaves the IPC objects of system users alone. */
export function isRegularUser(userId: number): boolean {
  return userId > systemUserIdMax;
}
