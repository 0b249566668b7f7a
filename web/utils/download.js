// Saves a generated file on the user's machine.

/** Start a download. @param {File} file */
export function download(file) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(file);
  link.download = file.name;
  link.click();
  // The browser has started reading the file long before this fires.
  setTimeout(() => URL.revokeObjectURL(link.href), 10_000);
}
