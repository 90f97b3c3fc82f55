/* A small S3 server in memory that records its requests. A real one would take processor time and the disk from the measured process. */
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { buffer } from "node:stream/consumers";
import { freePort } from "@holdfast/processes";

/** A request whose body has arrived. */
export interface Arrival {
  /** For a listing, its prefix. */
  readonly key: string;
  readonly sizeBytes: number;
  /** Since 1970. */
  readonly atMs: number;
}

type Files = Map<string, Buffer[]>;

/** Runs `work` beside a server with one empty bucket. */
export async function withCountingS3<T>(
  work: (address: string, arrivals: Arrival[]) => Promise<T>,
): Promise<T> {
  const files: Files = new Map();
  const arrivals: Arrival[] = [];
  const port = await freePort();
  const endpoint = `http://127.0.0.1:${port}`;

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<Buffer | string> {
    const { pathname, searchParams: query } = new URL(request.url ?? "", endpoint);
    const [key, body] = [pathname.slice("/bucket/".length), await buffer(request)];
    arrivals.push({ key: query.get("prefix") ?? key, sizeBytes: body.length, atMs: Date.now() });
    response.setHeader("etag", '"tag"');
    if (request.method === "GET") return key === "" ? listing(files, query) : range(files.get(key), response);
    if (request.method === "POST") return "<Result><UploadId>id</UploadId><ETag>tag</ETag></Result>";
    if (request.method === "DELETE") files.delete(key);
    else files.set(key, [...(files.get(key) ?? []).slice(0, Number(query.get("partNumber") ?? 1) - 1), body]);
    return "";
  }

  const server = createServer((request, response) => {
    answer(request, response).then(
      (body) => response.end(body),
      (error: Error) => response.destroy(error),
    );
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  return await work(`s3://bucket?endpoint=${endpoint}`, arrivals).finally(() =>
    server.close().closeAllConnections(),
  );
}

/** The client sorts the keys, and folds them into folders. */
function listing(files: Files, query: URLSearchParams): string {
  const rows = [...files]
    .filter(([key]) => key.startsWith(query.get("prefix") ?? "") && key > (query.get("start-after") ?? ""))
    .map(
      ([key, parts]) =>
        `<Contents><Key>${key}</Key><Size>${parts.reduce((sum, { length }) => sum + length, 0)}</Size></Contents>`,
    );
  return `<ListBucketResult>${rows.join("")}</ListBucketResult>`;
}

function refusal(response: ServerResponse, status: number, code: string): string {
  response.statusCode = status;
  return `<Error><Code>${code}</Code></Error>`;
}

function range(parts: readonly Buffer[] | undefined, response: ServerResponse): Buffer | string {
  if (parts === undefined) return refusal(response, 404, "NoSuchKey");
  const file = Buffer.concat(parts);
  const [first = 0, last = 0] = response.req.headers.range?.match(/\d+/g)?.map(Number) ?? [];
  if (first >= file.length) return refusal(response, 416, "InvalidRange");
  const bytes = file.subarray(first, last + 1);
  response.writeHead(206, {
    "content-range": `bytes ${first}-${first + bytes.length - 1}/${file.length}`,
    "content-length": bytes.length,
  });
  return bytes;
}
