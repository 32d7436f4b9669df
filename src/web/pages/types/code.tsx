import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";

import type { TypeProblem } from "../../../core/task-type/task-type.ts";
import { Loading } from "../../ui/states.tsx";
import type { CodeEditor, CodeOptions } from "./code-mirror.ts";

interface CodeProps extends CodeOptions {
  /** Undefined keeps the marks, which move with the text until it has been checked again. */
  readonly problems?: readonly TypeProblem[] | undefined;
  readonly onReady?: (editor: CodeEditor) => void;
}

/** TOML, with syntax colours. */
export function Code(props: CodeProps) {
  const { text, problems } = props;
  const host = useRef<HTMLDivElement>(null);
  const latest = useRef(props);
  latest.current = props;
  const [editor, setEditor] = useState<CodeEditor | Error>();
  useEffect(() => {
    let created: CodeEditor | undefined;
    async function load(): Promise<void> {
      const { createEditor } = await import("./code-mirror.ts");
      if (host.current === null) return;
      const onText = latest.current.onText && ((next: string) => latest.current.onText?.(next));
      created = createEditor(host.current, { ...latest.current, onText });
      setEditor(created);
      latest.current.onReady?.(created);
    }
    load().catch((error: unknown) => setEditor(error as Error));
    return () => created?.destroy();
  }, []);
  // The router's error page offers a reload, which fetches the missing script.
  if (editor instanceof Error) throw editor;
  useLayoutEffect(() => editor?.setText(text), [editor, text]);
  useEffect(() => problems && editor?.mark(problems), [editor, JSON.stringify(problems)]);
  return (
    <>
      {editor === undefined && <Loading />}
      <div ref={host} class="types-code" />
    </>
  );
}
