import type { NodeConfig, NodeOptions } from "../../contract/config/config.ts";
import { findGpuMask } from "../capacity/gpu-mask.ts";
import { withWslPath } from "../capacity/gpus.ts";

type Environment = NodeOptions["environment"];

/**
 * Turns the keys that stand for other programs' variables into those variables. The programs that
 * the node starts, such as podman, then follow the keys too. @throws CONFIG_INVALID
 */
export function nodeEnvironment(config: NodeConfig, given: Environment): Environment {
  const environment = withWslPath(given);
  const { proxy, noProxy, visibleGpus, sources } = config;
  // A default only repeats what the variables say.
  const isSet = (key: keyof NodeConfig): boolean => sources[key] !== "default";
  const exempt = noProxy.join(",");
  return {
    ...environment,
    ...(isSet("proxy") && {
      http_proxy: proxy,
      https_proxy: proxy,
      HTTP_PROXY: proxy,
      HTTPS_PROXY: proxy,
    }),
    ...(isSet("noProxy") && { no_proxy: exempt, NO_PROXY: exempt }),
    ...findGpuMask(environment, isSet("visibleGpus") ? visibleGpus : undefined).variables,
  };
}
