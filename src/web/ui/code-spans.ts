export interface Span {
  readonly text: string;
  readonly isCode: boolean;
}

/** Splits a message at its pairs of backticks. One without a partner on its line stays text. */
export function spansOf(message: string): readonly Span[] {
  return message
    .split(/`([^`\n]+)`/)
    .map((text, index) => ({ text, isCode: index % 2 === 1 }))
    .filter(({ text }) => text !== "");
}
