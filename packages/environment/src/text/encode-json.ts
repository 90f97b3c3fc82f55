/**
 * The JSON of one of Holdfast's own records. Unlike `JSON.stringify`, it ignores a `toJSON` that the program has added
 * to all arrays or all objects, with which the record could never be read again.
 */
export function encodeJson(value: unknown): string {
  return JSON.stringify(value, "toJSON" in Array.prototype ? withoutAddedToJson : undefined);
}

function withoutAddedToJson(this: object, name: string, converted: unknown): unknown {
  const given: unknown = Reflect.get(this, name);
  const isPlain =
    typeof given === "object" &&
    given !== null &&
    (Array.isArray(given) || Reflect.get(given, "toJSON") === Reflect.get(Object.prototype, "toJSON"));
  return isPlain ? given : converted;
}
