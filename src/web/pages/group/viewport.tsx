import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { Icon } from "../../ui/icon.tsx";
import type { Point } from "./graph-geometry.ts";

interface ViewportProps {
  /** The size of the content, and the width that is available for it. */
  readonly width: number;
  readonly height: number;
  readonly room: number;
  /** The point to show first if the content does not fit. */
  readonly start: Point | undefined;
  readonly children: ComponentChildren;
}

/** Text is hard to read below `legible`, so a larger graph scrolls until the user zooms out. */
const scales = { min: 0.02, legible: 0.7, max: 1.5, step: 1.25 };
const heights = { min: 280, max: 560 };

/** Pans by scrolling or dragging, and zooms with its buttons, a pinch or Ctrl and the wheel. */
export function Viewport({ width, height, room, start, children }: ViewportProps) {
  const frame = useRef<HTMLDivElement>(null);
  const [chosen, setChosen] = useState<number>();
  const first = Math.max(scales.legible, Math.min(1, room / width));
  const frameHeight = Math.ceil(Math.max(heights.min, Math.min(heights.max, height * first)));
  const scale = chosen ?? first;
  /** After a zoom, the point `of` the content must be `at` this place in the frame. */
  const anchor = useRef(start && { of: start, at: { x: room / 2, y: frameHeight / 2 } });

  useLayoutEffect(() => {
    if (anchor.current === undefined) return;
    const { of, at } = anchor.current;
    frame.current?.scrollTo(of.x * scale - at.x, of.y * scale - at.y);
    anchor.current = undefined;
  }, [scale]);

  function zoom(to: number, at: Point = { x: room / 2, y: frameHeight / 2 }): void {
    const { scrollLeft = 0, scrollTop = 0 } = frame.current ?? {};
    const x = scrollLeft + at.x - Math.max(0, room - width * scale) / 2;
    const y = scrollTop + at.y - Math.max(0, frameHeight - height * scale) / 2;
    anchor.current = { of: { x: x / scale, y: y / scale }, at };
    setChosen(Math.max(scales.min, Math.min(scales.max, to)));
  }

  return (
    <div class="graph-viewport">
      <div
        ref={frame}
        class="graph-frame"
        style={{ height: `${frameHeight}px` }}
        onPointerDown={(event) => {
          const isOnStep = event.target instanceof Element && event.target.closest("button");
          if (event.pointerType === "mouse" && event.button === 0 && !isOnStep) {
            event.currentTarget.setPointerCapture(event.pointerId);
          }
        }}
        onPointerMove={({ currentTarget, pointerType, pointerId, movementX, movementY }) => {
          if (pointerType !== "mouse" || !currentTarget.hasPointerCapture(pointerId)) return;
          currentTarget.scrollBy(-movementX, -movementY);
        }}
        onWheel={(event) => {
          if (!event.ctrlKey && !event.metaKey) return;
          event.preventDefault();
          const { left, top } = event.currentTarget.getBoundingClientRect();
          const factor = Math.exp(-Math.max(-25, Math.min(25, event.deltaY)) / 100);
          zoom(scale * factor, { x: event.clientX - left, y: event.clientY - top });
        }}
      >
        <div
          class="graph-extent"
          style={{ width: `${Math.floor(width * scale)}px`, height: `${height * scale}px` }}
        >
          <div class="graph-content" style={{ width: `${width}px`, height: `${height}px`, scale }}>
            {children}
          </div>
        </div>
      </div>
      <div class="graph-zoom">
        <ZoomButton icon="minus" label="Zoom out" onClick={() => zoom(scale / scales.step)} />
        <ZoomButton icon="plus" label="Zoom in" onClick={() => zoom(scale * scales.step)} />
        <ZoomButton
          icon="fit"
          label="Fit the whole graph"
          onClick={() => zoom(Math.min(1, room / width, frameHeight / height))}
        />
      </div>
    </div>
  );
}

function ZoomButton(props: {
  readonly icon: "minus" | "plus" | "fit";
  readonly label: string;
  readonly onClick: () => void;
}) {
  const { icon, label, onClick } = props;
  return (
    <button
      type="button"
      class="button quiet icon"
      title={label}
      aria-label={label}
      onClick={onClick}
    >
      <Icon name={icon} />
    </button>
  );
}
