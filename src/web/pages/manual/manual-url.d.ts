/** See `scripts/manual/plugin.ts`. */
declare module "*?manual" {
  const url: string;
  export default url;
}
