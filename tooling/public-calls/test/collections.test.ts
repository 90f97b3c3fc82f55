import * as holdfast from "holdfast";
import { afterAll } from "vitest";
import { type Argument, argument, optionsOf, type PublicCall, testRefusals } from "./wrong-arguments.ts";

const db = await holdfast.open(":memory:");
const users = await db.collection("users", { indexes: { name: { fields: ["name"] } } });
const byName = users.by("name");

afterAll(() => db.close());

const key = argument("key", "key", "text");
const name = argument("name", "name", "text");
const record = argument("record", {}, "object");
const change = argument("change", () => ({}), "function");
const options = argument("options", {}, "undefined", "object");
const paging = argument("options", { limit: 1 }, "object");
const deletion = argument("options", { all: true }, "object");
const signal = argument("signal", undefined, "undefined", "signal");
const flag = (option: string): Argument => argument(option, true, "boolean", "undefined");
const text = (option: string): Argument => argument(option, "text", "text", "undefined");
const order = [
  argument("limit", 1, "count"),
  flag("reverse"),
  argument("filter", undefined, "undefined", "function"),
  signal,
];

function methodsOf(
  title: string,
  handle: object,
  methods: Record<string, readonly Argument[]>,
): Record<string, PublicCall> {
  return Object.fromEntries(
    Object.entries(methods).map(([method, given]) => [
      `${title}.${method}`,
      { call: Reflect.get(handle, method).bind(handle), arguments: given },
    ]),
  );
}

testRefusals({
  ...methodsOf("Database", db, { collection: [name, options] }),
  ...methodsOf("Collection", users, {
    by: [argument("index", "name", "text")],
    get: [key, options],
    getMany: [argument("keys", ["key"], "array"), options],
    has: [key, options],
    lifetime: [key, options],
    scan: [options],
    page: [paging],
    count: [options],
    keys: [options],
    totals: [options],
    explain: [options],
    indexes: [options],
    put: [key, record, options],
    insert: [key, record, options],
    deleteRange: [deletion],
    add: [record, options],
    delete: [key, options],
    batch: [argument("changes", []), options],
    update: [key, change, options],
    setLifetime: [key, argument("options", {}, "object")],
    dropIndex: [name, options],
    rebuild: [options],
    check: [options],
    watch: [options],
  }),
  ...methodsOf("CollectionIndex", byName, {
    scan: [options],
    keys: [options],
    page: [paging],
    count: [options],
    deleteRange: [deletion],
  }),
  ...optionsOf("Database.collection", (given) => db.collection("users", given), [
    argument("validator", undefined, "undefined"),
    argument("migrations", [], "undefined"),
    argument("indexes", {}, "undefined", "object"),
    argument("onProgress", undefined, "undefined", "function"),
    flag("create"),
    flag("dryRun"),
    signal,
  ]),
  ...optionsOf(
    "an index",
    (given) => db.collection("users", { indexes: { name: { fields: ["name"], ...given } } }),
    [
      argument("fields", ["name"]),
      flag("unique"),
      flag("literalPaths"),
      flag("mixedTypes"),
      argument("include", [], "undefined"),
      argument("where", {}, "object", "undefined"),
    ],
  ),
  ...optionsOf(
    "a field of an index",
    (given) => db.collection("users", { indexes: { name: { fields: [{ path: "name", ...given }] } } }),
    [argument("path", "name", "text"), ...["ignoreCase", "each", "nulls", "descending"].map(flag)],
  ),
  ...optionsOf("Collection.put", (given) => users.put("key", {}, given), [
    argument("expiresMs", 1, "count", "fraction", "undefined"),
    flag("keepLifetime"),
    signal,
  ]),
  ...optionsOf("Collection.page", (given) => users.page({ limit: 1, ...given }), [
    ...["prefix", "from", "to", "after", "before"].map(text),
    ...order,
    argument("where", {}, "undefined", "object"),
    argument("orderBy", [], "undefined"),
    argument("offset", 0, "count", "undefined"),
    flag("literalPaths"),
  ]),
  ...optionsOf(
    "Collection.totals",
    (given) => users.totals(given),
    ["by", "sum", "min", "max"].map((list) => argument(list, [], "undefined")),
  ),
  ...optionsOf("Collection.watch", (given) => users.watch(given), [text("prefix"), signal]),
  ...optionsOf("CollectionIndex.page", (given) => byName.page({ limit: 1, ...given }), [
    argument("prefix", [], "undefined"),
    text("startsWith"),
    ...order,
  ]),
});
