import { constants } from "node:os";
import { expect, test } from "vitest";
import { graver, requestError } from "../src/device-request.ts";

/** The error of a write that the system has failed with `errno`. */
function failedWrite(errno: number): Error {
  const cause = Object.assign(new Error(`Unknown system error ${errno}`), { errno });
  const request = { verb: "write", offsetBytes: 512n, lengthBytes: 512 };
  return requestError("ERR_HOLDFAST_DEVICE_WRITE", "/dev/sdb", request, cause.message, cause);
}

test("a reservation conflict is called a fence, not unknown error 52", () => {
  const error = failedWrite(-52);

  expect(error).toMatchObject({ code: "ERR_HOLDFAST_DEVICE_FENCED", category: "fenced" });
  expect(error.message).toMatch(/^this host is fenced from device \/dev\/sdb: .*reservation conflict/);
  expect(error.cause).toBeUndefined();
});

test("a fence is reported even if another piece of the write has failed first", () => {
  const [broken, fenced] = [failedWrite(-5), failedWrite(-52)];

  expect(broken).toMatchObject({ code: "ERR_HOLDFAST_DEVICE_WRITE", category: "io" });
  expect(graver(broken, fenced)).toBe(fenced);
});

test("a write to a file that its NFS server has forgotten is called replaced, not unknown error 116", () => {
  expect(failedWrite(-constants.errno.ESTALE)).toMatchObject({
    code: "ERR_HOLDFAST_DEVICE_REPLACED",
    message: expect.stringContaining("no longer knows the file"),
  });
});
