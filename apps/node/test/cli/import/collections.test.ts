/* Export and import of collections: indexes, migrations, and the types of columns. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { all, openHere } from "@holdfast/database/test/stage";
import { type Result, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { exportedCollection } from "../../../src/cli/collection/exported-collection.ts";
import type { Collection, Database } from "../../../src/index.ts";
import { runHere } from "../../run-here.ts";

interface Product {
  readonly sku?: string;
  readonly price: number;
  readonly at?: Date;
}

interface Shop extends AsyncDisposable {
  readonly db: Database;
  readonly folder: string;
  readonly products: Collection<Product>;
  /** Runs a command whose words have no spaces. FILE stands for a path. */
  run(line: string): Promise<Result>;
  /** Imports a text. */
  load(text: string, flags: string): Promise<Result>;
  /** Calls the migration on a collection, and resolves with its prices. */
  prices(name: string): Promise<number[]>;
}

const place = useWorkplace();
const LONG = { tags: "long" };
const INDEXES = { sku: { fields: ["sku"], unique: true }, price: { fields: ["price", "at"] } } as const;
const CENTS = {
  name: "cents",
  change: (product: Product): Product => ({ ...product, price: product.price * 100 }),
};

async function shopNamed(name: string): Promise<Shop> {
  const folder = join(place.directory, name);
  const db = await openHere(folder);
  await db.collection<Product>("products", { indexes: INDEXES });
  const products = await db.collection<Product>("products", { anyShape: true });
  await products.put("lamp", { sku: "L", price: 7, at: new Date(5) });
  await products.put("rug", { sku: "R", price: 9 });
  const run = (line: string): Promise<Result> => {
    const [command = "", ...rest] = line.split(" ").map((word) => word.replace("FILE", `${folder}.file`));
    return runHere([command, folder, ...rest]);
  };
  return {
    db,
    folder,
    products,
    run,
    async load(text, flags) {
      await writeFile(`${folder}.file-source`, text);
      return await run(`import FILE-source ${flags}`);
    },
    async prices(collection) {
      const records = await db.collection<Product>(collection, { migrations: [CENTS] });
      return (await all(records.scan())).map(({ value }) => value.price);
    },
    [Symbol.asyncDispose]: () => db.close(),
  };
}

function lineWith(description: unknown): string {
  return `${JSON.stringify({ key: "a", value: '{"price":1}', "holdfast:collection": description })}\n`;
}

test("export and import give the same records, indexes and finished migrations", async () => {
  await using shop = await shopNamed("same");
  await shop.prices("products");
  await shop.run("export FILE --collection products");

  const [first, again] = [
    await shop.run("import FILE --collection copy"),
    await shop.run("import FILE --collection copy"),
  ];

  expect([first, again]).toMatchObject([
    { code: 0, stderr: "", stdout: expect.stringContaining("restored 2 indexes and 1 migration") },
    { code: 0, stderr: "" },
  ]);
  const copy = await shop.db.collection<Product>("copy", { anyShape: true });
  expect(await copy.indexes()).toEqual(await shop.products.indexes());
  expect(await shop.prices("copy")).toEqual([700, 900]);
  expect(await all(copy.scan())).toStrictEqual(await all(shop.products.scan()));
  expect(await copy.check()).toMatchObject({ entriesCount: 3, problemsCount: 0 });
  const lines = (await readFile(`${shop.folder}.file`, "utf8")).trim().split("\n");
  expect(lines.map((line) => Object.keys(JSON.parse(line)))).toEqual([
    ["key", "value", "holdfast:types", "holdfast:migrated", "holdfast:collection"],
    ["key", "value", "holdfast:migrated"],
  ]);
});

test("the export of a snapshot has its indexes and migrations, also if it skips damage", LONG, async () => {
  await using shop = await shopNamed("past");
  const early = { name: "early", change: (product: Product) => product };
  await shop.db.collection("products", { migrations: [early] });
  await shop.products.snapshot("one");
  await shop.db.collection("products", { migrations: [early, CENTS] });
  await shop.products.dropIndex("price");

  for (const flag of ["", " --skip-damage"]) {
    const { stdout } = await shop.run(`export - --collection products --at one${flag}`);
    expect(JSON.parse(stdout.split("\n")[0] ?? "")["holdfast:collection"]).toEqual({
      indexes: { sku: INDEXES.sku, price: { ...INDEXES.price, unique: false } },
      migrations: { early: { doneCount: 2, isDone: true, order: 0 } },
    });
  }
});

test("an export does not have an index that was added after its moment, nor lack an earlier one", async () => {
  const item = (key: string, value: object): { key: Buffer; value: Buffer } => ({
    key: Buffer.from(key),
    value: Buffer.from(JSON.stringify(value)),
  });
  let scanCount = 0;
  async function* pages({
    prefix,
  }: {
    readonly prefix?: Uint8Array;
  }): AsyncGenerator<ReturnType<typeof item>[]> {
    scanCount += 1;
    const indexes = scanCount === 1 ? [] : [{ name: "n", id: "1", fields: ["n"], later: true }];
    yield [
      prefix === undefined ? item("ra", {}) : item("d", { indexes: [...indexes, { name: "b", build: "2" }] }),
    ];
  }

  const found = await all(exportedCollection(pages));

  expect(found.flatMap(({ items }) => items)).toHaveLength(1);
  expect(found[0]?.description).toEqual({ indexes: { n: { fields: ["n"], later: true } }, migrations: {} });
});

test("an import keeps the order of the migrations, and an open handle that does not list them stops", async () => {
  await using shop = await shopNamed("order");
  const [ten, two] = [
    { ...CENTS, name: "10" },
    { ...CENTS, name: "2" },
  ];
  await shop.db.collection("products", { migrations: [ten, two] });
  await shop.run("export FILE --collection products");
  const older = await shop.db.collection("copy", { migrations: [] });

  await shop.run("import FILE --collection copy");

  const unlisted = { code: "ERR_HOLDFAST_MIGRATION_LIST", facts: { migration: "10" } };
  await expect(older.get("rug")).rejects.toMatchObject(unlisted);
  await expect(shop.db.collection("copy", { migrations: [two, ten] })).rejects.toMatchObject(unlisted);
  expect(await (await shop.db.collection("copy", { migrations: [ten, two] })).get("rug")).toMatchObject({
    price: 90_000,
  });
});

test("an empty collection keeps its indexes and migrations", LONG, async () => {
  await using shop = await shopNamed("empty");
  await shop.products.batch([{ key: "lamp" }, { key: "rug" }]);
  await shop.prices("products");
  const { stdout } = await shop.run("export - --collection products");

  expect(JSON.parse((await shop.load(stdout, "--collection copy --json")).stdout)).toMatchObject({
    records: 0,
  });
  const copy = await shop.db.collection<Product>("copy", { anyShape: true });
  await copy.put("new", { price: 100 });
  expect([await shop.prices("copy"), await copy.indexes()]).toEqual([[100], await shop.products.indexes()]);
});

test("an unfinished migration goes on where it was, also behind a prefix", LONG, async () => {
  await using shop = await shopNamed("unfinished");
  await shop.products.batch(Array.from({ length: 300 }, (_, at) => ({ key: `k${at}`, value: { price: 1 } })));
  const stop = new AbortController();
  await expect(
    shop.db.collection("products", {
      migrations: [CENTS],
      signal: stop.signal,
      onProgress: () => stop.abort(),
    }),
  ).rejects.toThrow("cancelled");
  await shop.run("export FILE --collection products");
  const exported = await readFile(`${shop.folder}.file`, "utf8");
  expect(exported).toContain('"after":"k');
  const mixed = exported.slice(exported.indexOf("\n") + 1);
  expect((await shop.load(mixed, "--collection part --migrated cents")).stderr).toMatch(
    /has passed no migration, but --migrated says the migration "cents"/,
  );

  await shop.run("import FILE --collection copy --prefix z/");

  expect((await shop.run("import FILE --collection copy --prefix a/")).code).toBe(2);
  expect(await shop.prices("copy")).toEqual([...Array.from({ length: 300 }, () => 100), 700, 900]);
});

test(
  "an import does not mix records that have passed a migration with those that have not",
  LONG,
  async () => {
    await using shop = await shopNamed("mixed");
    const migrated = lineWith({ migrations: { cents: { isDone: true } } });

    for (const flags of ["--dry-run", "--skip-invalid"])
      expect(await shop.load(migrated, `--collection products ${flags}`)).toMatchObject({
        code: 2,
        stderr: expect.stringMatching(/"cents" has not come equally far.*--records-only/),
      });
    expect(await shop.prices("products")).toEqual([700, 900]);

    await shop.prices("fresh");
    expect((await shop.load(lineWith({}), "--collection fresh")).stderr).toMatch(/"cents", so it runs again/);
    expect(await shop.prices("fresh")).toEqual([100]);
    expect(await shop.load(migrated, "--collection bare --records-only")).toMatchObject({
      code: 0,
      stderr: "",
    });
    expect(await shop.prices("bare")).toEqual([100]);
  },
);

test("an older export does not mix euros with cents, also without its first line", async () => {
  await using shop = await shopNamed("older");
  const { stdout } = await shop.run("export - --collection products");
  await shop.prices("products");
  await shop.products.delete("rug");

  for (const flags of ["--dry-run", "--skip-invalid", "--replace"])
    expect([
      await shop.load(stdout, `--collection products ${flags}`),
      await shop.load(stdout.slice(stdout.indexOf("\n") + 1), `--collection products ${flags}`),
    ]).toMatchObject([refusal('the migration "cents"'), refusal("does not say which migrations")]);
  expect(await shop.prices("products")).toEqual([700]);

  await shop.load(stdout, "--collection old");
  await shop.prices("old");
  const migrated = await shop.run("export - --collection old");
  expect(await shop.load(migrated.stdout, "--collection products")).toMatchObject({ code: 0, stderr: "" });
  expect(await shop.prices("products")).toEqual([700, 900]);
});

/** The lines of the products, once they have passed these migrations. */
async function linesAfter(shop: Shop, ...migrations: (typeof CENTS)[]): Promise<string[]> {
  await shop.db.collection("products", { migrations });
  return (await shop.run("export - --collection products")).stdout.split(/(?<=\n)/);
}

const refusal = (words: string | RegExp): object => ({ code: 2, stderr: expect.stringMatching(words) });
const QUIET = { code: 0, stderr: "" };
const TAX = {
  name: "tax",
  change: (product: Product): Product => ({ ...product, price: product.price + 1 }),
};

test("900 cents do not become 90,000 when a filter has dropped the first line of their export", async () => {
  await using shop = await shopNamed("filtered");
  const [, rug = ""] = await linesAfter(shop, CENTS);

  for (const flags of ["copy", "copy --dry-run", "copy --skip-invalid", "products --replace"])
    expect(await shop.load(rug, `--collection ${flags}`)).toMatchObject(
      refusal(/passed the migration "cents".*add --migrated cents/),
    );

  for (const name of ["copy", "copy", "products"])
    expect(await shop.load(rug, `--collection ${name} --migrated cents`)).toMatchObject({ code: 0 });
  expect([await shop.prices("copy"), await shop.prices("products")]).toEqual([[900], [700, 900]]);
});

test("lines that were sorted, split or parsed by a script pass no migration twice", LONG, async () => {
  await using shop = await shopNamed("sorted");
  const [lamp = "", rug = ""] = await linesAfter(shop, CENTS, TAX);
  const parsed = JSON.stringify({ ...JSON.parse(rug), value: { price: 901 } }, undefined, 2);

  for (const source of [rug + lamp, parsed])
    expect(await shop.load(source, "--collection sorted")).toMatchObject(refusal('2 migrations up to "tax"'));
  for (const names of ["tax", "cents", "cents,vat", "cents,tax,vat"])
    expect(await shop.load(rug, `--collection sorted --migrated ${names}`)).toMatchObject(
      refusal("but --migrated says"),
    );
  expect(await shop.load(lamp, "--collection sorted --migrated tax,cents")).toMatchObject(
    refusal("lists other migrations than --migrated"),
  );

  expect(await shop.load(rug + lamp, "--collection sorted --migrated cents,tax")).toMatchObject(QUIET);
  for (const part of [rug, lamp])
    expect(await shop.load(part, "--collection split --migrated cents,tax")).toMatchObject(QUIET);
  for (const name of ["sorted", "split"]) {
    const copy = await shop.db.collection<Product>(name, { migrations: [CENTS, TAX] });
    expect(await all(copy.scan())).toEqual(await all(shop.products.scan()));
    expect(await copy.indexes()).toHaveLength(2);
  }
});

test(
  "--records-only does not repeat a migration in silence, and keeps it with --migrated",
  LONG,
  async () => {
    await using shop = await shopNamed("only");
    const whole = (await linesAfter(shop, CENTS)).join("");

    expect([
      await shop.load(whole, "--collection bare --records-only"),
      await shop.load(whole, "--collection kept --records-only --migrated cents"),
      await shop.load(whole, "--collection kept --records-only"),
    ]).toMatchObject([
      { code: 0, stderr: expect.stringMatching(/"cents".*runs it again.*--migrated/) },
      QUIET,
      QUIET,
    ]);
    expect(await shop.prices("kept")).toEqual([700, 900]);
  },
);

test("concatenated files do not put euros among cents, or cents among euros", LONG, async () => {
  await using shop = await shopNamed("joined");
  const [[oldLamp = "", oldRug = ""], [lamp = "", rug = ""]] = [
    await linesAfter(shop),
    await linesAfter(shop, CENTS),
  ];

  expect([
    await shop.load(lamp + oldRug, "--collection one"),
    await shop.load(oldLamp + rug, "--collection two"),
    await shop.load(oldRug + lamp, "--collection three"),
    await shop.load(lamp + rug + lamp + rug, "--collection four"),
  ]).toMatchObject([
    refusal("line 2: the record names no migration"),
    refusal(
      'line 2: the record has passed the migration "cents", but the export before it says no migration',
    ),
    refusal("line 1: the source does not say which migrations"),
    QUIET,
  ]);
  expect(await Array.fromAsync(["one", "two", "three", "four"], (name) => shop.prices(name))).toEqual([
    [700],
    [700],
    [],
    [700, 900],
  ]);
});

test("--migrated does not mix its records with those of fewer or more migrations", LONG, async () => {
  await using shop = await shopNamed("stated");
  const load = (flags: string): Promise<Result> =>
    shop.load("id,price\nvase,500\n", `--key id --types price=number ${flags}`);
  await (await shop.db.collection("taxed", { migrations: [CENTS, TAX] })).put("pot", { price: 101 });
  await shop.db.collection("empty", { migrations: [CENTS, TAX] });

  expect([
    await load("--collection products --migrated cents"),
    await load("--collection taxed --migrated cents"),
    await load("--collection empty --migrated cents"),
    await load("--collection table --migrated cents"),
    await load("--collection bad --migrated cents,cents"),
    await load("--collection bad --migrated ce/nts"),
    await load("--migrated cents"),
  ]).toMatchObject([
    refusal('"cents" has not come equally far.*in place of --migrated'),
    refusal('from before the migration "tax"'),
    { code: 0, stderr: expect.stringContaining('"tax", so it runs again') },
    QUIET,
    refusal("repeats a name"),
    refusal("the name of a migration"),
    refusal("is for a collection"),
  ]);
  const filled = await shop.db.collection<Product>("empty", { migrations: [CENTS, TAX] });
  expect([(await filled.get("vase"))?.price, await shop.prices("table")]).toEqual([501, [500]]);
});

test("the lines of an export of 0.7, which name no migrations, keep their cents", LONG, async () => {
  await using shop = await shopNamed("released");
  const [lamp = "", rug = ""] = (await linesAfter(shop, CENTS)).map((line) =>
    line.replace(',"holdfast:migrated":[1,"cents"]', ""),
  );

  expect([
    await shop.load(lamp + rug, "--collection whole"),
    await shop.load(rug, "--collection part --migrated cents"),
    await shop.load(rug, "--collection whole"),
    await shop.load(rug, "--collection whole --records-only"),
    await shop.load(rug + lamp, "--collection sorted"),
    await shop.load(rug, "--collection filtered"),
  ]).toMatchObject([
    QUIET,
    QUIET,
    refusal("--records-only"),
    { code: 0 },
    refusal("first line"),
    refusal("--migrated"),
  ]);
  expect([await shop.prices("whole"), await shop.prices("part")]).toEqual([[700, 900], [900]]);
});

test.each(["collection", "dataset"] as const)(
  "a table that replaces the values of a %s does not turn their dates into text",
  LONG,
  async (kind) => {
    await using shop = await shopNamed(`dates-of-${kind}`);
    const tasks = kind === "dataset" ? await shop.db.dataset("tasks") : await shop.db.collection("tasks");
    const [at, text] = [new Date(0), new Date(0).toISOString()];
    await tasks.put("a", { id: "a", at: "soon" });
    const early = (await shop.run(`export - --${kind} tasks`)).stdout;
    await tasks.put("a", { id: "a", at, "due/~": at });
    const load = (row: string, flags = ""): Promise<Result> =>
      shop.load(`id,at,due/~\n${row}\n`, `--${kind} tasks --key id --replace${flags}`);

    expect([
      await load(`a,${text},${text}`),
      await load(`a,${text},${text}`, " --dry-run"),
      await load(`a,${text},${text}`, " --types at=date"),
      await load(`a,${text},${text}\nb,,`, " --skipped FILE-left"),
    ]).toMatchObject([
      refusal('line 2: .*type Date at "/at".*--types.*--drop-types'),
      refusal("--drop-types"),
      refusal('at "/due~1~0"'),
      { code: 0, stderr: expect.stringContaining("skipped 1") },
    ]);
    expect([await tasks.get("a"), await tasks.has("b")]).toEqual([{ id: "a", at, "due/~": at }, true]);

    expect(await load(`a,${text},-`, " --types at=date --null -")).toMatchObject({ code: 0 });
    expect(await tasks.get("a")).toEqual({ id: "a", at, "due/~": null });
    expect(await load(`a,${text},`, " --drop-types")).toMatchObject({ code: 0 });
    expect(await tasks.get("a")).toMatchObject({ at: text });
    await tasks.put("a", { at });
    expect(await shop.load(early, `--${kind} tasks --replace`)).toMatchObject(QUIET);
    expect(await tasks.get("a")).toEqual({ id: "a", at: "soon" });
  },
);

test("an import adds missing indexes, and keeps those of the collection", LONG, async () => {
  await using shop = await shopNamed("indexes");
  await shop.products.put("twin", { price: 9 });
  const load = (indexes: object): Promise<Result> =>
    shop.load(lineWith({ indexes }), "--collection products");

  expect(await load({ one: { fields: ["price"], unique: true } })).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/cannot be added.*same price.*before it: 0/),
  });
  expect((await load({ sku: { fields: ["at"] }, cost: { fields: ["price"] } })).stderr).toContain(
    'keeps its index "sku"',
  );
  expect(await shop.products.indexes()).toMatchObject([INDEXES.sku, INDEXES.price, { name: "cost" }]);
});

test("a description is checked like a declaration", LONG, async () => {
  await using shop = await shopNamed("edited");
  const many = (count: number, value: object): object =>
    Object.fromEntries(Array.from({ length: count }, (_, at) => [`n${at}`, value]));

  for (const [description, cause] of [
    [null, "must be an object"],
    [{ views: {} }, '"views"'],
    [{ indexes: { a: { fields: ["a"], sparkle: true } } }, '"sparkle"'],
    [{ indexes: { a: { fields: ["a"], id: "AAAAAA" } } }, '"id"'],
    [{ indexes: { "a b": { fields: ["a"] } } }, "the name of an index"],
    [{ indexes: many(33, { fields: ["a"] }) }, "the number of indexes"],
    [{ migrations: many(4097, { isDone: true }) }, "the number of migrations"],
    [{ migrations: { a: {} } }, "needs either"],
    [{ migrations: { a: { after: 5 } } }, "migrations.a.after"],
  ] as const)
    expect(await shop.load(lineWith(description), "--collection copy --skip-invalid")).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(cause),
    });
  expect((await shop.run("export - --collection copy")).stdout).toBe("");
});

test(
  "an import warns that a plain dataset gets no indexes, and refuses lines that do not say their migrations",
  LONG,
  async () => {
    await using shop = await shopNamed("lacking");

    const [plain, old] = [
      await shop.load(lineWith({}), "--quiet"),
      await shop.load('{"key":"a","value":"{}"}\n{"key":"b","value":"{}"}\n', "--collection copy"),
    ];

    expect(plain).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/^.*--collection NAME restores them\n$/),
    });
    expect(old).toMatchObject({ code: 2, stderr: expect.stringMatching(/which migrations.*--records-only/) });
    expect((await shop.run("export - --collection copy")).stdout).toBe("");
  },
);

test("a dry run accepts a collection that the import would create, and creates nothing", LONG, async () => {
  await using shop = await shopNamed("dry");
  const codesOf = async (text: string, flags: string): Promise<unknown[]> => [
    (await shop.load(text, `${flags} --dry-run`)).code,
    (await runHere(["dataset", "list", shop.folder])).stdout.includes("new"),
    (await shop.load(text, flags)).code,
  ];

  expect(await codesOf("id\n1\n", "--key id --dataset new")).toEqual([3, false, 3]);
  expect(await codesOf("id\n1\n", "--key id --collection ?")).toEqual([2, false, 2]);
  expect(await codesOf("5\n", "--number n --collection products")).toEqual([2, false, 2]);
  expect(await codesOf("id\n1\n", "--key id --prefix p --collection new/one")).toEqual([0, false, 0]);
});

test('after an import of CSV, "at least 200" does not return 9', async () => {
  await using shop = await shopNamed("typed");
  const table = "id;sku;price;at\na;007;9;01.02.2026\nb;008;1.200,50;02.02.2026\nc;009;n/a;\n";
  const flags =
    "--key id --collection products --types price=number --types at=date --decimal , --date-order dmy";

  expect(await shop.load(table, `${flags} --dry-run`)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('line 4, column "price": "n/a" is not a number'),
  });
  expect((await shop.load(table, `${flags} --skipped FILE-left`)).stderr).toMatch(
    /^.*skipped 1 invalid.*\n$/,
  );
  expect(await all(shop.products.by("price").scan({ from: 200 }))).toEqual([
    { key: "b", value: { id: "b", sku: "008", price: 1200.5, at: new Date("2026-02-02") } },
  ]);
});

test(
  "an import warns of columns that an index misses, and refuses those that it sorts as text",
  LONG,
  async () => {
    await using shop = await shopNamed("warned");
    const warnings = async (text: string, flags = ""): Promise<string[]> =>
      (await shop.load(text, `--key id --collection products${flags}`)).stderr.split("\n").slice(0, -1);

    expect(await warnings("id,sku,price\na,A,9\n")).toEqual([
      expect.stringMatching(/line 2: "price" has text in the source, but numbers in the index.*price=number/),
    ]);
    expect(await warnings("id,SKU,price\na,A,9\n", " --types price=number")).toEqual([
      expect.stringMatching(/header has no column "sku".*rename "SKU"/),
      expect.stringContaining('header has no column "at"'),
    ]);
    expect(await warnings('{"id":"b","sku":"B","price":1,"at":null}\n{"id":"c","Price":1}\n')).toEqual([
      expect.stringMatching(/1 of 2 records have no field "price".*rename "Price"/),
    ]);
    const table = "id,sku,price,at\nd,12,7,2026-03-02\n";
    expect(await warnings(table, " --types price=number")).toEqual([
      expect.stringMatching(/line 2: "at" .*--types at=date/),
    ]);
    expect(await warnings(table, " --types price=number,at=date")).toEqual([]);
    expect(await warnings("id,sku,price,at\ne,E,7,2026-03-02\n", " --types price=text,at=date")).toEqual([
      expect.stringMatching(/line 2: .*"price".* is text, but other records have a number.*NOT_INDEXABLE/),
    ]);
  },
);
