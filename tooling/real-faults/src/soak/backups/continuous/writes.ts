/* The writes of the service. Each is atomic, and can be repeated after the death of its process. */
import { createHash } from "node:crypto";
import type { Database } from "holdfast";

/** Values by `DATASET KEY`, `object NAME` or `dataset NAME`. The second word begins with the name of its writer. */
export type Facts = ReadonlyMap<string, string>;

/** An item or a job. Without a value it is deleted. */
export interface Edit {
  readonly dataset: string;
  readonly key: string;
  readonly value?: string | undefined;
}

export type Write =
  | { readonly type: "transaction"; readonly edits: readonly Edit[] }
  | { readonly type: "create" | "destroy" | "delete"; readonly name: string }
  /** `text` is the whole content after the write. */
  | { readonly type: "put" | "append"; readonly name: string; readonly text: string };

/** A dataset that is no part of the facts. */
export const BALLAST = "ballast";

export const JOBS = "queues/mail";

export async function execute(db: Database, write: Write): Promise<unknown> {
  const files = await db.objects("files");
  switch (write.type) {
    case "transaction":
      return await transact(db, write.edits);
    case "create":
      return await db.dataset(write.name);
    case "destroy":
      return (await db.datasets()).includes(write.name) && (await db.destroyDataset(write.name));
    case "delete":
      return await files.delete(write.name);
    case "put":
      return await files.put(write.name, write.text);
    case "append":
      return await files.append(write.name, write.text.slice((await files.stat(write.name))?.size));
  }
}

/** The model of {@link execute}. */
export function factsAfter(before: Facts, write: Write): Facts {
  const facts = new Map(before);
  switch (write.type) {
    case "transaction":
      for (const { dataset, key, value } of write.edits)
        if (value === undefined) facts.delete(`${dataset} ${key}`);
        else facts.set(`${dataset} ${key}`, value);
      return facts;
    case "create":
      return facts.set(`dataset ${write.name}`, "");
    case "destroy":
      facts.delete(`dataset ${write.name}`);
      return new Map([...facts].filter(([name]) => !name.startsWith(`${write.name} `)));
    case "delete":
      facts.delete(`object ${write.name}`);
      return facts;
    case "put":
    case "append":
      return facts.set(`object ${write.name}`, write.text);
  }
}

/** All that a program finds in a database. */
export async function factsOf(db: Database): Promise<Facts> {
  const facts = new Map<string, string>();
  for (const name of (await db.datasets()).filter((each) => each !== BALLAST && !each.startsWith("queues"))) {
    if (name !== "main") facts.set(`dataset ${name}`, "");
    // A scan that decodes may record the encoding, which is a write.
    for await (const { key, value } of (await db.dataset(name, { encoding: "bytes" })).scan())
      facts.set(`${name} ${key}`, JSON.parse(Buffer.from(value).toString()));
  }
  for (const { id, data } of (await (await db.queue<string>("mail")).list("waiting")).jobs)
    facts.set(`${JOBS} ${id}`, data);
  const files = await db.objects("files");
  for await (const { name } of files.list())
    facts.set(`object ${name}`, Buffer.from(await files.read(name)).toString());
  return facts;
}

/** Text that differs with `label` at every offset. */
export function textOf(label: string, length: number): string {
  return createHash("shake128", { outputLength: length >> 1 })
    .update(label)
    .digest("hex");
}

async function transact(db: Database, edits: readonly Edit[]): Promise<void> {
  const queue = await db.queue("mail");
  const datasets = await Promise.all(
    edits.map(async ({ dataset }) => (dataset === JOBS ? undefined : await db.dataset(dataset))),
  );
  await db.transaction(async (transaction) => {
    for (const [index, { key, value }] of edits.entries()) {
      const dataset = datasets[index];
      if (dataset === undefined)
        await (value === undefined
          ? transaction.in(queue).remove(key)
          : transaction.in(queue).add(value, { id: key }));
      else if (value === undefined) transaction.in(dataset).delete(key);
      else transaction.in(dataset).put(key, value);
    }
  });
}
