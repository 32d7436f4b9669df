import { dataFeature, sharedPortsFeature } from "../features.ts";
import { isSharedPort } from "../resources/ports.ts";
import { featuresOfRetention } from "../spec/retention.ts";
import { dataListsIn, taskSettingsIn } from "./data-lists.ts";
import type { TaskType } from "./task-type.ts";

/** A node without one of these features would find the type invalid. */
export function featuresOfKeys(type: TaskType): readonly string[] {
  const hasData = dataListsIn(type).length > 0;
  const sharesPort = taskSettingsIn(type).some(
    (each) => "ports" in each && each.ports?.some(isSharedPort),
  );
  return [
    ...featuresOfRetention(type.retention),
    ...(hasData ? [dataFeature] : []),
    ...(sharesPort ? [sharedPortsFeature] : []),
  ];
}
