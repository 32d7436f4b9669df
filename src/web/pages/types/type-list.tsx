import { stepNamesOf, type TaskTypeView } from "../../../core/task-type/type-view.ts";
import { link, withQuery } from "../../api/urls.ts";
import { onNodes, useQuery } from "../../api/use-query.ts";
import { can } from "../../app/caller.ts";
import { useParameter } from "../../app/parameters.ts";
import { Icon } from "../../ui/icon.tsx";
import { Card, Page } from "../../ui/page.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { textOf } from "./document.ts";
import { TypeBadge } from "./parts.tsx";

export function TypeList() {
  const query = useQuery("GET /task_type/", {}, { on: onNodes });
  const [search, setSearch] = useParameter("q");
  const matches = ({ name, description }: TaskTypeView): boolean =>
    `${name} ${textOf(description)}`.toLowerCase().includes(search.trim().toLowerCase());
  const actions = (
    <>
      <input
        type="search"
        class="types-filter"
        aria-label="Filter the types"
        placeholder="Filter"
        value={search}
        onInput={(event) => setSearch(event.currentTarget.value)}
      />
      {can("admin") && (
        <a class="button primary" href={`${link("types")}?new`}>
          <Icon name="plus" />
          New type
        </a>
      )}
    </>
  );
  return (
    <Page title="Task types" actions={actions}>
      <Card isFlush>
        <Loaded query={query}>
          {(types) =>
            types.some(matches) ? (
              <Table types={types.filter(matches)} />
            ) : (
              <Empty icon="file" title={types.length === 0 ? "No task types" : "No type matches"}>
                <p>A task type is a TOML file that says how to run one kind of task.</p>
              </Empty>
            )
          }
        </Loaded>
      </Card>
    </Page>
  );
}

function Table({ types }: { readonly types: readonly TaskTypeView[] }) {
  return (
    <table class="table types-table">
      <thead>
        <tr>
          <th>Type</th>
          <th>Source</th>
          <th class="wide-only">Nodes</th>
          <th class="wide-only">
            <span class="visually-hidden">Actions</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {types.map((type) => (
          <Row key={type.name} type={type} />
        ))}
      </tbody>
    </table>
  );
}

const nodesNamedMax = 4;

function Row({ type }: { readonly type: TaskTypeView }) {
  const { name, source, valid, problems } = type;
  const steps = stepNamesOf(type).length;
  const nodes = Object.keys(type.nodes).toSorted();
  const note = problems[0]?.message ?? textOf(type.description);
  return (
    <tr>
      <td class="types-name">
        <div>
          <Icon name={steps > 0 ? "flow" : "file"} />
          <a class="truncate" href={link("types", name)}>
            {name}
          </a>
          {steps > 0 && <span class="tag wide-only">Workflow</span>}
          <TypeBadge type={type} />
        </div>
        <p class="muted truncate" title={note}>
          {note || "No description"}
        </p>
      </td>
      <td class="muted" title={type.configFile}>
        {{ file: "File", cluster: "Cluster", plugin: "Plug-in" }[source]}
      </td>
      <td class="muted wide-only" title={nodes.join(", ")}>
        {nodes.length > nodesNamedMax ? `${nodes.length} nodes` : nodes.join(", ")}
      </td>
      <td class="wide-only">
        {valid && can("submit") && (
          <a
            class="button quiet"
            aria-label={`Run ${name}`}
            href={withQuery(link("submit"), { type: name })}
          >
            <Icon name="play" />
            Run
          </a>
        )}
      </td>
    </tr>
  );
}
