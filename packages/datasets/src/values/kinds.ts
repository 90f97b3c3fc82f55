/* Classifies objects in ways that also work across realms. */

/** The built-in classes whose content a program can read. */
const OPEN_KINDS: ReadonlySet<string> = new Set(["Object", "Array", "Map", "Set", "Date", "RegExp"]);

/** Matches the use of a private field, but not the call of a private method. */
const PRIVATE_FIELD = /\bthis\.#[\w$]+(?![\w$(])/;

const withPrivateFields: WeakMap<object, boolean> = new WeakMap();

/** The name of the built-in class, such as "Map", or the object's own tag. It is "Object" for an instance of an ordinary class. */
export function kindOf(value: object): string {
  const tag = Object.prototype.toString.call(value);
  // Plain objects get the constant "Object", because comparing the tag is faster than slicing a new string out of it.
  return tag === "[object Object]" ? "Object" : tag.slice(8, -1);
}

/** True for a literal, and for a direct instance of `Array`, `Map`, `Set`, `Date` or `RegExp`. */
export function isPlain(value: object): boolean {
  const kind = kindOf(value);
  const prototype = Reflect.getPrototypeOf(value);
  const base = prototype && Reflect.getPrototypeOf(prototype);
  if (kind === "Object") return base === null;
  return OPEN_KINDS.has(kind) && (base === null || Reflect.getPrototypeOf(base) === null);
}

/** True for an instance of a class that has private fields, or that shows no field at all. */
export function hasHiddenFields(value: object): boolean {
  if (isPlain(value)) return false;
  const kind = kindOf(value);
  if ((kind === "Object" || !OPEN_KINDS.has(kind)) && Object.keys(value).length === 0) return true;
  return usesPrivateFields(Reflect.getPrototypeOf(value));
}

/** True if neither the fields of an instance nor a method `toJSON` show its state. */
export function hidesState(value: object): boolean {
  return typeof Reflect.get(value, "toJSON") !== "function" && hasHiddenFields(value);
}

/**
 * True if a class, or one that it extends, uses private fields. It searches the class's source text, because the
 * language has no reflection for them.
 */
function usesPrivateFields(prototype: object | null): boolean {
  if (prototype === null) return false;
  return withPrivateFields.getOrInsertComputed(prototype, () => {
    const maker: unknown = Reflect.get(prototype, "constructor");
    const source = typeof maker === "function" ? Function.prototype.toString.call(maker) : "";
    return PRIVATE_FIELD.test(source) || usesPrivateFields(Reflect.getPrototypeOf(prototype));
  });
}

/**
 * `__lookupGetter__` costs half as much as fetching a property descriptor. Every runtime has it, but TypeScript does
 * not declare it.
 */
export const getterOf = Reflect.get(Object.prototype, "__lookupGetter__") as (
  this: object,
  name: string,
) => unknown;
