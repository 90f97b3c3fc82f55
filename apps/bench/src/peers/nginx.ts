/*
 * An nginx of the measurement's own, on loopback, that caches an origin in slices.
 */
import { spawnSync } from "node:child_process";
import { readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { freePort, start } from "@holdfast/processes";
import { withDirectory } from "../scratch.ts";
import { withServer } from "./with-server.ts";

/** A running nginx. */
export interface Nginx {
  readonly url: string;
  /** Removes the cached files. */
  empty(): Promise<void>;
}

/** True if the program is installed, with its slice module. */
export function hasNginx(): boolean {
  return String(spawnSync("nginx", ["-V"]).stderr).includes("http_slice_module");
}

/** Runs `work` with an empty cache of `originUrl`. Where nginx is not installed it says so, and passes undefined. */
export function withNginx<T>(originUrl: string, work: (nginx: Nginx | undefined) => Promise<T>): Promise<T> {
  if (!hasNginx()) {
    process.stderr.write("nginx with the slice module is not installed: it is left out\n");
    return work(undefined);
  }
  return withDirectory(async (directory) => {
    const port = await freePort();
    const cache = join(directory, "cache");
    await writeFile(join(directory, "nginx.conf"), configuration(port, new URL(originUrl).host));
    const server = start(["nginx", "-p", directory, "-c", "nginx.conf", "-e", "stderr"], {
      stdio: ["ignore", "ignore", "pipe"],
    });
    const empty = async (): Promise<void> => {
      for (const name of await readdir(cache)) await rm(join(cache, name), { force: true });
    };
    return await withServer(server, { ready: /start worker process \d/, endSignal: "SIGTERM" }, () =>
      work({ url: `http://127.0.0.1:${port}/`, empty }),
    );
  });
}

/** Without `proxy_cache_lock` each reader would fetch for itself. Workers keep our user, since the directory is closed to others. */
function configuration(port: number, originHost: string): string {
  return `
    ${process.getuid?.() === 0 ? "user root;" : ""}
    daemon off;
    pid nginx.pid;
    error_log stderr notice;
    worker_processes auto;
    worker_rlimit_nofile 65536;
    events { worker_connections 4096; }
    http {
      access_log off;
      sendfile on;
      ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path temporary;`).join(" ")}
      proxy_cache_path cache keys_zone=slices:16m use_temp_path=off;
      upstream origin { server ${originHost}; keepalive 32; }
      server {
        listen 127.0.0.1:${port} reuseport;
        location / {
          slice 4m;
          proxy_cache slices;
          proxy_cache_key $uri$slice_range;
          proxy_cache_valid 200 206 1h;
          proxy_cache_lock on;
          proxy_buffers 16 64k;
          proxy_http_version 1.1;
          proxy_set_header Connection "";
          proxy_set_header Range $slice_range;
          proxy_pass http://origin;
        }
      }
    }`;
}
