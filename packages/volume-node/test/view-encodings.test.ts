import { NoSpaceError } from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { EncodingRecord, type RecordedDataset } from "../src/values/encoding-record.ts";
import { ViewEncodings } from "../src/values/view-encodings.ts";

const FLAGS = { isReadOnly: false, isPlaceholder: false, isReceiving: false, isRestoring: false };

/** The outcome of a first write that is stored, while the record of its encoding fails. */
async function firstWrite(error: Error): Promise<string> {
  const dataset: RecordedDataset = {
    info: async () => ({ name: "main", id: 1n, createdMs: 0, nextId: 1n, user: {}, ...FLAGS }),
    count: async () => 0,
    setProperties: () => Promise.reject(error),
  };
  const views = new ViewEncodings("volume.hf");
  views.codecOf(dataset, new EncodingRecord("main", {}), "text").encode("1.10");
  return await views.behind("stored");
}

test.each(["ERR_HOLDFAST_NO_SPACE", "ERR_HOLDFAST_SPACE_QUARANTINED"] as const)(
  "a first write that a full volume has stored does not fail with %s",
  async (code) => {
    expect(await firstWrite(new NoSpaceError(1, "properties", code))).toBe("stored");
  },
);

test("a first write reports any other failure of the record", async () => {
  await expect(firstWrite(new RangeError("broken"))).rejects.toThrow("broken");
});
