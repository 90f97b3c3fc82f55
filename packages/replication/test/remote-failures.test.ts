import { CancelledError, DeviceError } from "@holdfast/environment";
import { expect, test } from "vitest";
import { RemoteError } from "../src/index.ts";
import { decodeAnswer, encodeFailure, encodeMessage } from "../src/remote/endpoint-messages.ts";

function thrownBy(answer: Uint8Array): unknown {
  try {
    return decodeAnswer(answer);
  } catch (error) {
    return error;
  }
}

test("an error of the other side keeps its classes and its facts", () => {
  const facts = { device: "disk", offsetBytes: 4096n, lengthBytes: 512 };

  const error = thrownBy(encodeFailure(new DeviceError("ERR_HOLDFAST_DEVICE_READ", "it failed", facts)));

  expect(error).toMatchObject({
    name: "RemoteError",
    code: "ERR_HOLDFAST_DEVICE_READ",
    category: "io",
    facts,
  });
  expect([RemoteError, DeviceError, CancelledError].map((kind) => error instanceof kind)).toEqual([
    true,
    true,
    false,
  ]);
});

test("an error with malformed facts is refused as a fault of the other side", () => {
  const error = {
    code: "ERR_HOLDFAST_X",
    category: "io",
    message: "",
    classes: [],
    fields: [],
    facts: [null],
  };

  expect(thrownBy(encodeMessage({ error }))).toMatchObject({ code: "ERR_HOLDFAST_REPLICATION_PEER" });
});
