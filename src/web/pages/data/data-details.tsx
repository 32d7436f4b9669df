import { bytesText } from "../../../core/bytes.ts";
import type { DataSetView, DataVersionView } from "../../../core/data/view.ts";
import { dataVariable, referenceText } from "../../../core/spec/data-use.ts";
import { counted, countText } from "../../../present/count.ts";
import { link, withQuery } from "../../api/urls.ts";
import { useQuery } from "../../api/use-query.ts";
import { useToggleParameter } from "../../app/parameters.ts";
import { Command } from "../../ui/copy.tsx";
import { Card, Page } from "../../ui/page.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { RelativeTime } from "../../ui/time.tsx";
import { Remove, Share } from "./actions.tsx";
import { DataBadges, ProblemBadge, toneOfProblem } from "./badges.tsx";
import { DataFiles } from "./data-files.tsx";

/** A nightly job makes hundreds, which would push the files off the page. */
const versionsShownMax = 5;

/** Without `version`, it shows the files of the newest. */
export function DataDetails(props: {
  readonly name: string;
  readonly version: string | undefined;
}) {
  const { name, version } = props;
  const query = useQuery("GET /data/:name", { name });
  const { data } = query;
  return (
    <Page
      title={name}
      trail={[{ label: "Data sets", href: link("data") }]}
      badge={data && <DataBadges set={data} />}
      subtitle={data && `${counted(data.versionCount, "version")}, owned by ${data.owner}`}
      actions={
        data && (
          <>
            <Share set={data} />
            <Remove set={data} />
          </>
        )
      }
    >
      <Loaded query={query}>{(set) => <Content set={set} version={version} />}</Loaded>
    </Page>
  );
}

function Content(props: { readonly set: DataSetView; readonly version: string | undefined }) {
  const { set, version } = props;
  const { name, versions, problems } = set;
  const chosen = versions.find((each) => version === undefined || `${each.version}` === version);
  const problem = problems.find((each) => each.version === chosen?.version);
  return (
    <>
      {chosen && problem && (
        <p class="notice" data-tone={toneOfProblem(problem)}>
          {referenceText(chosen)} {problem.text}.
        </p>
      )}
      <Versions set={set} chosen={chosen} />
      {chosen ? (
        <>
          <Usage version={chosen} />
          <DataFiles key={chosen.version} version={chosen} />
        </>
      ) : (
        <Empty icon="search" title={`There is no ${name}@${version}`}>
          <p>It may have been removed. Choose one of the versions above.</p>
        </Empty>
      )}
    </>
  );
}

interface VersionsProps {
  readonly set: DataSetView;
  readonly chosen: DataVersionView | undefined;
}

function Versions({ set, chosen }: VersionsProps) {
  const [showsAll, toggleAll] = useToggleParameter("show", "versions");
  const problemsOf = ({ version }: DataVersionView) =>
    set.problems.filter((problem) => problem.version === version);
  const first = set.versions.filter(
    (each, index) => index < versionsShownMax || each === chosen || problemsOf(each).length > 0,
  );
  const toggle = first.length < set.versions.length && (
    <button type="button" class="button quiet" onClick={toggleAll}>
      {showsAll ? "Show fewer" : `Show all ${countText(set.versions.length)}`}
    </button>
  );
  return (
    <Card title="Versions" actions={toggle} isFlush>
      <table class="table data-table">
        <thead>
          <tr>
            <th>Version</th>
            <th class="number">Size</th>
            <th class="number wide-only">Files</th>
            <th class="wide-only">Nodes</th>
            <th>Created</th>
            <th>
              <span class="visually-hidden">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {(showsAll ? set.versions : first).map((each) => (
            <tr key={each.version} class={each === chosen ? "data-chosen" : undefined}>
              <td class="data-name">
                <div>
                  <a
                    class="truncate"
                    href={withQuery(link("data", set.name, `${each.version}`), {
                      show: showsAll ? "versions" : undefined,
                    })}
                    aria-current={each === chosen ? "true" : undefined}
                  >
                    @{each.version}
                  </a>
                  <ProblemBadge problems={problemsOf(each)} />
                </div>
              </td>
              <VersionCells version={each} />
              <td class="data-action">
                <Remove set={set} version={each.version} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </Card>
  );
}

function VersionCells({ version }: { readonly version: DataVersionView }) {
  const { bytes, files, nodes, keepers, createdAt, createdBy } = version;
  return (
    <>
      <td class="number">{bytesText(bytes)}</td>
      <td class="number wide-only">{countText(files)}</td>
      <td class="wide-only">
        <span class="data-nodes truncate" title={`Kept by ${keepers.join(" and ") || "no node"}`}>
          {nodes.join(", ")}
        </span>
      </td>
      <td>
        <RelativeTime at={createdAt} />
        <span class="muted wide-only"> by {createdBy}</span>
      </td>
    </>
  );
}

function Usage({ version }: { readonly version: DataVersionView }) {
  const { name } = version;
  const reference = referenceText(version);
  return (
    <Card title={`Use ${reference}`}>
      <div class="stack">
        <p class="muted">
          A task finds the files in <code>{name}/</code>, and that directory's full path in{" "}
          <code>${dataVariable({ path: name })}</code>.
        </p>
        <Command text={`blanket run --data ${reference} -- ls ${name}/`} />
        <p class="muted">To download all files:</p>
        <Command text={`blanket data get ${reference}`} />
      </div>
    </Card>
  );
}
