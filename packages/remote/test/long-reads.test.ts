/* A `getMany` of several answers. Time is virtual, so each run takes the same course. */
import { utf8 } from "@holdfast/environment";
import { expect, test } from "vitest";
import { getValues, type ValuesRequest } from "../src/index.ts";
import { RemoteWorld, textOf } from "./remote-world.ts";

const SHAPES = [
  { what: "many keys", keys: ["first", ...Array<string>(600).fill("missing"), "final"] },
  { what: "long values", keys: ["first", "long", "long", "final"] },
];

test.each(SHAPES)(
  "a read of $what does not show a batch that comes between its answers",
  async ({ keys }) => {
    const { world, main, change } = await filled();
    using _ = intercepted(async (request) => {
      if (request.moment !== undefined) await change();
      return request;
    });

    expect(endsOf(await world.finish(main.getMany(keys)))).toEqual(["old", "old"]);
    expect(await world.stored("final")).toBe("new");
  },
);

test.each(SHAPES)("a read of $what starts over at the next member", async ({ keys }) => {
  const { world, main, change } = await filled();
  using _ = intercepted(async (request) => {
    if (request.moment !== undefined && !world.first.network.isSilent) {
      world.first.network.isSilent = true;
      await change();
    }
    return request;
  });

  expect(endsOf(await world.finish(main.getMany(keys)))).toEqual(["new", "new"]);
});

test.each(SHAPES)(
  "a read of $what works with a member that skips the fields for a moment",
  async ({ keys }) => {
    const { world, main } = await filled();
    using _ = intercepted(async ({ source, keys: part }) => ({ source, keys: part }));

    expect(endsOf(await world.finish(main.getMany(keys)))).toEqual(["old", "old"]);
  },
);

test.each(SHAPES)("a read of $what is not overtaken by a later write", async ({ keys }) => {
  const { world, main } = await filled();

  const [values] = await world.finish(Promise.all([main.getMany(keys), main.delete("final")]));

  expect(endsOf(values)).toEqual(["old", "old"]);
});

function endsOf(values: readonly (Uint8Array | undefined)[]): (string | undefined)[] {
  return [textOf(values[0]), textOf(values.at(-1))];
}

/** Lets `before` delay or change each request for values that reaches a member. */
function intercepted(before: (request: ValuesRequest) => Promise<ValuesRequest>): Disposable {
  const run = getValues.run.bind(getValues);
  getValues.run = async (request, execution) => await run(await before(request), execution);
  return { [Symbol.dispose]: () => void (getValues.run = run) };
}

async function filled() {
  const world = await RemoteWorld.start();
  const main = await world.finish((await world.connect({ connectTimeoutMs: 50_000 })).dataset());
  const direct = await world.finish(world.other.member.dataset());
  const set = (text: string): Promise<void> =>
    direct.batch(["first", "final"].map((key) => ({ key, value: utf8.encode(text) })));
  await world.finish(Promise.all([set("old"), main.put("long", new Uint8Array(200_000))]));
  return { world, main, change: () => set("new") };
}
