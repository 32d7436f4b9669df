import { useLocation } from "preact-iso";

import { link } from "../../api/urls.ts";
import { Icon } from "../../ui/icon.tsx";
import { Page } from "../../ui/page.tsx";
import { BulkReport } from "./bulk-actions.tsx";
import { Failures } from "./failures.tsx";
import { changed, queryOf, readFilter } from "./filter.ts";
import { TaskList } from "./task-list.tsx";

import "./tasks-page.css";

export function TasksPage() {
  const { url, query } = useLocation();
  const filter = readFilter(url);
  const isFailures = query["view"] === "failures";
  const views = (
    <nav class="segments" aria-label="Views">
      <a href={link("tasks") + queryOf(filter)} aria-current={isFailures ? undefined : "page"}>
        <Icon name="list" />
        List
      </a>
      <a
        href={link("tasks") + queryOf(changed(filter, { states: "", view: "failures" }))}
        aria-current={isFailures ? "page" : undefined}
      >
        <Icon name="alert" />
        Failures by reason
      </a>
    </nav>
  );
  return (
    <Page title="Tasks" actions={views} isFull={!isFailures}>
      <BulkReport />
      {isFailures ? <Failures filter={filter} /> : <TaskList filter={filter} />}
    </Page>
  );
}
