// A shop on collections. Any number of these commands may run at once.
//
//   node shop.mjs stock tea 450 10          a product, its price in cents, and how many arrive
//   node shop.mjs join ada@example.org
//   node shop.mjs buy ada@example.org tea
//   node shop.mjs orders ada@example.org [CURSOR]
//   node shop.mjs cheap 500                 the products up to this price
//   npx holdfast browse ./shop-data
import { open } from "holdfast";

const db = await open("./shop-data");
const customers = await db.collection("customers", {
  indexes: { email: { fields: ["email"], unique: true } },
});
const products = await db.collection("products", { indexes: { price: { fields: ["cents"] } } });
const orders = await db.collection("orders", { indexes: { placed: { fields: ["customer", "at"] } } });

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
    const page = await orders
      .by("placed")
      .page({ prefix: [await customerOf(email)], reverse: true, limit: 5, cursor });
    for (const { value } of page.items) console.log(value.at.toISOString(), value.product, value.cents);
    if (page.cursor !== undefined) console.log(`more: ${page.cursor}`);
  },

  async cheap(cents) {
    for await (const { key, value } of products.by("price").scan({ to: wholeNumber(cents) }))
      console.log(key, value.cents);
  },
};

async function customerOf(email) {
  const found = await customers.by("email").get(email.toLowerCase());
  if (found === undefined) throw new Refusal("this address has no account");
  return found.key;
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
