import { useRoute } from "preact-iso";

import { bytesText } from "../../../core/bytes.ts";
import type { DataSetView } from "../../../core/data/view.ts";
import { countText } from "../../../present/count.ts";
import { link } from "../../api/urls.ts";
import { useQuery } from "../../api/use-query.ts";
import { Command } from "../../ui/copy.tsx";
import { Card, Page } from "../../ui/page.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { DataBadges } from "./badges.tsx";
import { DataDetails } from "./data-details.tsx";

import "./data.css";

export function DataPage() {
  const { name, version } = useRoute().params;
  return name === undefined ? (
    <DataList />
  ) : (
    <DataDetails key={name} name={name} version={version} />
  );
}

function DataList() {
  const query = useQuery("GET /data/", {});
  return (
    <Page title="Data sets" subtitle="Named, versioned files that tasks read">
      <Card isFlush>
        <Loaded query={query}>
          {(sets) => (sets.length > 0 ? <DataTable sets={sets} /> : <NoData />)}
        </Loaded>
      </Card>
    </Page>
  );
}

function NoData() {
  return (
    <Empty icon="database" title="No data sets">
      <p>
        Upload a directory once, and give it to any task with <code>--data cats</code>.
      </p>
      <Command text="blanket data put cats ./cats" />
    </Empty>
  );
}

function DataTable({ sets }: { readonly sets: readonly DataSetView[] }) {
  return (
    <table class="table data-table">
      <thead>
        <tr>
          <th>Name</th>
          <th class="number">Version</th>
          <th class="number">Size</th>
          <th class="number wide-only">Files</th>
          <th class="wide-only">Nodes</th>
          <th class="wide-only">Owner</th>
        </tr>
      </thead>
      <tbody>
        {sets.map((set) => (
          <DataRow key={set.name} set={set} />
        ))}
      </tbody>
    </table>
  );
}

function DataRow({ set }: { readonly set: DataSetView }) {
  const [newest] = set.versions;
  if (newest === undefined) return null;
  return (
    <tr>
      <td class="data-name">
        <div>
          <a class="truncate" href={link("data", set.name)}>
            {set.name}
          </a>
          <DataBadges set={set} />
        </div>
      </td>
      <td class="number">{newest.version}</td>
      <td class="number">{bytesText(newest.bytes)}</td>
      <td class="number wide-only">{countText(newest.files)}</td>
      <td class="wide-only">
        <span class="data-nodes truncate" title={newest.nodes.join(", ")}>
          {newest.nodes.join(", ")}
        </span>
      </td>
      <td class="wide-only">
        <span class="owner truncate">{set.owner}</span>
      </td>
    </tr>
  );
}
