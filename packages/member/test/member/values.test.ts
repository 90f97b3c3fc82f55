import { expect, test } from "vitest";
import { listed, sleep, withPast, write } from "../snapshots/past-rig.ts";
import { textOf } from "../world/member-world.ts";

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);

test("1,000 concurrent increments at two members each get their own number, and share their writes", () =>
  withPast(async ({ world, here, there }) => {
    let writeCount = 0;
    world.device.onWrite = () => void (writeCount += 1);

    const numbers = await Promise.all(upTo(1000).map((n) => (n % 2 === 0 ? here : there).increment("hits")));

    expect(numbers.sort((a, b) => a - b)).toEqual(upTo(1000));
    expect(textOf(await there.get("hits"))).toBe("1000");
    expect(writeCount).toBeLessThan(100);
  }));

test("increments count exactly once while the server is killed", () =>
  withPast(async ({ world, server, there }) => {
    const third = await (await world.begin().opening).dataset();
    const numbers: number[] = [];

    await Promise.all(
      [there, third, there, third].map(async (items) => {
        for (const _ of upTo(30)) if (numbers.push(await items.increment("n")) === 60) server.host.kill();
      }),
    );

    expect(numbers.sort((a, b) => a - b)).toEqual(upTo(120));
  }));

test("an increment that overflows or is cancelled fails alone", () =>
  withPast(async ({ here }) => {
    const aborter = new AbortController();
    const calls = [
      here.increment("n", 5),
      here.increment("n", Number.MAX_SAFE_INTEGER),
      here.increment("n", 100, { signal: aborter.signal }),
      here.increment("n", -7),
    ];
    aborter.abort();

    expect(await Promise.allSettled(calls)).toMatchObject([
      { value: 5 },
      { reason: { code: "ERR_HOLDFAST_COUNTER_OVERFLOW" } },
      { reason: { code: "ERR_HOLDFAST_CANCELLED" } },
      { value: -2 },
    ]);
  }));

test("an increment takes only whole numbers, and leaves other values alone", () =>
  withPast(async ({ here }) => {
    for (const value of ["", "1.5", "1e3", "0x10", "ten", "9007199254740993"]) {
      await here.put("n", value);
      await expect(here.increment("n")).rejects.toMatchObject({ code: "ERR_HOLDFAST_NOT_A_COUNTER" });
      expect(textOf(await here.get("n"))).toBe(value);
    }
    await here.put("n", "41\n");
    for (const by of [0.5, Number.NaN, Infinity, "1", 1n])
      await expect(here.increment("n", by as number)).rejects.toThrow("by must be");
    expect(await here.increment("n")).toBe(42);
  }));

test("a counter keeps the end that it got when it was created, and then begins anew", () =>
  withPast(async ({ world, here }) => {
    const counts = [];
    for (const _ of upTo(4)) {
      counts.push(await here.increment("rate", 1, { expiresMs: 100 }));
      await sleep(world, 60);
    }

    expect(counts).toEqual([1, 2, 1, 2]);
  }));

test("increments are not lost with a counter that another one of their turn has created already ended", () =>
  withPast(async ({ world, here }) => {
    const ended = { expiresAtMs: world.clock.wallMs() - 1 };

    const counts = await Promise.all([
      here.increment("n", 100, ended),
      here.increment("n"),
      here.increment("n"),
    ]);

    expect(counts).toEqual([100, 1, 2]);
    expect(textOf(await here.get("n"))).toBe("2");
  }));

test("of many that compare and set one key, one wins; an empty value is not an absent one", () =>
  withPast(async ({ here, there }) => {
    const won = await Promise.all(
      upTo(100).map((n) => (n % 2 === 0 ? here : there).compareAndSet("k", undefined, "")),
    );

    expect(won.filter(Boolean)).toHaveLength(1);
    expect(await here.compareAndSet("k", "other", "new")).toBe(false);
    expect(await here.compareAndSet("k", "", undefined)).toBe(true);
    expect(await there.get("k")).toBeUndefined();
  }));

test("count and deleteRange keep to their bounds, report progress and can be cancelled", () =>
  withPast(async ({ here, there }) => {
    await write(here, ["a=1", "c=1", ...upTo(1500).map((n) => `b${n}=1`)]);
    const aborter = new AbortController();

    expect(await there.count()).toBe(1502);
    await expect(there.deleteRange({})).rejects.toThrow("needs from, to or prefix");
    await expect(there.deleteRange({ from: "a", lt: "b" } as object)).rejects.toThrow('did you mean "to"');
    await expect(
      there.deleteRange({ prefix: "b", signal: aborter.signal, onProgress: () => aborter.abort() }),
    ).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
    expect(await there.deleteRange({ from: "b", to: "c" })).toBe(1501 - 1024);
    expect(await listed(here.scan())).toEqual(["a=1"]);
  }));

test("a JSON view keeps null, false, 0 and the empty text apart from an absent key", () =>
  withPast(async ({ here }) => {
    const json = here.as("json");
    const values = [null, false, 0, "", { é: [1] }];

    await json.batch(values.map((value, index) => ({ key: `k${index}`, value })));
    await json.transaction(async (transaction) => transaction.put("ü", await transaction.get("k4")));

    expect(await json.getMany(["k0", "k1", "k2", "k3", "k4", "k5"])).toEqual([...values, undefined]);
    expect((await json.scan({ prefix: "ü" }).next()).value).toEqual({ key: "ü", value: { é: [1] } });
    expect(await json.compareAndSet("k0", null, 1)).toBe(true);
    expect(await here.as("text").get("k0")).toBe("1");
    await expect(json.put("k0", undefined)).rejects.toThrow(TypeError);
  }));

test("a view names the item that it cannot decode, and a codec that gives nothing deletes nothing", () =>
  withPast(async ({ here }) => {
    await here.batch([
      { key: "ada", value: "{" },
      { key: Uint8Array.of(0xff), value: "1" },
    ]);
    const broken = here.as({ encode: () => undefined as never, decode: ({ length }) => length });

    await expect(here.as("json").get("ada")).rejects.toThrow('the value of "ada" cannot be decoded');
    await expect(here.as("text").scan({ from: "b" }).next()).rejects.toThrow(
      "the key 0xff is not valid UTF-8",
    );
    await expect(broken.batch([{ key: "ada", value: 1 }])).rejects.toThrow("the result of encode");
    expect(await broken.get("ada")).toBe(1);
  }));
