import type { NodeConfig } from "../../contract/config/config.ts";
import { announcedHostName } from "../peer-port.ts";

/** The settings that the engine takes as they are. */
export function engineSettings(config: NodeConfig) {
  return {
    hostName: announcedHostName(config),
    fencing: config.fencing,
    allowExec: config.allowExec,
    fairShare: config.fairShare,
    timeoutMsMax: config.timeoutMsMax,
    hasGpuSlots: config.sources["slots"] === "default",
    gpuBusyMemoryBytes: config.gpuBusyMemoryBytes,
    hideGpus: config.hideGpus || config.accounts.length > 0,
    hasAccounts: config.accounts.length > 0,
    ...(config.gpusPerOwner !== undefined && { gpusPerOwner: config.gpusPerOwner }),
    confinesTasks:
      config.taskUser !== undefined && config.localAccess !== "all" && !config.insecure,
    uploadBytesMax: config.uploadBytesMax,
    logBytesMax: config.logBytesMax,
    strictEnvironment: config.strictEnvironment,
    webUrl: config.webUrl,
    sleeps: config.sleeps,
    wakeOnLan: config.wakeOnLan,
    acceptClusterTypes: config.acceptClusterTypes,
    retention: config.retention,
  };
}
