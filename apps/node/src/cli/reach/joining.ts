/* A command loads this only when it joins a volume. An `import()` of the package itself would put all of its exports into the bundle's chunk. */
export { Volume } from "@holdfast/volume-node";
export { openByPlan } from "@holdfast/volume-node/internal";
