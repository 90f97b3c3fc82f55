/* The compiler checks most of this file. */
import { expect, expectTypeOf, test } from "vitest";
import type { Database, Transaction } from "../src/index.ts";
import { openHere } from "./stage.ts";

interface User {
  readonly born: number;
}

const ADA: User = { born: 1815 };

test("each read takes the type of its values", async () => {
  const db = await openHere(":memory:");
  const watcher = db.watch<User>();
  await watcher.ready;
  await db.put("ada", ADA);
  await db.snapshot("monday");
  const readAll = async (items: Pick<Transaction, "get" | "getMany" | "page" | "scan">) => {
    const users = [await items.get<User>("ada"), ...(await items.getMany<User>(["ada"]))];
    for (const { value } of await items.page<User>({ limit: 1 })) users.push(value);
    for await (const { value } of items.scan<User>()) users.push(value);
    return users;
  };
  const past = db.at("monday");

  const users = [...(await readAll(db)), ...(await readAll(past)), ...(await db.transaction(readAll))];
  users.push(await db.get<User>("ada"), ...(await db.getMany<User>(["ada"])));
  users.push(await past.get<User>("ada"), ...(await past.getMany<User>(["ada"])));
  for (const { value } of [...(await db.page<User>({ limit: 1 })), ...(await past.page<User>({ limit: 1 }))])
    users.push(value);
  for (const scan of [db.scan<User>(), past.scan<User>()])
    for await (const { value } of scan) users.push(value);
  users.push((await watcher.next()).value?.value);

  expectTypeOf(users).toEqualTypeOf<(User | undefined)[]>();
  expect(users).toEqual(Array.from({ length: 21 }, () => ADA));
});

test("a read without a type has that of its handle, and a fake needs no generics", async () => {
  const [any, users] = [await openHere(":memory:"), await openHere<User>(":memory:")];
  const stored = new Map([["ada", ADA]]);
  const fake: Pick<Database<User>, "get"> = { get: async (key) => stored.get(key) };

  // @ts-expect-error The type is not taken from the variable.
  const guessed: User | undefined = await any.get("ada");
  // @ts-expect-error The type must fit that of the handle.
  await users.get<string>("ada");

  expectTypeOf(await any.get("ada")).toBeUnknown();
  expectTypeOf(users.get("ada")).toEqualTypeOf<Promise<User | undefined>>();
  expectTypeOf<ReturnType<Database<User>["get"]>>().toEqualTypeOf<Promise<User | undefined>>();
  expect([guessed, await fake.get("ada")]).toEqual([undefined, ADA]);
});
