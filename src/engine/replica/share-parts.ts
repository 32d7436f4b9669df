/**
 * Saves memory by making similar values share their equal parts, which must be immutable. `key`
 * groups the values that are likely to be equal. The value is changed in place to an equal one.
 */
export type ShareParts = (key: string, value: object) => void;

/** The number of keys that are remembered. */
const modelsMax = 256;

export function createShareParts(): ShareParts {
  const models = new Map<string, object>();
  let last: object | undefined;
  return (key, value) => {
    const model = models.get(key);
    shared(value, model ?? last);
    last = value;
    if (model !== undefined) return;
    if (models.size >= modelsMax) models.clear();
    models.set(key, value);
  };
}

/** Replaces the parts of `value` that equal those of `model`. Returns whether all of them do. */
function shared(value: unknown, model: unknown): boolean {
  if (Object.is(value, model)) return true;
  if (!isPlain(value) || !isPlain(model) || Object.isFrozen(value)) return false;
  const [names, modelNames] = [Object.keys(value), Object.keys(model)];
  let isEqual = names.length === modelNames.length && Array.isArray(value) === Array.isArray(model);
  for (const [place, name] of names.entries()) {
    const isSame = Object.hasOwn(model, name) && shared(value[name], model[name]);
    // Equal strings are replaced too, because each can be a copy.
    if (isSame) value[name] = model[name];
    // The order of keys shows in views, so it counts.
    isEqual &&= isSame && name === modelNames[place];
  }
  return isEqual;
}

function isPlain(value: unknown): value is Record<string, unknown> {
  if (typeof value !== "object" || value === null) return false;
  return Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
}
