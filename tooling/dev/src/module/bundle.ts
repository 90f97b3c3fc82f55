/*
 * Bundles what programs import. Node.js takes several times as long to load the compiler's files one by one.
 *
 * The code is not minified and keeps its names, so stack traces stay readable. Code that entries and threads share is in chunks.
 */
import { writeFileSync } from "node:fs";
import { isAbsolute, join } from "node:path";
import { type Plugin, rolldown } from "rolldown";
import { ENTRIES, FORMATS } from "../entries.ts";
import { installedFolders, isDependency, ROOT } from "../workspace.ts";
import { asciiOnly, writeNodeEntries } from "./node-entries.ts";

/** The modules that start these look for them beside their own chunks. */
const THREADS = {
  "thread-main": "apps/node/dist/volume/threads/merges/thread-main",
  "server-main": "apps/node/dist/volume/threads/server/server-main",
};

/** A relative path, or a helper that the bundler adds. */
const OWN_FILE = /^(?:\.|@oxc-project\/runtime\/)/;

/**
 * The user's bundler must not look for an optional package. The marks in the sources do not reach it: the compiler moves them into the call
 * of a helper, and this bundle drops all comments.
 */
const keepOptionalImports: Plugin = {
  name: "keep-optional-imports",
  generateBundle(_, files) {
    for (const file of Object.values(files))
      if (file.type === "chunk")
        file.code = file.code.replaceAll(
          /\b(import|require)\(__rewriteRelativeImportExtension\((\w+_PACKAGE)\)/g,
          "$1(/* webpackIgnore: true */ /* turbopackIgnore: true */ /* @vite-ignore */ $2",
        );
  },
};

const PROXY_IMPORT = 'import { HttpsProxyAgent } from "https-proxy-agent";';

/**
 * That package requires modules of Node.js, which a user's bundle in the ES format cannot do. It is still loaded at the start, but its
 * failure reaches only a program that uses a proxy.
 */
const tolerateProxyPackage: Plugin = {
  name: "tolerate-proxy-package",
  renderChunk(code) {
    if (!code.includes(PROXY_IMPORT)) return null;
    const patched = code.replace(
      /^function (tunnelAgent\(.*\) \{)$/m,
      "async function $1 const { HttpsProxyAgent } = await proxyPackage;",
    );
    if (patched === code) throw new Error("tunnelAgent is not in the chunk that imports https-proxy-agent");
    return patched.replace(
      PROXY_IMPORT,
      'const proxyPackage = import("https-proxy-agent"); proxyPackage.catch(() => {});',
    );
  },
};

/** Writes `NAME.js` for each entry, and the chunks, in each format. @throws Error for an import that would not work where it is installed. */
export async function bundleModule(dist: string): Promise<void> {
  const folders = installedFolders();
  const inputs = Object.entries({ ...ENTRIES, ...THREADS });
  const bundle = await rolldown({
    input: Object.fromEntries(inputs.map(([name, path]) => [name, join(ROOT, `${path}.js`)])),
    cwd: ROOT,
    platform: "node",
    plugins: [keepOptionalImports, tolerateProxyPackage, asciiOnly],
    external(specifier, importer) {
      if (isAbsolute(specifier) || OWN_FILE.test(specifier)) return false;
      if (folders.has(specifier.split("/", 2).join("/"))) return false;
      if (isDependency(specifier)) return true;
      throw new Error(`${importer} imports ${specifier}, which the package.json at the root does not name`);
    },
  });
  try {
    for (const format of FORMATS) {
      const { output } = await bundle.write({
        dir: join(dist, format),
        format,
        // The package's `exports` hide these.
        chunkFileNames: "_[name]-[hash].js",
        comments: false,
        // An error takes its name from its class.
        keepNames: true,
        minifyInternalExports: false,
        // Jest has no `import()` without a flag.
        ...(format === "commonjs" ? { dynamicImportInCjs: false, exports: "named", strict: true } : {}),
      });
      const entries = output.flatMap((file) => (file.type === "chunk" && file.isEntry ? [file] : []));
      if (format === "commonjs") writeNodeEntries(join(dist, format), entries, Object.keys(THREADS));
      const manifest = { type: format, sideEffects: false };
      writeFileSync(join(dist, format, "package.json"), `${JSON.stringify(manifest)}\n`);
    }
  } finally {
    await bundle.close();
  }
}
