// What is often done with lists and maps, and what the language has no word for.

/** Add to the list that stands under a key. @template K, T @param {Map<K, T[]>} lists @param {K} key @param {T} item */
export function addTo(lists, key, item) {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}

/** Binary search: of how many places something holds that holds of the first ones only. @param {number} count @param {(place: number) => boolean} holds */
export function countWhile(count, holds) {
  let [low, high] = [0, count];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The same function, worked out once for each object. @template {object} K @template T @param {(key: K) => T} make @returns {(key: K) => T} */
export function remembering(make) {
  const known = new WeakMap();
  return (key) => known.get(key) ?? known.set(key, make(key)).get(key);
}
