// What the list, the details and the editor of task types share.

import type { TaskTypeView } from "../../../core/task-type/type-view.ts";
import { typeDifference } from "../../../present/type-difference.ts";
import { link } from "../../api/urls.ts";
import { Badge } from "../../ui/badge.tsx";

export const typesTrail = [{ label: "Task types", href: link("types") }];

/** Shows nothing for a type that is in order. */
export function TypeBadge({ type }: { readonly type: TaskTypeView }) {
  if (!type.valid)
    return (
      <Badge tone="danger" icon="alert">
        Invalid
      </Badge>
    );
  if (type.paused)
    return (
      <Badge tone="warning" icon="pause">
        Paused
      </Badge>
    );
  if (type.clashes)
    return (
      <Badge tone="danger" icon="alert">
        Clashes
      </Badge>
    );
  if (type.overridesCluster)
    return (
      <Badge tone="warning" icon="alert">
        Overrides cluster
      </Badge>
    );
  return typeDifference(type) === undefined ? null : (
    <Badge tone="warning" icon="alert">
      Differs
    </Badge>
  );
}
