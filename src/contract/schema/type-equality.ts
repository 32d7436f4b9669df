/** True if a schema's static type equals a type in core, including all optional properties. */
export type Agrees<Yielded, Asked> = [Yielded, Whole<Yielded>, Whole<Asked>] extends [
  Asked,
  Whole<Asked>,
  Whole<Yielded>,
]
  ? true
  : false;

/** A recursive `Required<T>`. */
type Whole<T> = T extends string | number | boolean
  ? T
  : { readonly [K in keyof T]-?: Whole<T[K]> };
