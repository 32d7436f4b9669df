import { link } from "../api/urls.ts";
import { isRestricted } from "../app/caller.ts";

/** Links each `NAME[@VERSION][:PATH]` to its page. Undefined if there is none. */
export function dataLinks(uses: unknown) {
  if (!Array.isArray(uses) || uses.length === 0) return undefined;
  const texts = uses.map(String);
  if (isRestricted()) return texts.join(", ");
  return texts.map((text, index) => (
    <span key={text}>
      {index > 0 && ", "}
      <a href={link("data", ...text.replace(/:.*/s, "").split("@", 2))}>{text}</a>
    </span>
  ));
}
