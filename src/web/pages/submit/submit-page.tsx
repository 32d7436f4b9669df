import { Page } from "../../ui/page.tsx";

export function SubmitPage() {
  return <Page title="Submit a task" />;
}
