import { expect, test } from "vitest";
import {
  array,
  decodeFrame,
  encodeFrame,
  message,
  openMessage,
  optional,
  string,
  uint,
} from "../src/index.ts";

test("a misspelt field of a frame is refused", () => {
  const body = new Uint8Array(1);

  expect(() => encodeFrame({ comand: 1 } as object, body)).toThrow(
    'header has no "comand": did you mean "command"?',
  );
  expect(() => encodeFrame({ err: 2 } as object, body)).toThrow(
    'header has no "err": it takes id, command, error',
  );
  expect(decodeFrame(encodeFrame(decodeFrame(encodeFrame({ command: 1 }, body)), body)).command).toBe(1);
});

test.each([message, openMessage])("a misspelt optional field is refused each time (%#)", (declare) => {
  const Reading = declare<object>("Reading", { lux: uint, room: optional(string(9)) });
  const Day = declare<object>("Day", { readings: array(Reading, 2) });
  const withOwnFields = { lux: 1, room: "hall", rooms: 3, sensor: "a field of the program's own" };

  for (let round = 0; round < 2; round += 1)
    expect(() => Reading.encode({ lux: 1, rooom: "hall" })).toThrow(
      'Reading has no "rooom": did you mean "room"?',
    );
  expect(() => Day.encode({ readings: [{ lux: 1, Room: "attic" }] })).toThrow(
    'has no "Room": did you mean "room"?',
  );
  expect(Reading.decode(Reading.encode(withOwnFields))).toEqual({ lux: 1, room: "hall" });
});
