// node objects.mjs LOCATION FILE: stores a file, names it in an item, and prints it from the database.
import { createReadStream } from "node:fs";
import { basename } from "node:path";
import { pipeline } from "node:stream/promises";
import { objectReference, open, parseObjectReference } from "holdfast";

const [location, path] = process.argv.slice(2);
const db = await open(location, { encoding: "bytes" });
const files = await db.objects("files");

const stored = await files.put(basename(path), createReadStream(path), { sha256: true });
await db.put("latest", objectReference(files.name, stored));

const { name, version } = parseObjectReference(await db.get("latest"));
await pipeline(files.stream(name, { version }), process.stdout);
await db.close();
