// A shop on collections. Any number of these commands may run at once.
//
//   node shop.mjs stock tea 450 10          a product, its price in cents, and how many arrive
//   node shop.mjs join ada@example.org
//   node shop.mjs buy ada@example.org tea
//   node shop.mjs orders ada@example.org [CURSOR]
//   node shop.mjs cheap 500                 the products up to this price
//   node shop.mjs sales Europe/Berlin       the sales of each month and product, in this time zone
//   npx holdfast browse ./shop-data
import { is, open } from "holdfast";

const db = await open("./shop-data");
const { customers, products, orders } = await db.collections({
  customers: { indexes: { email: { fields: ["email"], unique: true } } },
  products: { indexes: { price: { fields: ["cents"] } } },
  // The report finds the included fields in the index, so it reads no order.
  orders: { indexes: { placed: { fields: ["customer", "at"], include: ["product", "cents"] } } },
});

class Refusal extends Error {}

const commands = {
  async stock(name, cents, count) {
    const restock = ({ stock }) => ({ cents: wholeNumber(cents), stock: stock + wholeNumber(count) });
    const { stock } = await products.update(name, restock, { initial: { stock: 0 } });
    console.log(`${stock} in stock`);
  },

  async join(email) {
    await customers.add({ email: email.toLowerCase(), since: new Date() }).catch((error) => {
      throw error.code === "ERR_HOLDFAST_NOT_UNIQUE" ? new Refusal("this address has an account") : error;
    });
    console.log("welcome");
  },

  async buy(email, name) {
    const customer = await customerOf(email);
    // The stock and the order change together, so the last piece is sold only once.
    const order = await db.transaction(async (tx) => {
      const product = await tx.in(products).get(name);
      if (!(product?.stock > 0)) throw new Refusal("sold out");
      await tx.in(products).put(name, { ...product, stock: product.stock - 1 });
      return await tx.in(orders).add({ customer, at: new Date(), product: name, cents: product.cents });
    });
    console.log(`order ${order}`);
  },

  async orders(email, cursor = "") {
    const page = await orders.page({
      where: { customer: await customerOf(email) },
      orderBy: [{ path: "at", descending: true }],
      limit: 5,
      cursor,
    });
    for (const { value } of page.items) console.log(value.at.toISOString(), value.product, value.cents);
    if (page.cursor !== undefined) console.log(`more: ${page.cursor}`);
  },

  async cheap(cents) {
    const where = { cents: is.within({ to: wholeNumber(cents) }) };
    for await (const { key, value } of products.scan({ where, orderBy: ["cents"] }))
      console.log(key, value.cents);
  },

  async sales(zone) {
    const by = [{ path: "at", per: "month", timeZone: timeZoneOf(zone) }, "product"];
    for (const { group, count, sum } of await orders.totals({ by, sum: ["cents"] }))
      console.log(`${group.join(" ")}: ${count} sold for ${sum.cents}`);
  },
};

async function customerOf(email) {
  const found = await customers.by("email").get(email.toLowerCase());
  if (found === undefined) throw new Refusal("this address has no account");
  return found.key;
}

function timeZoneOf(text) {
  try {
    return new Intl.DateTimeFormat("en", { timeZone: text }).resolvedOptions().timeZone;
  } catch (cause) {
    throw new Refusal("time zones have names such as UTC and Europe/Berlin", { cause });
  }
}

function wholeNumber(text) {
  if (!/^\d{1,9}$/.test(text)) throw new Refusal("prices and amounts are whole numbers");
  return Number(text);
}

const [command, ...words] = process.argv.slice(2);
try {
  if (!Object.hasOwn(commands, command) || words.length < commands[command].length)
    throw new Refusal("the first lines of shop.mjs show its commands");
  await commands[command](...words);
} catch (error) {
  if (!(error instanceof Refusal)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}
await db.close();
