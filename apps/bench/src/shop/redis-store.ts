/* The shop in Redis. Scripts make each step one round trip, and a customer's orders are a list. */
import type { Setting } from "./orders.ts";
import {
  type Customer,
  FIRST_ORDER_IDS,
  PAGE_LENGTH,
  recordIn,
  SESSION_MS,
  type ShopStore,
  textOf,
  WINDOW_MS,
} from "./records.ts";

const HIT = `
  local count = redis.call("INCR", KEYS[1])
  if count == 1 then redis.call("PEXPIRE", KEYS[1], ${WINDOW_MS}) end
  return count`;

const BUY = `
  local user = cjson.decode(redis.call("GET", KEYS[1]))
  user.changedAtMs = tonumber(ARGV[1])
  redis.call("SET", KEYS[1], cjson.encode(user))
  redis.call("LPUSH", KEYS[2], ARGV[2])`;

/** Connects through the server's Unix socket. */
export async function openRedis({ location }: Setting): Promise<ShopStore> {
  const { Redis } = await import("ioredis");
  const redis = new Redis({ path: location, lazyConnect: true, retryStrategy: null });
  await redis.connect();
  const renewSession = (customer: Customer): Promise<unknown> =>
    redis.set(`session:${customer.sessionId}`, textOf(customer), "PX", SESSION_MS);
  return {
    fill: (customers) =>
      Promise.all(
        customers.flatMap((customer) => [
          redis.set(`user:${customer.userId}`, textOf(customer)),
          renewSession(customer),
          redis.lpush(`orders:${customer.userId}`, ...FIRST_ORDER_IDS.map(() => textOf(customer))),
        ]),
      ),
    hit: async ({ address }) => Number(await redis.eval(HIT, 1, `hits:${address}`)),
    session: async ({ sessionId }) => recordIn(await redis.get(`session:${sessionId}`)),
    user: async ({ userId }) => recordIn(await redis.get(`user:${userId}`)),
    newestOrders: async ({ userId }) =>
      (await redis.lrange(`orders:${userId}`, 0, PAGE_LENGTH - 1)).flatMap((text) => recordIn(text) ?? []),
    buy: (customer) =>
      redis.eval(
        BUY,
        2,
        `user:${customer.userId}`,
        `orders:${customer.userId}`,
        Date.now(),
        textOf(customer),
      ),
    renewSession,
    close: () => redis.quit(),
  };
}
