import { NoSpaceError } from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { EncodingRecord, PRESENT_FORMAT, type RecordedDataset } from "@holdfast/values";
import { ViewEncoding } from "../src/view-encodings.ts";

const FLAGS = { isReadOnly: false, isPlaceholder: false, isReceiving: false, isRestoring: false };

/** The outcome of a first write, while the record of its encoding fails. */
async function firstWrite(error: Error): Promise<string> {
  const dataset: RecordedDataset = {
    info: async () => ({ name: "main", id: 1n, createdMs: 0, nextId: 1n, user: {}, ...FLAGS }),
    count: async () => 0,
    addProperties: () => Promise.reject(error),
  };
  const record = new EncodingRecord("main", {});
  const encoding = new ViewEncoding(
    "text",
    { port: dataset, record },
    { format: PRESENT_FORMAT, location: "volume.hf" },
  );
  encoding.encode("1.10");
  await encoding.beforeCommit(undefined);
  return "goes on";
}

test.each(["ERR_HOLDFAST_NO_SPACE", "ERR_HOLDFAST_SPACE_QUARANTINED"] as const)(
  "a first write goes on if a full volume refuses its record with %s",
  async (code) => {
    expect(await firstWrite(new NoSpaceError(1, "properties", code))).toBe("goes on");
  },
);

test("a first write reports any other failure of the record", async () => {
  await expect(firstWrite(new RangeError("broken"))).rejects.toThrow("broken");
});
