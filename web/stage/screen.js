// Full screen: one picture, whatever the screen and the browser's zoom. In
// front of a room nobody scrolls, so what is too long gets smaller.

/** What the styles of full screen are made for. */
const [WIDTH_PX, HEIGHT_PX] = [1920, 1080];
const FITS = [1, 0.92, 0.84, 0.76, 0.68, 0.6];

/** After each drawing of the page. */
export function fitScreen() {
  if (document.fullscreenElement === null) return;
  const { style } = document.documentElement;
  style.setProperty("--screen-zoom", String(Math.min(innerWidth / WIDTH_PX, innerHeight / HEIGHT_PX)));
  for (const fit of FITS) {
    style.setProperty("--says-zoom", String(fit));
    if ([...document.querySelectorAll(".says > :is(.guide, .more)")].every((one) => one.scrollHeight <= one.clientHeight + 1)) return;
  }
}
