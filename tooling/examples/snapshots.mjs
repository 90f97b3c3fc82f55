// node snapshots.mjs VOLUME: names two moments, reads the first, and lists what changed between them.
import { openVolume } from "holdfast";

const text = (bytes) => new TextDecoder().decode(bytes);
const volume = await openVolume(process.argv[2]);
try {
  const prices = await volume.createDataset("prices");
  await prices.put("coffee", "4");
  await prices.put("milk", "2");
  await prices.put("tea", "3");
  await prices.snapshot("monday");

  await prices.delete("milk");
  await prices.put("tea", "5");
  await prices.snapshot("tuesday");

  console.log("tea on monday:", text(await prices.at("monday").get("tea")));
  for await (const { key, value } of prices.changes({ from: "monday", to: "tuesday" }))
    console.log(text(key), value === undefined ? "was deleted" : `is ${text(value)}`);
} finally {
  await volume.close();
}
