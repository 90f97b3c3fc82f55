/* Small apps, each as the guide of its framework has it. None tells its framework anything about Holdfast. */

/** An app that answers `/shop` with the function `answer` of `shop.js`. */
export interface App {
  /** What is installed beside Holdfast. */
  readonly packages: readonly string[];
  /** True if the guide makes all packages `devDependencies`, which the build then bundles. */
  readonly savesAsDev?: boolean;
  readonly files: Readonly<Record<string, string>>;
  /** Where `shop.js` lies, if not in the project's own folder. */
  readonly shopFolder?: string;
  /** A command for the shell. */
  readonly build: string;
  /** The arguments of `node`. */
  readonly start: readonly string[];
  /** True if the output runs without the project's `node_modules`. */
  readonly isSelfContained?: boolean;
  /** Further pages that use the database. */
  readonly pages?: readonly string[];
}

const REACT = ["react@19.3.1", "react-dom@19.3.1"];
const VITE = "vite@8.4.6";

/** `require` reaches the code by other files than `import`. */
const REQUIRING = `import { open } from "holdfast";
if (require("holdfast").open !== open) throw new Error("require gives another Holdfast than import");`;

const NITRO_ROUTE = `import { answer } from "../../shop.js";
export default defineEventHandler((event) => answer(event.path));`;

const NITRO: App = {
  packages: ["nitropack@2.14.0"],
  files: {
    "nitro.config.js": 'export default { compatibilityDate: "2025-07-15", srcDir: "server" };',
    "server/routes/shop.js": NITRO_ROUTE,
  },
  build: "nitro build",
  start: [".output/server/index.mjs"],
  isSelfContained: true,
};

/** Next.js puts a copy of `shop.js` into each of the three bundles. */
const NEXT: App = {
  packages: ["next@16.5.3", ...REACT],
  files: {
    "instrumentation.js": `export async function register() {
  if (process.env.NEXT_RUNTIME === "nodejs") await (await import("./shop.js")).shop();
}`,
    "app/layout.js": "export default ({ children }) => <html><body>{children}</body></html>;",
    "app/page.js": `import { answer } from "../shop.js";
export const dynamic = "force-dynamic";
export default async () => <p>{(await answer("?do=totals")).visits}</p>;`,
    "app/shop/route.js": `import { answer } from "../../shop.js";
export const GET = async ({ url }) => Response.json(await answer(url));`,
    "app/required/route.js": `${REQUIRING}
export const GET = () => new Response("");`,
  },
  build: "next build",
  start: ["node_modules/next/dist/bin/next", "start", "--hostname", "127.0.0.1"],
  pages: ["/", "/required"],
};

function esbuildApp(format: "esm" | "cjs", file: string): App {
  const main = `import { createServer } from "node:http";
import { answer } from "./shop.js";
${REQUIRING}
createServer(async ({ url }, response) => response.end(url.startsWith("/shop") ? JSON.stringify(await answer(url)) : "")).listen(process.env.PORT, process.env.HOST);`;
  return {
    packages: ["esbuild@0.28.2"],
    files: { "main.js": main },
    build: `esbuild main.js --bundle --minify --platform=node --format=${format} --outfile=${file}`,
    start: [file],
    isSelfContained: true,
  };
}

/** By the name of the trial. */
export const APPS: Readonly<Record<string, App>> = {
  "esbuild-esm": esbuildApp("esm", "bundle.mjs"),
  "esbuild-cjs": esbuildApp("cjs", "bundle.cjs"),
  nitro: NITRO,
  nuxt: {
    ...NITRO,
    packages: ["nuxt@4.8.0"],
    files: {
      "nuxt.config.js": 'export default { compatibilityDate: "2025-07-15" };',
      "app/app.vue": "<template><p>Shop</p></template>",
      "server/routes/shop.js": NITRO_ROUTE,
    },
    build: "nuxt build",
    pages: ["/"],
  },
  sveltekit: {
    packages: [
      "@sveltejs/kit@3.7.1",
      "@sveltejs/adapter-node@6.0.7",
      "@sveltejs/vite-plugin-svelte@7.5.0",
      "svelte@5.66.0",
      VITE,
    ],
    savesAsDev: true,
    files: {
      "vite.config.js": `import adapter from "@sveltejs/adapter-node";
import { sveltekit } from "@sveltejs/kit/vite";
export default { plugins: [sveltekit({ adapter: adapter() })] };`,
      "src/app.html": "<html><head>%sveltekit.head%</head><body><div>%sveltekit.body%</div></body></html>",
      "src/routes/shop/+server.js": `import { answer } from "../../../shop.js";
export const GET = async ({ url }) => Response.json(await answer(url));`,
    },
    build: "vite build",
    start: ["build/index.js"],
    isSelfContained: true,
  },
  astro: {
    packages: ["astro@7.5.8", "@astrojs/node@11.2.3"],
    files: {
      "astro.config.js": `import node from "@astrojs/node";
export default { output: "server", adapter: node({ mode: "standalone" }) };`,
      "src/pages/shop.js": `import { answer } from "../../shop.js";
export const GET = async ({ url }) => Response.json(await answer(url));`,
    },
    build: "astro build",
    start: ["dist/server/entry.mjs"],
  },
  "react-router": {
    packages: [
      ...["react-router", "@react-router/dev", "@react-router/node", "@react-router/serve"].map(
        (name) => `${name}@8.5.5`,
      ),
      "isbot@5.2.11",
      ...REACT,
      VITE,
    ],
    files: {
      "vite.config.js": `import { reactRouter } from "@react-router/dev/vite";
export default { plugins: [reactRouter()] };`,
      "app/root.jsx": `import { Outlet } from "react-router";
export default () => <html><body><Outlet /></body></html>;`,
      "app/routes.js": 'export default [{ path: "shop", file: "shop-route.js" }];',
      "app/shop-route.js": `import { answer } from "../shop.js";
export const loader = async ({ request }) => Response.json(await answer(request.url));`,
    },
    build: "react-router build",
    start: ["node_modules/.bin/react-router-serve", "build/server/index.js"],
  },
  nestjs: {
    packages: [
      "@nestjs/cli@12.1.0",
      "@nestjs/common@12.9.0",
      "@nestjs/core@12.9.0",
      "@nestjs/platform-express@12.9.0",
      "@types/node@26.6.13",
      "reflect-metadata@0.2.2",
      "rxjs@7.8.2",
      "typescript@6.0.3",
    ],
    files: {
      "tsconfig.json": JSON.stringify({
        compilerOptions: {
          module: "nodenext",
          target: "es2025",
          rootDir: "src",
          outDir: "dist",
          types: ["node"],
          allowJs: true,
          skipLibCheck: true,
          experimentalDecorators: true,
          emitDecoratorMetadata: true,
        },
      }),
      "src/main.ts": `import { Controller, Get, Module, Req } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { answer } from "./shop.js";

@Controller("shop")
class ShopController {
  @Get()
  get(@Req() request: { url: string }) {
    return answer(request.url);
  }
}

@Module({ controllers: [ShopController] })
class AppModule {}

await (await NestFactory.create(AppModule)).listen(Number(process.env.PORT), "127.0.0.1");`,
    },
    shopFolder: "src",
    build: "nest build",
    start: ["dist/main.js"],
  },
  next: NEXT,
  "next-standalone": {
    ...NEXT,
    files: { ...NEXT.files, "next.config.js": 'export default { output: "standalone" };' },
    start: [".next/standalone/server.js"],
    isSelfContained: true,
  },
};
