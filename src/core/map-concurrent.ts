/** What `act` makes of each item, in the order of the items; so many are under way at a time. */
export async function mapConcurrent<T, R>(
  items: readonly T[],
  atOnceMax: number,
  act: (item: T) => Promise<R>,
): Promise<readonly R[]> {
  const made: R[] = [];
  const waiting = items.entries();
  const work = async (): Promise<void> => {
    for (const [index, item] of waiting) made[index] = await act(item);
  };
  await Promise.all(Array.from({ length: atOnceMax }, work));
  return made;
}
