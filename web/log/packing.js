// Text compression. Log events shrink to about a sixteenth of their size.

import { withCapacity } from "./columns.js";

/** @param {string} text @returns {Promise<ArrayBuffer>} */
export function packed(text) {
  return bytesOf(new Blob([text]).stream().pipeThrough(new CompressionStream("deflate-raw")));
}

/**
 * Decompress the output of `packed`. Rejects if the data is invalid or expands to more than `most`
 * bytes.
 * @param {BlobPart} bytes @param {number} [most] @returns {Promise<string>}
 */
export async function unpacked(bytes, most = Infinity) {
  const plain = await bytesOf(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate-raw")), (count) => {
    if (count > most) throw new Error("too much");
  });
  return new TextDecoder("utf-8", { fatal: true }).decode(plain);
}

/**
 * Read a stream to its end.
 * @param {ReadableStream<Uint8Array>} stream
 * @param {(count: number) => void} [counted] called with the number of bytes so far; it may throw to stop reading
 */
export async function bytesOf(stream, counted) {
  let [bytes, count] = [new Uint8Array(0), 0];
  const write = (/** @type {Uint8Array} */ piece) => {
    counted?.(count + piece.length);
    bytes = withCapacity(bytes, count + piece.length);
    bytes.set(piece, count);
    count += piece.length;
  };
  await stream.pipeTo(new WritableStream({ write }));
  return count === bytes.length ? bytes.buffer : bytes.buffer.slice(0, count);
}
