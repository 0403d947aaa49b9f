// Stands where a build without npm has no PDF reader.

export function readPdf() {
  throw new Error("this router was built without npm, so it has no PDF reader.");
}
