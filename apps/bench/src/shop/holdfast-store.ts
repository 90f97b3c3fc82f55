/* The shop in a folder with default options. The customers are divided among tenants, each of which has its own datasets. */
import { pathToFileURL } from "node:url";
import type * as Holdfast from "holdfast";
import { DATASETS_PER_TENANT, type Setting } from "./orders.ts";
import {
  type Customer,
  FIRST_ORDER_IDS,
  PAGE_LENGTH,
  recordOf,
  SESSION_MS,
  type ShopRecord,
  type ShopStore,
  WINDOW_MS,
} from "./records.ts";

/** Opens the folder and all its datasets. */
export async function openHoldfast({ module, location, datasetsCount }: Setting): Promise<ShopStore> {
  // The suite has chosen the module for the store.
  const { open } = (await import(pathToFileURL(module).href)) as typeof Holdfast;
  const db = await open(location);
  const tenants = await Promise.all(
    Array.from({ length: datasetsCount / DATASETS_PER_TENANT }, async (_, index) => ({
      hits: await db.dataset<number>(`hits-${index}`),
      sessions: await db.dataset<ShopRecord>(`sessions-${index}`),
      users: await db.dataset<ShopRecord>(`users-${index}`),
      orders: await db.dataset<ShopRecord>(`orders-${index}`),
    })),
  );
  const tenantOf = ({ index }: Customer): (typeof tenants)[number] => {
    const tenant = tenants[index % tenants.length];
    if (tenant === undefined) throw new RangeError("the shop has no datasets");
    return tenant;
  };
  return {
    async fill(customers) {
      for (const tenant of tenants) {
        const own = customers.filter((customer) => tenantOf(customer) === tenant);
        await Promise.all([
          tenant.users.batch(own.map((one) => ({ key: one.userId, value: recordOf(one) }))),
          tenant.sessions.batch(own.map((one) => ({ key: one.sessionId, value: recordOf(one) }))),
          ...FIRST_ORDER_IDS.map((id) =>
            tenant.orders.batch(own.map((one) => ({ key: `${one.userId}:${id}`, value: recordOf(one) }))),
          ),
        ]);
      }
    },
    hit: (customer) => tenantOf(customer).hits.increment(customer.address, 1, { expiresMs: WINDOW_MS }),
    session: (customer) => tenantOf(customer).sessions.get(customer.sessionId),
    user: (customer) => tenantOf(customer).users.get(customer.userId),
    async newestOrders(customer) {
      const range = { prefix: `${customer.userId}:`, reverse: true, limit: PAGE_LENGTH };
      return (await tenantOf(customer).orders.page(range)).map(({ value }) => value);
    },
    buy(customer, orderId) {
      const [{ users, orders }, { userId }] = [tenantOf(customer), customer];
      return users.transaction(async (transaction) => {
        const user = await transaction.get(userId);
        if (user === undefined) throw new Error(`the user ${userId} is missing`);
        transaction.put(userId, { ...user, changedAtMs: Date.now() });
        transaction.in(orders).put(`${userId}:${orderId}`, recordOf(customer));
      });
    },
    renewSession: (customer) =>
      tenantOf(customer).sessions.put(customer.sessionId, recordOf(customer), { expiresMs: SESSION_MS }),
    close: () => db.close(),
  };
}
