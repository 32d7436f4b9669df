export const detachKeys = "Ctrl-] d";

const prefix = 0x1d;
const detach = 0x64;

/** Returns a filter for typed keys. The prefix is sent with any other key, or if typed twice. */
export function createKeyFilter(onDetach: () => void): (keys: Uint8Array) => Uint8Array {
  let isPending = false;
  return (keys) => {
    const passed: number[] = [];
    for (const key of keys) {
      if (isPending && key === detach) {
        onDetach();
        break;
      }
      if (isPending) passed.push(prefix);
      if (key !== prefix) passed.push(key);
      isPending = !isPending && key === prefix;
    }
    return Uint8Array.from(passed);
  };
}
