/* Reads by name: open, read, close. */
import type { ObjectStore, ReadOptions } from "./api.ts";
import { ObjectError } from "./errors.ts";

/** Most bytes that `read` returns, as for `readFile` of Node.js. */
const READ_BYTES_MAX: number = 2 ** 31;

type Opener = Pick<ObjectStore, "name" | "open">;

/** {@link ObjectStore.read} in terms of `open`. */
export async function readByName(
  store: Opener,
  name: string,
  options: ReadOptions = {},
): Promise<Uint8Array> {
  await using object = await store.open(name, options);
  const start = Number(options.start ?? 0);
  const length = Math.max(0, Math.min(object.size, Number(options.end ?? Infinity)) - start);
  if (length > READ_BYTES_MAX)
    throw new ObjectError(
      "ERR_HOLDFAST_OBJECT_LIMIT",
      { store: store.name, name },
      `has ${length} bytes to read, more than 2 GiB: use a stream or ranges`,
    );
  const bytes = new Uint8Array(length);
  await object.read(start, bytes, options);
  return bytes;
}

/** {@link ObjectStore.stream} in terms of `open`. */
export async function* streamByName(
  store: Opener,
  name: string,
  options: ReadOptions = {},
): AsyncGenerator<Uint8Array, void, void> {
  await using object = await store.open(name, options);
  yield* object.stream(options);
}
