/** Gives a new object a field. An assignment would miss `__proto__`, and each name for which the program has added a setter or a constant. */
export function addField(object: Record<string, unknown>, name: string, value: unknown): void {
  if (!(name in Object.prototype)) object[name] = value;
  else Object.defineProperty(object, name, { value, writable: true, enumerable: true, configurable: true });
}
