/*
 * Validates and normalises the indexes that a program or an export declares. Equivalent declarations get the same form,
 * so their JSON can be compared.
 */
import {
  checkBoolean,
  checkText,
  described,
  integerIn,
  objectWith,
  optionsOf,
  outOfRange,
  wrongType,
} from "@holdfast/environment/internal";
import { COLLECTION_NOTES_MARK } from "@holdfast/item-store/internal";
import { checkedLater, checkName } from "./options.ts";
import type { ConditionValue, FieldOptions, IndexDeclaration, IndexInfo } from "./types.ts";

/** The declaration of an index, validated and normalised. */
export type Declared = Omit<IndexInfo, "state">;

/** A field as a declaration has it. */
export type Field = FieldOptions & { readonly path: string };

const FIELDS_MAX = 16;
const PATH_LENGTH_MAX = 200;

const FIELD_OPTIONS = {
  ignoreCase: checkBoolean,
  each: checkBoolean,
  nulls: checkBoolean,
  descending: checkBoolean,
};

const LIST = 'list the fields one by one, as in ["a", "b"]';
const PATH = 'write a path such as "address.city" or "logins.0"';

/** The signs by which other databases put options into a path, each with what to do in an index, and in a query. */
const FOREIGN_FORMS: readonly (readonly [RegExp, ofIndex: string, ofQuery?: string])[] = [
  [/^\s*\+\+/, "leave it out, because add() makes the keys"],
  [/,|\S\+\S|^\[.*\+/, LIST, LIST],
  [/^\$\.|^\/|->|\[\d+\]/, PATH, PATH],
  [
    /\*|\[|(?:^|\.)\$(?:\.|$)/,
    "declare the plain path as { path, each: true }",
    "give the plain path, and is.containing()",
  ],
  [/^&|[\s:]unique$/i, "declare the plain path, and unique: true"],
  [
    /^-|[\s:]desc(?:ending)?$|:\s*-1$/i,
    "declare { path, descending: true }",
    "write { path, descending: true }",
  ],
  [/^(?:lower|upper)\(|\snocase$/i, "declare { path, ignoreCase: true }"],
  [/\snulls (?:first|last)$/i, "declare { path, nulls: true }"],
  [/^\w+\(.*\)$/, "store the result in a field, and index that"],
  [/^[\s+]|\s$|[\s:]asc(?:ending)?$|:\s*1$/i, "declare the plain path"],
];

/** The keys by which MongoDB and Prisma join conditions. */
const OPERATOR = /^(?:\$(?:or|and|nor|not|where|expr|text)|OR|AND|NOT)$/;

const INDEX_OPTIONS = {
  fields: checkedLater,
  include: checkedLater,
  unique: checkBoolean,
  where: objectWith(),
  literalPaths: checkBoolean,
  mixedTypes: checkBoolean,
};

/** @param defaults - An export describes stored indexes, so its paths are literal. */
export function declaredOf(
  indexes: unknown = {},
  defaults: Pick<IndexDeclaration, "literalPaths"> = {},
): readonly Declared[] {
  if (typeof indexes !== "object" || indexes === null || Symbol.iterator in indexes)
    throw wrongType("indexes", 'an object such as { email: { fields: ["email"] } }', indexes);
  return Object.entries(indexes).map(([name, declaration]) => {
    checkName("the name of an index", name);
    const place = `indexes.${name}`;
    const own = optionsOf<IndexDeclaration>(declaration, INDEX_OPTIONS, place);
    const { fields, unique = false, where = {}, literalPaths = defaults.literalPaths, mixedTypes } = own;
    const shape = shapeOf(fieldsOf(`${place}.fields`, fields), conditionsOf(`${place}.where`, where));
    const include = includeOf(`${place}.include`, own.include);
    if (literalPaths !== true)
      for (const path of [...shape.fields, ...include, ...Object.keys(where)])
        checkNotForeign(place, path, "index");
    return {
      name,
      ...shape,
      ...(include.length > 0 && { include }),
      unique,
      ...(mixedTypes === true && { mixedTypes }),
    };
  });
}

/** The name under which the notes of an index are stored (see `left-out.ts`). No program can declare it. */
export function notesNameOf(name: string): string {
  return name + COLLECTION_NOTES_MARK;
}

/** The name of an index, also for its notes. */
export function shownNameOf(index: Declared): string {
  return isNotes(index) ? index.name.slice(0, -COLLECTION_NOTES_MARK.length) : index.name;
}

export function isNotes({ name }: Pick<Declared, "name">): boolean {
  return name.endsWith(COLLECTION_NOTES_MARK);
}

/** Converts fields and conditions to the normal form of a declaration. */
export function shapeOf(
  given: readonly (string | Field)[],
  where: Declared["where"],
): Pick<Declared, "fields" | "fieldOptions" | "where"> {
  const fields = given.map((field) => (typeof field === "string" ? field : field.path));
  const fieldOptions = given.map((field): FieldOptions =>
    Object.fromEntries(
      Object.keys(FIELD_OPTIONS).flatMap((name) => (Object(field)[name] === true ? [[name, true]] : [])),
    ),
  );
  if (where !== undefined) return { fields, fieldOptions, where };
  return fieldOptions.some((options) => Object.keys(options).length > 0)
    ? { fields, fieldOptions }
    : { fields };
}

/**
 * Converts a normalised index back to the form in which a program declares it; the inverse of {@link declaredOf}. If
 * the index has field options, all its fields are written as objects.
 */
export function declarationOf({ fields, fieldOptions, unique, where }: Declared): IndexDeclaration {
  const own = fieldOptions === undefined ? fields : fields.map((path, at) => ({ path, ...fieldOptions[at] }));
  return { fields: own, unique, ...(where && { where }) };
}

/** Refuses a path in the syntax of another database. As a field's name, it would match no record. */
export function checkNotForeign(place: string, path: string, use: "index" | "query"): void {
  const [, ofIndex, ofQuery = "give the plain path"] =
    FOREIGN_FORMS.find(([pattern]) => pattern.test(path)) ?? [];
  if (ofIndex === undefined && (use === "index" || !OPERATOR.test(path))) return;
  const advice =
    use === "index"
      ? ofIndex
      : ofIndex === undefined
        ? "make conditions with `is`, and use filter for alternatives"
        : ofQuery;
  throw new RangeError(
    `${place} has the path ${described(path)}, which looks like the syntax of another database: ${advice}; or add literalPaths: true if a field has this name`,
  );
}

function fieldsOf(name: string, given: IndexDeclaration["fields"]): readonly Field[] {
  if (!Array.isArray(given)) throw wrongType(name, "an array", given);
  integerIn(1, FIELDS_MAX)(`${name}.length`, given.length);
  const fields = Array.from(given, (field: string | Field, at): Field => {
    const place = `${name}[${at}]`;
    const isObject = typeof field === "object" && field !== null && !Array.isArray(field);
    const own = isObject
      ? optionsOf(field, { path: checkedLater, ...FIELD_OPTIONS }, place)
      : { path: field };
    return { ...own, path: pathOf(isObject ? `${place}.path` : place, own.path) };
  });
  if (fields.filter(({ each }) => each).length > 1)
    throw new RangeError(`${name} has two fields with each, but only one may have it: declare two indexes`);
  return fields;
}

function includeOf(name: string, given: IndexDeclaration["include"] = []): readonly string[] {
  if (!Array.isArray(given)) throw wrongType(name, "an array", given);
  integerIn(0, FIELDS_MAX)(`${name}.length`, given.length);
  return [...new Set(Array.from(given, (path, at) => pathOf(`${name}[${at}]`, path)))];
}

function conditionsOf(name: string, where: object): Declared["where"] {
  if (Symbol.iterator in where) throw wrongType(name, "an object such as { deletedAt: null }", where);
  const conditions = Object.entries(where).map(([path, value]): [string, ConditionValue] => {
    if (value === null || typeof value === "string" || typeof value === "boolean" || Number.isFinite(value))
      return [pathOf(`a field of ${name}`, path), value];
    throw wrongType(
      `${name}.${path}`,
      "a string, a finite number, a boolean or null, which the field must equal",
      value,
    );
  });
  integerIn(0, FIELDS_MAX)(`the number of fields in ${name}`, conditions.length);
  return conditions.length === 0
    ? undefined
    : Object.fromEntries(conditions.sort(([one], [other]) => (one < other ? -1 : 1)));
}

export function pathOf(name: string, given: unknown): string {
  // The cast is safe: `checkText` checks the type.
  const path = given as string;
  checkText(name, path);
  if (path.length <= PATH_LENGTH_MAX && !path.split(".").includes("")) return path;
  throw outOfRange(
    name,
    `a name or a path such as "address.city", of up to ${PATH_LENGTH_MAX} characters`,
    path,
  );
}
