/* A command loads this only when it joins a volume. An `import()` of the package itself would put all of its exports into the bundle's chunk. */
export { openByPlan, Volume } from "@holdfast/volume-node";
