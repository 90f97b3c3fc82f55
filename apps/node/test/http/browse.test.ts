import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { type IncomingMessage, request, type RequestOptions } from "node:http";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { readVolume } from "@holdfast/database";
import { openHere } from "@holdfast/database/test/stage";
import { SILENT_LOGGER } from "@holdfast/environment";
import { listenHttp } from "@holdfast/http";
import { shown, someValues } from "@holdfast/values/test/arbitraries";
import { digestOf, newFolder, useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import { browseHandler } from "../../src/cli/browse/handler.ts";
import { createStatusHandler, directoryOrigin } from "../../src/index.ts";

interface Page {
  readonly response: IncomingMessage;
  readonly html: string;
  readonly words: string;
  readonly keys: string[];
}

const workplace = useWorkplace();
const { signal } = new AbortController();
const idOf = (key: string): string => Buffer.from(key).toString("base64url");
const wordsOf = (html = ""): string =>
  html
    .replaceAll("<br>", "\n")
    .replaceAll(/<style>[^<]*|<[^>]*>/g, "")
    .replaceAll(/&#(\d+);/g, (_, code) => String.fromCodePoint(Number(code)));

async function browse(folder: string): Promise<string> {
  const { stdout } = workplace.spawn(["browse", folder, "--json", "--wait", "600"]);
  if (stdout !== null)
    for await (const line of createInterface({ input: stdout })) return JSON.parse(line).url;
  throw new Error("the command printed no address");
}

async function load(url: string, options: RequestOptions = {}): Promise<Page> {
  const [response] = await once(request(url, { agent: false, ...options }).end(), "response");
  const html = await text(response);
  const keys = Array.from(html.matchAll(/<(?:li|th scope="row")>(<a .*?<\/a>)/g), ([, key]) => wordsOf(key));
  return { response, html, words: wordsOf(html), keys };
}

async function allPages(url: string): Promise<Page[]> {
  const page = await load(url);
  const next = /rel="next" href="([^"]*)"/.exec(page.html)?.[1];
  return [page, ...(next === undefined ? [] : await allPages(new URL(wordsOf(next), url).href))];
}

async function pagesOf(url: string): Promise<string[][]> {
  return (await allPages(url)).map(({ keys }) => keys);
}

function tableOf({ html }: Page): string[][] {
  return Array.from(html.matchAll(/<tr>(.*?)<\/tr>/g), ([, row = ""]) =>
    row
      .split(/<\/t[hd]>/)
      .slice(0, -1)
      .map(wordsOf),
  );
}

test("the pages of a search have each item once, in both directions, and browsing changes no file", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const keys = Array.from({ length: 27 }, (_, at) => `k/${10 + at}`);
  const changes = ["a", ...keys, "z"].map((key) => ({ key, value: { key } }));
  await db.batch(changes);
  await (await db.collection("users", { indexes: { key: { fields: ["key"] } } })).batch(changes);
  const files = await db.objects("main");
  await Promise.all(changes.map(({ key }) => files.put(key, key)));
  await Promise.all(Array.from({ length: 32 }, (_, at) => db.dataset(`tenant${10 + at}`)));
  await (await db.queue("mail")).add({ to: "ada" });
  await db.close();
  const before = [readdirSync(folder), await digestOf(`${folder}/volume.hf`)];
  const url = await browse(folder);

  for (const search of [
    "dataset=main&prefix=k/",
    "dataset=users&prefix=k/",
    "dataset=users&index=key&field0=k/*",
  ]) {
    expect(await pagesOf(`${url}?${search}`)).toEqual([keys.slice(0, 25), keys.slice(25)]);
    expect((await pagesOf(`${url}?${search}&reverse=on`)).flat()).toEqual(keys.toReversed());
  }
  expect(await pagesOf(`${url}?store=main&prefix=k/`)).toEqual([keys.slice(0, 25), keys.slice(25)]);
  expect((await load(`${url}?dataset=queues/mail`)).words).toContain('"ada"');
  expect((await load(url)).words).not.toContain("tenant41");
  expect((await load(`${url}?names=41`)).words).toContain("tenant41");
  for (const missing of ["dataset=none", "store=none", "dataset=users&index=none"])
    expect((await load(`${url}?${missing}`)).response.statusCode).toBe(404);
  expect([readdirSync(folder), await digestOf(`${folder}/volume.hf`)]).toEqual(before);
});

test("a search by index finds values of each type, and says why it cannot", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const records = await db.collection("mixed", {
    indexes: { both: { fields: ["group", "value"], mixedTypes: true } },
  });
  const values = {
    seven: 7,
    word: "7",
    zip: "01067",
    big: 2n ** 64n + 1n,
    yes: true,
    dots: "a..b",
    february: new Date("2026-02-28T23:00Z"),
    march: new Date("2026-03-01"),
  };
  await records.batch(Object.entries(values).map(([key, value]) => ({ key, value: { group: 1, value } })));
  await db.close();
  const url = await browse(folder);

  for (const [group, value, keys, words] of [
    ["1", "7", ["seven"], "value is the number 7. Other records match as text"],
    ["1", '"7"', ["word"], 'value is the text "7"'],
    ["1", "01067", ["zip"], "is the text"],
    ["1", "18446744073709551617", ["big"], "is the number"],
    ["1", "true", ["yes"], "is the boolean"],
    ["1", '"a..b"', ["dots"], "is the text"],
    ["1", "6.5..10", ["seven"], "from 6.5 up to 10"],
    ["1", "..7", ["seven"], "a number up to 7"],
    ["1", "2026-02", ["february"], "up to 2026-02-28T23:59:59.999Z"],
    ["1", "2026-02-28..", ["february", "march"], "a date from"],
    ["2", "7", [], "Nothing matches"],
    ["one", "", [], "group have the type number"],
    ["5..0", "", [], "low end"],
    ["", "7", [], "sorted by group first"],
  ] as const) {
    const page = await load(`${url}?index=both&field0=${group}&field1=${value}`);
    expect(page.words).toContain(words);
    expect(page.keys).toEqual(keys);
  }
});

test("dates in text are found by their period, and other text by advice", { tags: "long" }, async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const values = {
    iso: [
      "2025-12-31T23:59:59.999Z",
      "2026-03-01T00:00:00.000Z",
      "2026-03-31T09:30:15.000Z",
      "2026-04-01T00:00:00.000Z",
    ],
    sql: ["2025-12-31 23:59:59", "2026-03-01 00:00:00", "2026-03-31 09:30:15", "2026-04-01 00:00:00"],
    day: ["2025-12-31", "2026-03-01", "2026-03-31", "2026-04-01"],
    zip: ["1000", "2026", "20261", "mango"],
  };
  const indexes = Object.fromEntries(Object.keys(values).map((name) => [name, { fields: [name, "at"] }]));
  const orders = await db.collection("orders", { indexes });
  for (const at of [0, 1, 2, 3])
    await orders.put(`${at}`, {
      at,
      ...Object.fromEntries(Object.entries(values).map(([name, all]) => [name, all[at]])),
    });
  const url = await browse(folder);
  const search = (index: string, field0: string, field1 = ""): Promise<Page> =>
    load(`${url}?${new URLSearchParams({ dataset: "orders", index, field0, field1 }).toString()}`);
  const periods = {
    "2026-03": "12",
    "2026": "123",
    "..2026-03-31": "012",
    "2026-03-31": "2",
    "2026-03-15..2026-03": "2",
    "2025..2026": "0123",
    '"2026-03"': "",
    "2026-05": "",
  };
  const times = {
    "2026-03-31 09:30": "2",
    "2026-03-31T09:30:15Z": "2",
    "2026-03-31T09:31..": "3",
    "2026-03-31 09:31..": "3",
  };

  for (const index of ["iso", "sql", "day"])
    for (const [text, keys] of Object.entries({ ...periods, ...(index !== "day" && times) }))
      expect([index, text, (await search(index, text)).keys.join("")]).toEqual([index, text, keys]);

  expect((await search("iso", "2026-03")).words).toContain('iso is text with a date within "2026-03"');
  expect((await search("iso", "2026-03", "1")).words).toContain("give it one exact value");
  expect((await search("day", "2026-03-01", "1")).keys).toEqual(["1"]);
  expect((await search("zip", "2026")).keys).toEqual(["1"]);
  for (const text of ["man", "1..man"])
    expect((await search("zip", text)).words).toContain("man* finds them");
});

test("records are a table with the indexed fields first, and rare fields share a column", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const users = await db.collection("users", {
    indexes: { age: { fields: ["age"] }, city: { fields: ["home.city"] } },
  });
  const ada = { name: "<i>Ada", "<u>": "7", home: { city: "Oslo" }, age: 36, rare: [1n] };
  await users.put("ada", ada);
  for (const key of "bcde") await users.put(key, { name: key.repeat(100), "<u>": null, home: {} });
  await db.close();
  const url = await browse(folder);

  const page = await load(url);
  expect(tableOf(page).slice(0, 3)).toEqual([
    ["key", "age", "home.city", "name", "<u>", "home", "other fields"],
    ["ada", "36", "Oslo", "<i>Ada", "'7'", "{ city: 'Oslo' }", "{ rare: [ 1n ] }"],
    ["b", "", "", `${"b".repeat(59)}…`, "null", "{}", ""],
  ]);
  expect(page.html).not.toMatch(/<i>|<u>/);
  expect(page.words).toContain("5 records in the collection");
  const found = await load(`${url}?index=city&field0=Oslo`);
  expect(tableOf(found)[0]?.slice(0, 3)).toEqual(["key", "home.city", "age"]);
  expect(found.words).toContain("1 record found · 5 records in the collection");
  expect((await load(`${url}?prefix=x`)).words).toContain("0 records found · 5 records");
});

test("a record that is copied as JSON is whole, also with values that JSON lacks", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const plain = { text: `<script>\n\u202E${"x".repeat(70_000)}`, nested: { list: [1, null] } };
  const others = {
    at: new Date(0),
    big: 2n ** 64n,
    set: new Set([1]),
    map: new Map([["a", Buffer.from("hi")]]),
    nan: NaN,
  };
  await (await db.collection("notes")).put("a", { ...plain, ...others });
  await db.close();
  const url = await browse(folder);

  const link = /href="([^"]*)">The whole record as JSON/.exec((await load(`${url}?item=${idOf("a")}`)).html);
  const { html, response } = await load(url + wordsOf(link?.[1]));
  expect(JSON.parse(html).value).toEqual({
    ...plain,
    at: "1970-01-01T00:00:00.000Z",
    big: "18446744073709551616",
    set: [1],
    map: [["a", "aGk="]],
    nan: "NaN",
  });
  expect(response.headers).toMatchObject({
    "content-type": "text/plain; charset=utf-8",
    "x-content-type-options": "nosniff",
  });
  expect((await load(`${url}?item=${idOf("b")}&json=on`)).response.statusCode).toBe(404);
});

test("a record that is copied as JSON and put again does not lose its types", async () => {
  const folder = await newFolder();
  const notes = await (await openHere(folder)).collection("notes");
  const records = {
    typed: { at: new Date(0), big: 2n ** 64n, map: new Map([["a", Buffer.from("hi")]]) },
    plain: { text: "a" },
    alike: { key: "alike", value: "b" },
    any: { values: await someValues(200) },
  };
  await notes.batch(Object.entries(records).map(([key, value]) => ({ key, value })));
  const url = await browse(folder);

  for (const [key, record] of Object.entries(records)) {
    const { html } = await load(`${url}?item=${idOf(key)}&json=on`);
    await notes.delete(key);
    await workplace.succeed(["put", folder, key, "-", "--collection", "notes"], { input: html });

    expect(shown(await notes.get(key))).toBe(shown(record));
  }
});

test("a value of Temporal is not shown as empty, and a search finds it", async () => {
  const folder = await newFolder();
  const day = Reflect.get(globalThis, "Temporal").PlainDate.from("2027-01-31");
  await (
    await (await openHere(folder)).collection("bills")
  ).put("a", { day, days: new Set([day.add({ days: 1 })]) });
  const url = await browse(folder);

  expect((await load(url)).html).toContain("2027-01-31");
  expect((await load(`${url}?item=${idOf("a")}`)).html).toContain("2027-02-01");
  expect((await load(`${url}?text=2027-02`)).words).toContain("days");
});

test("a long count delays neither its page nor the next, and ends when the person leaves", async () => {
  const db = await openHere(await newFolder());
  await (await db.collection("users")).put("ada", { name: "Ada" });
  let visits = 0;
  let hasEnded = false;
  const handler = browseHandler({
    title: "data",
    token: "token",
    async visit(read, left) {
      visits += 1;
      // The second visit is the count of the first page, and the fourth that of the next.
      if (visits === 2) hasEnded = await once(left, "abort").then(() => true);
      if (visits === 4) throw new Error("no <answer>");
      return await read({ db, signal: left });
    },
  });
  const listener = await listenHttp({ host: "127.0.0.1", port: 0 }, handler, SILENT_LOGGER);
  onTestFinished(() => listener.close(0));
  const url = `${listener.url}token/`;

  const [response] = await once(request(url, { agent: false }).end(), "response");
  let html = "";
  response.on("data", (part: Buffer) => (html += part.toString()));
  await expect.poll(() => html).toMatch(/Ada.*<\/table>/s);
  expect((await load(url)).words).toMatch(/Ada.*No count: no <answer>/s);
  expect(hasEnded).toBe(false);
  response.destroy();
  await expect.poll(() => hasEnded).toBe(true);
});

test("a search for a text needs no index, pauses, says how far it has come, and goes on", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const notes = await db.collection("notes");
  const keys = Array.from({ length: 10_100 }, (_, at) => `n${10_000 + at}`);
  for (const part of [keys.slice(0, 5000), keys.slice(5000)])
    await notes.batch(part.map((key) => ({ key, value: { needle: "hay" } })));
  await notes.put("n10003", { title: "A Needle" });
  await notes.put("n20099", { parts: [{ tags: new Set(["needles"]) }], at: new Date("2026-03-14") });
  await db.close();
  const url = await browse(folder);

  const pages = await allPages(`${url}?text=needle`);
  expect(pages.flatMap((page) => page.keys)).toEqual(["n10003", "n20099"]);
  expect(pages[0]?.words).toMatch(/found 1 match in the first [\d,]+ records\..*Search further/s);
  expect(pages.at(-1)?.words).toContain("found 2 matches in 10,100 records, and is complete");
  for (const [search, found] of [
    ["prefix=n200&text=needle&path=parts.tags", ["n20099"]],
    ["prefix=n200&text=needle&path=title", []],
    ["prefix=n200&text=2026-03", ["n20099"]],
    ["prefix=n100&text=10042", ["n10042"]],
    ["prefix=n200&text=hay&reverse=on", keys.slice(-100, -1).toReversed()],
  ] as const)
    expect((await pagesOf(`${url}?${search}`)).flat()).toEqual(found);
});

test("a search in a field follows maps, sets and arrays, and says what it has not looked at", async () => {
  const folder = await newFolder();
  const shop = await (await openHere(folder)).collection("shop");
  await shop.put("a", {
    prices: new Map<unknown, unknown>([
      ["eur", { note: "needle" }],
      ["ada@example.org", "needle"],
      [7, ["hay", "needle"]],
    ]),
    tags: new Set([{ name: "needle" }]),
    "dotted.name": { inner: "needle" },
    pattern: /needle/,
    files: [Buffer.from("needle"), new ArrayBuffer(1)],
  });
  await shop.put("b", { prices: new Map([["usd", { note: "hay" }]]) });
  const url = await browse(folder);

  for (const [path, keys, words] of [
    ["prices.eur.note", ["a"], "1 match in 2 records, and is complete"],
    ["prices.note", ["a"], "prices.note: needle"],
    ["prices", ["a"], "prices.eur.note: needle"],
    ["prices.ada@example.org", ["a"], "1 match"],
    ["prices.7.1", ["a"], "1 match"],
    ["prices.7.0", [], "0 matches in 2 records, and is complete"],
    ["prices.usd.note", [], "0 matches in 2 records, and is complete"],
    ["tags.name", ["a"], "1 match"],
    ["dotted.name.inner", ["a"], "1 match"],
    ["pattern", ["a"], "/needle/"],
    ["files", [], "0 matches in 2 records. It has not looked into the bytes of 1 record."],
    ["prices.yen", [], 'No record has the field "prices.yen", in 2 records'],
    ["constructor", [], "No record has the field"],
  ] as const) {
    const page = await load(`${url}?text=needle&path=${path}`);
    expect([path, page.keys, page.words]).toEqual([path, keys, expect.stringContaining(words)]);
  }
  expect((await load(`${url}?text=usd`)).keys).toEqual(["b"]);
  expect((await load(`${url}?path=prices`)).words).toContain("no effect without a text");
});

test("the way back through long keys keeps its addresses short, and then leads to the first page", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  await db.batch(
    Array.from({ length: 130 }, (_, at) => ({ key: `${100 + at}`.padEnd(900, "k"), value: at })),
  );
  const url = await browse(folder);
  const pages = await allPages(url);
  const before = (page: Page | undefined): string | undefined =>
    /rel="prev" href="([^"]*)"/.exec(page?.html ?? "")?.[1];

  const fifth = await load(url + wordsOf(before(pages[5])));
  const fourth = await load(url + wordsOf(before(fifth)));

  expect([pages.length, fifth.keys, fourth.keys]).toEqual([6, pages[4]?.keys, pages[3]?.keys]);
  expect(before(fourth)).toBeUndefined();
  expect(fourth.words).toContain("First page");
});

test("each row of a search for a text shows its match, also one that no cell has room for", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const notes = await db.collection("notes");
  await notes.batch(
    Object.entries({
      a: { body: `${"ß".repeat(3000)} Große Straße ${"y".repeat(100)}` },
      b: { body: "x", rare: [{ "<i>": new Set(["<b>STRASSE</b>\u202E"]) }] },
      c: { body: `${"😀".repeat(30)} strasse${"😀".repeat(30)}` },
      strasse: { body: "x" },
    }).map(([key, value]) => ({ key, value })),
  );
  await db.close();
  const url = await browse(folder);

  const page = await load(`${url}?text=strasse`);

  expect(tableOf(page).map((row) => row.slice(0, 2))).toEqual([
    ["key", "match"],
    ["a", `body: …${"ß".repeat(13)} Große Straße ${"y".repeat(18)}…`],
    ["b", String.raw`rare.<i>: <b>STRASSE</b>\u{202e}`],
    ["c", `body: …${"😀".repeat(9)} strasse${"😀".repeat(9)}…`],
    ["strasse", "key: strasse"],
  ]);
  expect(page.html.match(/(?<=<b>)stra\w*ß?e(?=<\/b>)/gi)).toEqual([
    "Straße",
    "STRASSE",
    "strasse",
    "strasse",
  ]);
  expect(page.html).not.toContain("<i>");
  expect(tableOf(await load(`${url}?text=strasse&path=rare`))[1]?.[1]).toMatch(/^rare\.<i>: /);
});

test("a search by index knows its options, and the page says what the index holds", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const posts = await db.collection("posts", {
    indexes: {
      tree: {
        fields: [
          { path: "parent", nulls: true },
          { path: "rank", descending: true },
        ],
      },
      tags: { fields: [{ path: "tags", each: true, ignoreCase: true }], where: { deleted: null } },
      ranks: { fields: [{ path: "rank", nulls: true }] },
      titles: { fields: ["title"], include: ["rank", "author.name"] },
    },
  });
  await posts.put("a", { rank: 1, tags: ["Tea", "cups"] });
  await posts.put("b", { parent: null, rank: 2, tags: ["tea"], deleted: true });
  await posts.put("c", { parent: "null", rank: 3, tags: ["TEA"] });
  await db.close();
  const url = await browse(folder);

  for (const [search, keys, words] of [
    ["tree&field0=null", ["b", "a"], "parent is null or missing. Other records match as text"],
    [
      "tree&field0=null&field1=..1",
      ["a"],
      "rank has a value. It is sorted by parent, then by rank from high to low.",
    ],
    ['tree&field0="null"', ["c"], 'parent is the text "null"'],
    ["ranks&field0=null", [], "This index holds all records."],
    ["titles", [], "It is sorted by title. Its entries also carry rank, author.name."],
    ["tags&field0=tEa", ["a", "c"], "in which deleted is null or missing and tags has a value"],
    ["tags&field0=a..Z", ["a", "a", "c"], "3 entries found"],
    ["tags&field0=Z..a", [], "low end"],
    ["tags&text=cup", ["a", "a"], "tags in any case. A record comes once for each element of tags."],
  ] as const) {
    const page = await load(`${url}?index=${search}`);
    expect(page.words).toContain(words);
    expect(page.words).not.toContain("titles?");
    expect(page.keys).toEqual(keys);
  }
});

test("a queue shows its jobs by state, and not its internal items", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const mail = await db.queue("mail");
  await Promise.all(Array.from({ length: 51 }, (_, at) => mail.add({ to: `<i>${at}` })));
  await db.close();
  const url = await browse(folder);

  const { html, words, keys } = await load(`${url}?queue=mail`);
  expect(words).toMatch(/Waiting51.*"to":"<i>0"/s);
  expect(html).not.toContain("<i>");
  expect(keys).toEqual([]);
  const more = async (from: string): Promise<Page> =>
    await load(url + wordsOf(/href="([^"]*)">More waiting/.exec(from)?.[1]));
  expect((await more((await more(html)).html)).words.match(/<i>\d+/g)).toEqual(["<i>50"]);
  expect((await load(`${url}?queue=mail&state=lost`)).response.statusCode).toBe(400);
  expect((await load(`${url}?queue=none`)).response.statusCode).toBe(404);
});

test("values are readable and cut, also those of a program that starts later", async () => {
  const folder = await newFolder();
  await (await openHere(folder)).close();
  const url = await browse(folder);
  expect((await load(url)).words).toContain("Nothing is stored here");
  const db = await openHere(folder, { encoding: "structured" });
  await db.put("set", new Set([1n]), { expiresMs: 2.5 * 86_400_000 });
  await db.put("zz", "x".repeat(1e6), { ephemeral: true });
  await (await db.objects("files")).put("long", "€".repeat(1e5));
  mkdirSync(workplace.path("origin"));
  for (const name of ["held", "other"]) writeFileSync(workplace.path(`origin/${name}`), name);
  await readVolume(
    db,
    async (volume) => {
      const main = await volume.member.dataset();
      await main.put(Uint8Array.of(0x61, 0xff), Uint8Array.of(0xfe, 1));
      await main.put("json", '{"id":12345678901234567891,"a":"{,"}');
      await main.put("<i>\u202E", "<script>\u001B");
      await (
        await volume.member.objects("cache", { origin: directoryOrigin(workplace.path("origin")) })
      ).read("held");
    },
    signal,
  );

  const { html, words, keys } = await load(url);
  expect(keys).toEqual([String.raw`<i>\u{202e}`, String.raw`a\xff`, "json", "set", "zz"]);
  for (const part of ["Set(1) { 1n }", "expires in 2 d", "ephemeral", "fe 01", String.raw`<script>\u{1b}`])
    expect(words).toContain(part);
  expect(html).not.toMatch(/<script|<i>|\u202E|x{201}/);
  for (const key of keys.slice(0, 2)) expect((await load(`${url}?prefix=${key}`)).keys).toEqual([key]);
  expect((await load(`${url}?item=${idOf("json")}`)).words).toContain(
    '{\n  "id": 12345678901234567891,\n  "a": "{,"\n}',
  );
  for (const search of [`item=${idOf("zz")}`, `store=files&item=${idOf("long")}`]) {
    const page = await load(`${url}?${search}`);
    expect(page.words).toMatch(/only the beginning.*[x€]{1000}/s);
    expect(page.words.length).toBeLessThan(70_000);
  }
  expect((await load(`${url}?store=cache`)).keys).toEqual(["held"]);

  await db.close();
  expect((await load(`${url}?store=cache`)).keys).toEqual(["held"]);
  // This needs the database to itself, and replaces its file.
  expect(await workplace.run(["shrink", folder])).toMatchObject({ code: 0 });
  expect((await load(url)).keys).toEqual(keys.slice(0, -1));
});

test("only the printed address shows items, and the status handler shows none", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  await db.put("secret-key", "secret-value");
  const url = await browse(folder);
  const { response, words } = await load(url);
  expect(url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/[\da-f]{32}\/$/);
  expect(words).toContain("secret-value");
  expect(response.headers).toMatchObject({ "referrer-policy": "no-referrer", "cache-control": "no-store" });
  expect(response.headers["content-security-policy"]).toMatch(/^default-src 'none'; style-src 'sha256-/);
  expect(response.headers).not.toHaveProperty("set-cookie");

  for (const [options, status] of [
    [{ path: "/" }, 403],
    [{ path: `/${"0".repeat(32)}/` }, 403],
    [{ headers: { host: "rebound.example" } }, 421],
    [{ method: "POST" }, 405],
  ] as const) {
    const refused = await load(url, options);
    expect(refused.response.statusCode).toBe(status);
    expect(refused.html).not.toContain("secret-");
  }

  const listener = await listenHttp(
    { host: "127.0.0.1", port: 0 },
    createStatusHandler(db, { showJobData: true, authorize: () => true }),
    SILENT_LOGGER,
  );
  onTestFinished(() => listener.close(0));
  await expect.poll(async () => (await load(listener.url)).response.statusCode).toBe(200);
  for (const path of ["", "status.json", "metrics", "browse", new URL(url).pathname.slice(1)])
    expect((await load(`${listener.url}${path}?dataset=main&item=${idOf("secret-key")}`)).html).not.toContain(
      "secret-",
    );
});

test("browse refuses an address beyond loopback, and creates no database", async () => {
  const folder = await newFolder();
  expect(await workplace.run(["browse", folder, "--http", "0.0.0.0:0"])).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("listens only on"),
  });
  expect(await workplace.run(["browse", folder])).toMatchObject({ code: 1, stdout: "" });
  expect(existsSync(folder)).toBe(false);
});

test("a search by an index finds the times of Temporal, up to the last nanosecond of its period", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const indexes = Object.fromEntries(
    ["at", "day", "wall", "month", "time"].map((name) => [name, { fields: [name] }]),
  );
  const times = await db.collection("times", { indexes });
  for (const [key, iso] of Object.entries({ a: "2026-03-31T23:59:59.9999", b: "2026-04-01T00:00:00.5" })) {
    const wall = Temporal.PlainDateTime.from(iso);
    const [at, day, time] = [wall.toZonedDateTime("UTC"), wall.toPlainDate(), wall.toPlainTime()];
    await times.put(key, { at, day, wall, month: day.toPlainYearMonth(), time });
  }
  const url = await browse(folder);
  const search = (index: string, field0: string): Promise<Page> =>
    load(new URL(`?${new URLSearchParams({ dataset: "times", index, field0 }).toString()}`, url).href);

  for (const [index, word, keys] of [
    ["at", "2026-03", "a"],
    ["day", "2026-03", "a"],
    ["day", "2026-04-01", "b"],
    ["wall", "..2026-03-31 23:59", "a"],
    ["wall", "2026-04-01 00:00:00.500", "b"],
    ["month", "2026", "a,b"],
    ["time", "12:00..", "a"],
  ] as const)
    expect([index, word, (await search(index, word)).keys.join()]).toEqual([index, word, keys]);
  for (const index of ["at", "day"])
    expect((await search(index, "2026-04..2026-03")).words).toContain("Write the low end");
  expect((await search("day", "soon")).words).toContain("have the type plain date");
});
