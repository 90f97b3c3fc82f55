// node objects.mjs VOLUME FILE: stores a file, names it in an item, and prints it from the volume.
import { createReadStream } from "node:fs";
import { basename } from "node:path";
import { pipeline } from "node:stream/promises";
import { objectReference, openVolume, parseObjectReference } from "holdfast";

const [url, path] = process.argv.slice(2);
const volume = await openVolume(url);
try {
  const files = await volume.objects("files");
  const items = await volume.dataset();

  const stored = await files.put(basename(path), createReadStream(path), { sha256: true });
  await items.put("latest", objectReference(files.name, stored));

  const { name, version } = parseObjectReference(await items.get("latest"));
  await pipeline(files.stream(name, { version }), process.stdout);
} finally {
  await volume.close();
}
