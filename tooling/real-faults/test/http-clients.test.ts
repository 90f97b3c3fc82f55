/*
 * The recipes of docs/copies/serving.md, with the real clients and origins on loopback. Each client runs twice: the second time its
 * origin is gone, which shows that nothing went past the cache.
 */
import { execFile, spawnSync } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir, userInfo } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { gzipSync } from "node:zlib";
import { type Child, start, Transcript } from "@holdfast/processes";
import { startTestOrigin, type TestOrigin } from "@holdfast/test-origin";
import { afterEach, beforeEach, expect, inject, test, type TestContext } from "vitest";

const MAIN = inject("command");

/** Index pages are generated, so they have no length, validator or ranges. */
const GENERATED = { "content-length": undefined, etag: undefined, "accept-ranges": undefined };

let folder: string;
let origin: TestOrigin;
const children: Child[] = [];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "hf-clients-"));
  origin = await startTestOrigin();
  await run("holdfast mkfs volume.hf --size 64M");
});

afterEach(async () => {
  await Promise.all([...children.splice(0).map((child) => child.stop("SIGKILL")), origin.close()]);
  await rm(folder, { recursive: true });
});

test("curl resumes a download and revalidates it", async (context) => {
  need(context, "curl");
  const content = randomBytes(5 << 20);
  origin.put("model", content);
  const url = `${await serve({ models: origin.url })}models/model`;

  await run(`curl -fsS -r 0-99999 -O ${url} && curl -fsS -C - --etag-save tag -O ${url}`);
  await origin.close();

  expect(content.equals(await read("model"))).toBe(true);
  expect(await run(`curl -fsS --etag-compare tag -w '%{http_code}' ${url}`)).toBe("304");
});

test.for([
  { flags: ["--rewrite-links"], registry: "npm/" },
  { flags: ["--root", "npm"], registry: " --replace-registry-host always" },
])("npm installs a scoped package through serve $flags", async ({ flags, registry }) => {
  const manifest = { name: "@scope/greeting", version: "1.0.0" };
  await write({ "package/package.json": JSON.stringify(manifest), "package/index.js": "// hello" });
  await run("tar czf greeting.tgz package");
  const [path, tarball] = ["@scope/greeting/-/greeting-1.0.0.tgz", await read("greeting.tgz")];
  const dist = {
    tarball: origin.url + path,
    integrity: `sha512-${createHash("sha512").update(tarball).digest("base64")}`,
  };
  origin.put(path, tarball);
  origin.put(
    manifest.name,
    JSON.stringify({
      name: manifest.name,
      "dist-tags": { latest: "1.0.0" },
      versions: { "1.0.0": { ...manifest, dist } },
    }),
  );
  origin.behave = ({ name }) =>
    name === path
      ? {}
      : { ignoresRange: true, headers: { ...GENERATED, "content-type": "application/json" } };
  const url = await serve({ npm: origin.url }, ...flags);

  for (const project of ["cold", "warm"]) {
    await write({ [`${project}/package.json`]: "{}" });
    await run(
      `cd ${project} && npm install @scope/greeting --cache cache --no-update-notifier --fetch-retries 0 --registry ${url}${registry}`,
    );
    expect(String(await read(`${project}/node_modules/@scope/greeting/index.js`))).toBe("// hello");
    await origin.close();
  }
});

test("pip installs from an index whose files are on another host", async (context) => {
  need(context, "pip3", "python3");
  const wheel = "greeting-1.0-py3-none-any.whl";
  await write({
    "greeting.py": "# hello",
    "greeting-1.0.dist-info/METADATA": "Metadata-Version: 2.1\nName: greeting\nVersion: 1.0\n",
    "greeting-1.0.dist-info/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
    "greeting-1.0.dist-info/RECORD": "",
  });
  await run(`python3 -m zipfile -c ${wheel} greeting.py greeting-1.0.dist-info`);
  const files = await startTestOrigin({ [wheel]: await read(wheel) });
  context.onTestFinished(() => files.close());
  origin.put(
    "simple/greeting/",
    `<!doctype html><a href="${files.url}${wheel}#sha256=${sha256(await read(wheel))}">${wheel}</a>`,
  );
  origin.behave = () => ({ ignoresRange: true, headers: { ...GENERATED, "content-type": "text/html" } });
  const url = await serve({ pypi: origin.url, wheels: files.url }, "--rewrite-links");

  for (const target of ["cold", "warm"]) {
    await run(
      `PIP_CONFIG_FILE=/dev/null pip3 install greeting --index-url ${url}pypi/simple/ --target ${target} --no-cache-dir --disable-pip-version-check`,
    );
    expect(String(await read(`${target}/greeting.py`))).toBe("# hello");
    await Promise.all([origin.close(), files.close()]);
  }
});

test("apt downloads from a flat repository, before and after an update of it", async (context) => {
  need(context, "apt-get", "dpkg-deb");
  const url = await serve({ debs: origin.url });
  const settings = {
    Dir: join(folder, "apt"),
    "Dir::State::status": "/dev/null",
    "APT::Sandbox::User": userInfo().username,
    "Acquire::http::Proxy": "DIRECT",
    "Acquire::Retries": "0",
  };
  await write({
    "apt.conf": Object.entries(settings)
      .map(([name, value]) => `${name} "${value}";\n`)
      .join(""),
    "apt/etc/apt/sources.list": `deb [trusted=yes] ${url}debs/repo/ ./\n`,
  });
  const download = async (version: string): Promise<string> => {
    await run(`export APT_CONFIG="$PWD/apt.conf"; rm -f greeting_*.deb
      mkdir -p apt/etc/apt/apt.conf.d apt/etc/apt/preferences.d apt/var/lib/apt/lists/partial apt/var/cache/apt/archives/partial
      apt-get update --error-on=any && apt-get download greeting`);
    return sha256(await read(`greeting_${version}_all.deb`));
  };

  const first = await publishDeb("1.0~a+b");
  expect(await download("1.0~a+b")).toBe(first);
  const second = await publishDeb("2.0");
  expect(await download("2.0")).toBe(second);

  await Promise.all([origin.close(), rm(join(folder, "apt/var"), { recursive: true })]);
  expect(await download("2.0")).toBe(second);
});

test("skopeo pulls OCI and Docker images through a registry mirror", async (context) => {
  need(context, "skopeo", "docker-registry");
  const storage = { filesystem: { rootdirectory: join(folder, "registry") } };
  await write({
    "registry.yml": JSON.stringify({ version: "0.1", storage, http: { addr: "127.0.0.1:0" } }),
    content: randomBytes(3 << 20),
  });
  const registry = await startServer(
    ["docker-registry", "serve", "registry.yml"],
    "stderr",
    /listening on ([\d.:]+)[^\d.:]/,
  );
  await run("tar czf layer.tgz content");
  const formats = ["oci", "v2s2"];
  for (const format of formats)
    await run(
      `skopeo --insecure-policy copy --dest-tls-verify=false --format ${format} tarball:layer.tgz docker://${registry.address}/team/app:${format}`,
    );
  const { host } = new URL(await serve({ images: `http://${registry.address}/` }, "--root", "images"));
  await write({
    ".config/containers/registries.conf": `[[registry]]\nlocation = "${registry.address}"\n[[registry.mirror]]\nlocation = "${host}"\ninsecure = true\n`,
  });

  for (const target of ["cold", "warm"]) {
    for (const format of formats) {
      await run(
        `skopeo --insecure-policy copy docker://${registry.address}/team/app:${format} dir:${target}`,
      );
      const manifest = await read(`${target}/manifest.json`);
      const { headers } = await fetch(`http://${host}/v2/team/app/manifests/${format}?ns=docker.io`, {
        method: "HEAD",
      });
      expect(JSON.parse(String(manifest)).layers).toMatchObject([
        { digest: `sha256:${sha256(await read("layer.tgz"))}` },
      ]);
      expect(headers.get("docker-content-digest")).toBe(`sha256:${sha256(manifest)}`);
      expect(headers.get("content-type")).toContain(format === "oci" ? "oci.image.manifest" : "manifest.v2");
    }
    await registry.child.stop("SIGKILL");
  }
});

test("a browser shows names as text, and runs no script of an origin", async (context) => {
  need(context, "chromium");
  origin.put("<i>.html", "<p>still</p><script>document.body.textContent = 'ran'</script>");
  const url = await serve({ pages: origin.url }, "--list");
  const browse = `chromium --headless --disable-gpu --disable-quic --no-first-run --disable-background-networking --disable-component-update \
    --host-resolver-rules='MAP * ~NOTFOUND, EXCLUDE 127.0.0.1' ${process.getuid?.() === 0 ? "--no-sandbox" : ""} --user-data-dir=profile --dump-dom`;

  expect(await run(`${browse} ${url}pages/%3Ci%3E.html`)).toContain("<p>still</p>");
  await origin.close();
  expect(await run(`${browse} ${url}pages`)).toContain(">&lt;i&gt;.html</a>");
});

/** Makes the origin a flat repository with this version of one package, and resolves with the package's digest. */
async function publishDeb(version: string): Promise<string> {
  const control = `Package: greeting\nVersion: ${version}\nArchitecture: all\nMaintainer: Tests\nDescription: greets\n`;
  await write({ "deb/DEBIAN/control": control, "deb/content": randomBytes(100_000) });
  await run("chmod -R u=rwX,go=rX deb && dpkg-deb -Zgzip --build deb built.deb");
  const [name, deb] = [`greeting_${version}_all.deb`, await read("built.deb")];
  const index = Buffer.from(`${control}Filename: ./${name}\nSize: ${deb.length}\nSHA256: ${sha256(deb)}\n`);
  const packed = gzipSync(index);
  const sums = Object.entries({ Packages: index, "Packages.gz": packed }).map(
    ([file, bytes]) => ` ${sha256(bytes)} ${bytes.length} ${file}\n`,
  );
  // Apt revalidates by dates, which count seconds: each major version is a day younger.
  const date = new Date(Date.UTC(2020, 0, Number.parseInt(version))).toUTCString();
  origin.behave = () => ({ headers: { "last-modified": date } });
  origin.put(`repo/${name}`, deb);
  origin.put("repo/Packages.gz", packed);
  origin.put("repo/Release", `Date: ${date}\nSHA256:\n${sums.join("")}`);
  return sha256(deb);
}

function need(context: TestContext, ...programs: readonly string[]): void {
  for (const program of programs)
    context.skip(
      spawnSync("sh", ["-c", `command -v ${program}`]).status !== 0,
      `${program} is not installed`,
    );
}

/** Without the user's settings, which could name other registries. */
function surroundings(): { readonly cwd: string; readonly env: NodeJS.ProcessEnv } {
  return { cwd: folder, env: { PATH: process.env["PATH"], HOME: folder, MAIN } };
}

async function run(script: string): Promise<string> {
  return (
    await promisify(execFile)("sh", ["-c", `holdfast() { node "$MAIN" "$@"; }; ${script}`], surroundings())
  ).stdout;
}

/** Creates a cache for each origin, and resolves with the URL that serves them. */
async function serve(caches: Readonly<Record<string, string>>, ...flags: readonly string[]): Promise<string> {
  for (const [name, address] of Object.entries(caches))
    await run(`holdfast cache create volume.hf ${name} --origin ${address}`);
  const stores = flags.includes("--root") ? [] : Object.keys(caches);
  return (
    await startServer(
      [process.execPath, MAIN, "serve", "volume.hf", ...stores, "--http", "0", ...flags],
      "stdout",
      /^serving (\S+)\s/m,
    )
  ).address;
}

async function startServer(
  words: readonly string[],
  output: "stdout" | "stderr",
  pattern: RegExp,
): Promise<{ readonly child: Child; readonly address: string }> {
  const child = start(words, { ...surroundings(), stdio: "pipe" });
  children.push(child);
  child.process.stdout?.resume();
  child.process.stderr?.resume();
  const [, address = ""] = await new Transcript(child.process[output]).until(pattern);
  return { child, address };
}

async function write(files: Readonly<Record<string, string | Uint8Array>>): Promise<void> {
  for (const [name, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeFile(join(folder, name), content);
  }
}

function read(name: string): Promise<Buffer> {
  return readFile(join(folder, name));
}

function sha256(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}
