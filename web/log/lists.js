// Small helpers for lists and maps.

/**
 * Append an item to the list under a key, creating the list if necessary.
 * @template K, T @param {Map<K, T[]>} lists @param {K} key @param {T} item
 */
export function addTo(lists, key, item) {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}

/**
 * Count by binary search the indices for which `holds` is true. Those indices must all come first.
 * @param {number} count @param {(place: number) => boolean} holds
 */
export function countWhile(count, holds) {
  let [low, high] = [0, count];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Memoize a function of one object.
 * @template {object} K @template T @param {(key: K) => T} make @returns {(key: K) => T}
 */
export function remembering(make) {
  const known = new WeakMap();
  return (key) => known.get(key) ?? known.set(key, make(key)).get(key);
}
