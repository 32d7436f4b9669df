import { Page } from "../../ui/page.tsx";

export function TypesPage() {
  return <Page title="Task types" />;
}
