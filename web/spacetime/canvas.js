// Helpers for canvases that show lanes: sizing, dragging and zooming.

import { laneWidth } from "./layout.js";

/** A pointer that moves less than this is a click, not a drag. */
const CLICK_PX = 4;

/**
 * Resize a canvas and return a context whose units are CSS pixels.
 * @param {HTMLCanvasElement} canvas @param {number} width @param {number} height
 */
export function sized(canvas, width, height) {
  const ratio = window.devicePixelRatio || 1;
  const [w, h] = [Math.round(width * ratio), Math.round(height * ratio)];
  if (canvas.width !== w || canvas.height !== h) {
    canvas.width = w;
    canvas.height = h;
    canvas.style.height = `${height}px`;
  }
  const ctx = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
  ctx.setTransform(ratio, 0, 0, ratio, 0, 0);
  return ctx;
}

/** @param {MouseEvent} event @returns {[number, number]} */
export function placeOn(event) {
  const box = /** @type {HTMLElement} */ (event.currentTarget).getBoundingClientRect();
  return [event.clientX - box.left, event.clientY - box.top];
}

/**
 * Handle a pressed pointer: a drag pans, and a release without movement is a click.
 * @param {PointerEvent} event @param {(px: number) => void} pan @param {(at: [number, number]) => void} click
 */
export function grabbed(event, pan, click) {
  const canvas = /** @type {HTMLElement} */ (event.currentTarget);
  const at = placeOn(event);
  let [x, isDragged] = [event.clientX, false];
  const over = new AbortController();
  const { signal } = over;
  const move = (/** @type {PointerEvent} */ moving) => {
    const by = x - moving.clientX;
    if (!isDragged && Math.abs(by) < CLICK_PX) return;
    [x, isDragged] = [moving.clientX, true];
    pan(by);
  };
  const release = () => {
    over.abort();
    if (!isDragged) click(at);
  };
  canvas.setPointerCapture(event.pointerId);
  canvas.addEventListener("pointermove", move, { signal });
  canvas.addEventListener("pointerup", release, { signal });
  canvas.addEventListener("pointercancel", () => over.abort(), { signal });
}

/**
 * Handle the wheel. Vertical scrolling moves the page as usual, horizontal scrolling pans the lanes,
 * and Ctrl zooms. Browsers report a pinch as Ctrl with the wheel.
 * @param {WheelEvent} event @param {(px: number) => void} pan
 * @param {(factor: number, px: number) => void} zoom around `px`, measured from the left of the lanes
 */
export function wheeled(event, pan, zoom) {
  const isAcross = Math.abs(event.deltaX) > Math.abs(event.deltaY);
  if (!isAcross && !event.ctrlKey && !event.metaKey) return;
  event.preventDefault();
  if (isAcross) return pan(event.deltaX);
  const { width } = /** @type {HTMLElement} */ (event.currentTarget).getBoundingClientRect();
  zoom(Math.exp(-event.deltaY / 500), placeOn(event)[0] - (width - laneWidth(width) - 14));
}
