/* Runs in the browser. The page gets the text of this function, so it must use nothing else of its module. */

/**
 * Makes `shown` equal to `fresh`. Nodes stay wherever they can, and with them the focus, a selection and the place of a screen reader. An
 * element with a `data-key` stands for one thing, such as a job, and never becomes another: what the reader has opened would go with it.
 */
export function patch(shown: ChildNode, fresh: ChildNode): void {
  if (shown.isEqualNode(fresh)) return;
  if (!(shown instanceof Element && fresh instanceof Element)) {
    shown.nodeValue = fresh.nodeValue;
    return;
  }
  // The reader opens and closes lists.
  for (const name of shown.getAttributeNames())
    if (name !== "open" && !fresh.hasAttribute(name)) shown.removeAttribute(name);
  for (const { name, value } of fresh.attributes)
    if (shown.getAttribute(name) !== value) shown.setAttribute(name, value);
  const [present, wanted] = [[...shown.childNodes], [...fresh.childNodes]];
  const keys = [...present, ...wanted].map(
    (node) => `${node.nodeName} ${node instanceof Element ? node.getAttribute("data-key") : ""}`,
  );
  const children = wanted.map((model, index) => {
    const at = keys.indexOf(keys[present.length + index] ?? "");
    const child = present[at];
    if (child === undefined) return model;
    keys[at] = "";
    patch(child, model);
    return child;
  });
  for (const child of present) if (!children.includes(child)) child.remove();
  for (const [index, child] of children.entries())
    if (shown.childNodes[index] !== child) shown.insertBefore(child, shown.childNodes[index] ?? null);
}
