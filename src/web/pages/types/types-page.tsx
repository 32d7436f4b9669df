import { useRoute } from "preact-iso";

import { TypeDetails } from "./type-details.tsx";
import { TypeEditorPage } from "./type-editor.tsx";
import { TypeList } from "./type-list.tsx";

import "./types.css";

export function TypesPage() {
  const { params, query } = useRoute();
  const { name, tab } = params;
  if (name === undefined)
    return "new" in query ? <TypeEditorPage name={undefined} /> : <TypeList />;
  if (tab === "edit") return <TypeEditorPage key={name} name={name} />;
  return <TypeDetails key={name} name={name} />;
}
