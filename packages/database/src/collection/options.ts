/* Checks the options of `collection` and `collections`, before anything is created. */
import { checkSchema, declaredOf, migrationsOf, type Release, WORK_OPTIONS } from "@holdfast/collection";
import {
  checkBoolean,
  checkText,
  oneOf,
  type OptionChecks,
  optionsOf,
  wrongType,
} from "@holdfast/environment/internal";
import { isPlain, kindOf, placeOf } from "@holdfast/datasets/internal";
import { checkedLater, DURABILITY_OPTIONS } from "../calls/options.ts";
import type { CollectionDeclaration, CollectionsOptions } from "./types.ts";

/** The checked options of one collection. */
export interface Opening extends Omit<CollectionDeclaration, "indexes" | "migrations">, CollectionsOptions {
  readonly name: string;
  readonly indexes: Release["indexes"];
  /** Undefined with `anyShape`. */
  readonly migrations: Release["migrations"];
  /** True if the call declares nothing, and so gets the list of an earlier one. */
  readonly isBare: boolean;
}

const DECLARATION: OptionChecks<CollectionDeclaration> = {
  validator: checkSchema,
  migrations: checkedLater,
  indexes: checkedLater,
  anyShape: checkBoolean,
  create: checkBoolean,
  encoding: oneOf("structured"),
  independent: checkBoolean,
  ...DURABILITY_OPTIONS,
};

const OF_CALL: OptionChecks<CollectionsOptions> = { dryRun: checkBoolean, ...WORK_OPTIONS };

const NO_SCHEMA =
  'has no "schema": pass it as validator, which checks records and converts nothing. Convert before each write, as in put(key, schema.parse(input)); take conversions that change their own result, such as a hash, out of the validator; and add a migration that sets the defaults which stored records lack';

/** Gives the checked options of a call. It gets the checks as an argument, because they are loaded with the first collection. */
export type Checking = (checks: { openingOf: typeof openingOf; openingsOf: typeof openingsOf }) => Opening[];

/** For `collection`. */
export function openingOf(name: string, options: object | undefined): Opening {
  return checked(name, options, { ...DECLARATION, ...OF_CALL }, "options");
}

/** For `collections`. */
export function openingsOf(declarations: unknown, options: CollectionsOptions | undefined): Opening[] {
  const isLiteral = typeof declarations === "object" && declarations !== null;
  if (!isLiteral || kindOf(declarations) !== "Object" || !isPlain(declarations))
    throw wrongType("collections", "an object with the options of each collection", declarations);
  const ofCall = optionsOf(options, OF_CALL);
  return Object.entries(declarations).map(([name, given]) => ({
    ...checked(name, given, DECLARATION, placeOf(["collections", name])),
    ...ofCall,
  }));
}

function checked(
  name: string,
  given: CollectionDeclaration | undefined,
  checks: typeof DECLARATION,
  place: string,
): Opening {
  checkText("name", name);
  if (Object(given).schema !== undefined) throw new TypeError(`${place} ${NO_SCHEMA}`);
  const own = optionsOf(given, checks, place);
  const { indexes, validator, migrations, anyShape = false } = own;
  if (anyShape && migrations !== undefined)
    throw new TypeError(`${place} has both anyShape and migrations, which ask for one shape: leave one out`);
  return {
    ...own,
    name,
    indexes: declaredOf(indexes),
    migrations: anyShape ? undefined : migrationsOf(migrations),
    isBare: !anyShape && (indexes ?? validator ?? migrations) === undefined,
  };
}
