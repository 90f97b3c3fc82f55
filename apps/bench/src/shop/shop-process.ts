/* One process of the shop. It opens a store and answers requests. A wrong result ends it. */
import { say } from "../parent.ts";
import { processorUs } from "../processor-time.ts";
import { openHoldfast } from "./holdfast-store.ts";
import type { Order, Setting, Use, Visit } from "./orders.ts";
import { customerOf, FIRST_ORDER_IDS, orderIdOf, PAGE_LENGTH } from "./records.ts";
import { openRedis } from "./redis-store.ts";
import { openSqlite } from "./sqlite-store.ts";

const OPENERS = { holdfast: openHoldfast, "better-sqlite3": openSqlite, redis: openRedis };

const setting = JSON.parse(process.argv[2] ?? "") as Setting;
const customers = Array.from({ length: setting.customersCount }, (_, index) => customerOf(index));
const store = await OPENERS[setting.store](setting);
process.on("message", (line: string) => void obey(line).then(say));
process.once("disconnect", () => void store.close());
say("open");

async function obey(line: string): Promise<string> {
  const order = JSON.parse(line) as Order;
  if (order.type === "look")
    return JSON.stringify({
      processorUs: processorUs(),
      residentBytes: process.memoryUsage.rss(),
    } satisfies Use);
  await (order.type === "visit" ? serve(order) : store.fill(customers));
  return line;
}

async function serve({ serial, customer: index, buys }: Visit): Promise<void> {
  const customer = customers[index];
  if (customer === undefined) throw new RangeError(`there is no customer ${index}`);
  if (!((await store.hit(customer)) >= 1)) throw new Error(`${customer.address} was not counted`);
  const records = [
    await store.session(customer),
    await store.user(customer),
    ...(await store.newestOrders(customer)),
  ];
  if (records.length !== 2 + PAGE_LENGTH || records.some((record) => record?.userId !== customer.userId))
    throw new Error(`the user ${customer.userId} got wrong records`);
  if (!buys) return;
  await store.buy(customer, orderIdOf(FIRST_ORDER_IDS.length + serial));
  await store.renewSession(customer);
}
