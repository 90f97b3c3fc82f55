import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ExtentIndex, type Stamped } from "../../src/order/extent-index.ts";
import { type TouchedKeys, overlaps } from "../../src/order/extents.ts";
import { Places, READING } from "../../src/order/places.ts";

const SEED = Number(process.env["SEED"] ?? 1);

const name = fc.string({ unit: fc.constantFrom("\0", "a", "b", "c"), maxLength: 4 });
const extent: fc.Arbitrary<TouchedKeys> = fc.oneof(
  fc.uniqueArray(name, { maxLength: 4 }),
  fc.record({ low: name, high: name }),
);

test(`the index finds the call that a search through all calls finds (seed ${SEED})`, async () => {
  const step = fc.tuple(fc.constantFrom("add", "add", "add", "delete", "search"), extent, fc.nat());
  const agrees = fc.property(fc.array(step, { minLength: 50, maxLength: 300 }), (steps) => {
    const [index, calls] = [new ExtentIndex<Stamped>(), [] as Stamped[]];
    for (const [stamp, [verb, keys, number]] of steps.entries()) {
      const [call, before] = [{ stamp, extent: keys }, stamp - (number % 40)];
      if (verb === "add") index.add(calls[calls.push(call) - 1] ?? call);
      if (verb === "delete")
        for (const old of calls.splice(number % (calls.length + 1), 1)) index.delete(old);
      const expected = calls.findLast((other) => other.stamp < before && overlaps(other.extent, keys));
      if (verb === "search" && index.latest(keys, before) !== expected) return false;
    }
    return true;
  });

  await expect(fc.assert(agrees, { seed: SEED })).resolves.toBeUndefined();
});

test("many counts and puts at once are not compared pair by pair", () => {
  const [places, count] = [new Places(), 3000];
  let [lookCount, begunCount] = [0, 0];
  const begin = (): void => void (begunCount += 1);
  const spanOf = (low: string): TouchedKeys => ({
    get low() {
      lookCount += 1;
      return low;
    },
    high: `${low}\u0100`,
  });

  const entered = Array.from({ length: count }, (_, index) => [
    places.enter({ extent: spanOf(`order/${index}/`), kind: READING, begin }),
    places.enter({ extent: [`order/${index}/1`], kind: undefined, begin }),
  ]);
  expect(begunCount).toBe(count);
  for (const place of entered.flat()) places.leave(place);

  expect(begunCount).toBe(2 * count);
  expect(lookCount).toBeLessThan(200 * count);
});
