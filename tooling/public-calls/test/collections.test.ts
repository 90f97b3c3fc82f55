import { removeMemoryDevice } from "@holdfast/block-device";
import * as holdfast from "holdfast";
import { afterAll } from "vitest";
import { type Argument, argument, optionsOf, type PublicCall, testRefusals } from "./wrong-arguments.ts";

const db = await holdfast.open(":memory:");
const users = await db.collection("users", { indexes: { name: { fields: ["name"] } } });
const byName = users.by("name");
const MEMORY = "memory:public-collections?size=64M";
await holdfast.makeVolume(MEMORY);
const volume = await holdfast.openVolume(MEMORY);
const clientKey = holdfast.makeClientKey("app");
const service = await volume.serveClients({
  listen: "tls://127.0.0.1:0",
  clients: [{ key: clientKey, write: ["*"] }],
});
const client = await holdfast.connect(service.address, { key: clientKey });

afterAll(async () => {
  for (const each of [client, service, volume, db]) await each.close();
  removeMemoryDevice("public-collections");
});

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

const declaration = [
  argument("validator", undefined, "undefined"),
  argument("migrations", [], "undefined"),
  argument("indexes", {}, "undefined", "object"),
  ...["anyShape", "create", "independent"].map(flag),
];
const ofCall = [argument("onProgress", undefined, "undefined", "function"), flag("dryRun"), signal];

/** The calls that open collections. */
function openingsOf(
  title: string,
  owner: holdfast.Database | holdfast.RemoteVolume,
): Record<string, PublicCall> {
  const [collection, collections] = ["collection", "collections"].map((method) =>
    Reflect.get(owner, method).bind(owner),
  );
  return {
    ...methodsOf(title, owner, {
      collection: [name, options],
      collections: [argument("collections", { users: {} }, "object"), options],
    }),
    ...optionsOf(`${title}.collection`, (given) => collection("users", given), [...declaration, ...ofCall]),
    ...optionsOf(`${title}.collections`, (given) => collections({ users: {} }, given), ofCall),
    ...optionsOf(`${title}.collections`, collections, [argument("users", {}, "undefined", "object")]),
    ...optionsOf(
      `a declaration for ${title}.collections`,
      (given) => collections({ users: given }),
      declaration,
    ),
  };
}

testRefusals({
  ...openingsOf("Database", db),
  ...openingsOf("RemoteVolume", client),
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
