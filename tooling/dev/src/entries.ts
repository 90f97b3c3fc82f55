/* What programs import from the installed package. The `exports` of the root's package.json lead to each line by a pattern. */

/** The compiled module behind `holdfast/NAME`, from the root and without its ending. `index` is `holdfast` itself. */
export const ENTRIES: Readonly<Record<string, string>> = {
  index: "apps/node/dist/index",
  level: "packages/level/dist/index",
  "express-rate-limit": "apps/node/dist/open/adapters/express-rate-limit",
  "express-session": "apps/node/dist/open/adapters/express-session",
  "fastify-session": "apps/node/dist/open/adapters/fastify-session",
  keyv: "apps/node/dist/open/adapters/keyv",
  "socket.io": "apps/node/dist/open/adapters/socket-io",
  unstorage: "apps/node/dist/open/adapters/unstorage",
};

/** Folders in `dist`, for `import` and for `require`. Each has all entries. They share the code in `module`, and the types in `commonjs`. */
export const FORMATS = ["module", "commonjs"] as const;

/** One of {@link FORMATS}. */
export type Format = (typeof FORMATS)[number];
