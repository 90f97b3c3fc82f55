import { expect, test } from "vitest";
import {
  CancelledError,
  DeviceError,
  fromPlain,
  HoldfastError,
  toPlain,
  TransportError,
} from "../src/internal.ts";

const FACTS = { device: "disk", offsetBytes: 2n ** 60n, lengthBytes: 512 };

test("an error that has passed through JSON keeps its name, classes, code, category, facts and fields", () => {
  const sent = Object.assign(new DeviceError("ERR_HOLDFAST_DEVICE_READ", "it failed", FACTS), {
    isLasting: true,
  });

  const error = fromPlain(JSON.parse(JSON.stringify(toPlain(sent))));

  expect(error).toMatchObject({
    name: "DeviceError",
    code: sent.code,
    category: "io",
    facts: FACTS,
    isLasting: true,
  });
  expect([DeviceError, HoldfastError, TransportError].map((kind) => error instanceof kind)).toEqual([
    true,
    true,
    false,
  ]);
});

test.each([TypeError, RangeError])("a wrong argument stays a %o", (Kind) => {
  expect(fromPlain(toPlain(new Kind("wrong")))).toStrictEqual(new Kind("wrong"));
});

test("a user's class with the name of one of ours is another class", () => {
  const { CancelledError: Own } = { CancelledError: class extends HoldfastError {} };

  const own = new Own("ERR_OWN", "usage", "own", {});

  expect([Own.name, own instanceof HoldfastError]).toEqual(["CancelledError", true]);
  expect([own instanceof CancelledError, new CancelledError("it") instanceof Own]).toEqual([false, false]);
});
