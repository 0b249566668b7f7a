// Keeps the page working under a translator that replaces text nodes with <font> elements, as Chrome's does.
//
// lit-html writes to those text nodes, and uses them as boundaries. So each replaced node is put back, empty, before
// its translation. When an element's content changes, its translation is removed and all of its original text
// returns, so that the translator gets a complete sentence again.

/** The original text of each translated element's emptied nodes. @type {WeakMap<Node, Map<Text, string>>} */
const originals = new WeakMap();

/** The page itself has no <font> elements. @param {Node} node */
const isTranslation = (node) => node.nodeName === "FONT";

/** @param {Element} root */
export function supportTranslation(root) {
  const observer = new MutationObserver((records) => {
    const additions = records.filter(({ addedNodes }) => [...addedNodes].some(isTranslation));
    const translated = new Set(additions.map(({ target }) => target));
    // In reverse, because a record's previous sibling may have been removed afterwards.
    for (const record of records.reverse()) {
      const element = record.type === "characterData" ? record.target.parentNode : record.target;
      if (element === null || isTranslation(element)) continue;
      if (translated.has(element)) keepTextNodes(record);
      else removeTranslation(element);
    }
    for (const element of translated) moveTextNodesFirst(element);
    // Ignore the changes that were made above.
    observer.takeRecords();
  });
  observer.observe(root, { subtree: true, childList: true, characterData: true });
}

/** Put back the text nodes that the translator has removed, without their text. @param {MutationRecord} record */
function keepTextNodes({ target, removedNodes, previousSibling }) {
  const texts = originals.get(target) ?? new Map();
  originals.set(target, texts);
  let previous = previousSibling;
  for (const node of removedNodes) {
    if (node instanceof Text && node.parentNode === null) {
      if (!texts.has(node)) texts.set(node, node.data);
      node.data = "";
      target.insertBefore(node, previous?.parentNode === target ? previous.nextSibling : target.firstChild);
    }
    if (node.parentNode === target) previous = node;
  }
}

/** Move emptied nodes before the translations, because lit-html writes to the node after its marker. @param {Node} element */
function moveTextNodesFirst(element) {
  for (const node of [...element.childNodes]) {
    if (!(node instanceof Text && node.data === "")) continue;
    while (node.previousSibling !== null && isTranslation(node.previousSibling)) node.previousSibling.before(node);
  }
}

/** @param {Node} element */
function removeTranslation(element) {
  const texts = originals.get(element);
  if (texts === undefined) return;
  originals.delete(element);
  for (const node of [...element.childNodes].filter(isTranslation)) node.remove();
  // A node that is not empty already has its new text.
  for (const [node, text] of texts) node.data ||= text;
}
