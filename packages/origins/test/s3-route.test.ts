import { expect, test } from "vitest";
import { Route, usualAddressing } from "../src/s3/route.ts";

const credentials = () => Promise.resolve({ accessKeyId: "made-up", secretAccessKey: "made-up" });

test("only Amazon and Tigris get the bucket in the host name from the start", () => {
  const endpoints = [
    undefined,
    "https://t3.storage.dev",
    "https://bucket.t3.storage.dev",
    "http://minio:9000",
  ];

  expect(endpoints.map((endpoint) => usualAddressing(endpoint))).toEqual([
    "virtual",
    "virtual",
    "path",
    "path",
  ]);
});

test("endless redirects end after four requests", async () => {
  let count = 0;
  const send = () =>
    Promise.reject(
      Object.assign(new Error("moved"), { Region: `far-${(count += 1)}`, $response: { statusCode: 301 } }),
    );

  await expect(new Route("near", "path").follow(credentials, send)).rejects.toThrow("moved");

  expect(count).toBe(4);
});
