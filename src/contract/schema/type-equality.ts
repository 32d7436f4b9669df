/**
 * Whether what a schema yields is what core asks for, no member forgotten, no optional one either.
 */
export type Agrees<Yielded, Asked> = [Yielded, Whole<Yielded>, Whole<Asked>] extends [
  Asked,
  Whole<Asked>,
  Whole<Yielded>,
]
  ? true
  : false;

/** `T` with every optional member asked for. */
type Whole<T> = T extends string | number | boolean
  ? T
  : { readonly [K in keyof T]-?: Whole<T[K]> };
