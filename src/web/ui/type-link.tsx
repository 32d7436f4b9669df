import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import { link } from "../api/urls.ts";

/** A submitted file has no page, because it belongs to its task. */
export function TypeLink({ type }: { readonly type: string }) {
  return isSubmittedType(type) ? <span>{type}</span> : <a href={link("types", type)}>{type}</a>;
}
