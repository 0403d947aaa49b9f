// A file that is offered as an image: checked, and given a thumbnail. Its bytes are sent as they are.

const MiB = 2 ** 20;
const max = { bytes: 48 * MiB, requestBytes: 96 * MiB, pixels: 120e6, count: 256 };   // the router's ImageLimits
const thumbnailSide = 480;

// By the first bytes: a file's name and type are often wrong.
const accepted = { png: /^\x89PNG/, jpeg: /^\xff\xd8\xff/, webp: /^RIFF.{4}WEBP/s, gif: /^GIF8[79]a/, bmp: /^BM.{13}\0\0\0/s };
const refused = { AVIF: /^.{4}ftyp.{0,24}avi[fs]/s, HEIC: /^.{4}ftyp(hei|m[is]f1)/s, TIFF: /^(II\*\0|MM\0\*)/ };

export async function isImageFile(file) {
  const start = String.fromCharCode(...new Uint8Array(await file.slice(0, 64).arrayBuffer().catch(() => [])));
  return Object.values({ ...accepted, ...refused }).some(signature => signature.test(start));
}

/** Throws an error whose message names the file and the cause. */
export async function readImage(file) {
  const refuse = why => { throw new Error(`${file.name} ${why}`); };
  if (file.size > max.bytes) refuse(`is larger than the limit of ${max.bytes / MiB} MiB. Scale it down, or save it as JPEG.`);
  // A copy, since the file may change or go away.
  const bytes = new Uint8Array(await file.arrayBuffer().catch(() => refuse("cannot be read. Choose an image file.")));
  const start = String.fromCharCode(...bytes.subarray(0, 1024));
  const [format, other] = [accepted, refused].map(formats => Object.keys(formats).find(name => formats[name].test(start)));
  if (!format) refuse(other ? `is in the ${other} format, which is not supported. Convert it to PNG or JPEG.` : "is not a PNG, JPEG, WebP, GIF or BMP image.");
  const blob = new Blob([bytes], { type: `image/${format}` });
  const bitmap = await createImageBitmap(blob).catch(() => refuse("is damaged, or too large to open. Save it again as PNG or JPEG."));
  try {
    if (bitmap.width * bitmap.height > max.pixels) refuse(`has more than the limit of ${max.pixels / 1e6} million pixels. Scale it down.`);
    return { blob, thumbnail: thumbnailOf(bitmap) };
  } finally {
    bitmap.close();
  }
}

/** Throws if one request cannot hold these. */
export function checkTotal(images) {
  if (images.length > max.count || images.reduce((sum, { size }) => sum + size, 0) > max.requestBytes)
    throw new Error(`A conversation holds at most ${max.count} images, of ${max.requestBytes / MiB} MiB in all. Remove some, or start a new chat.`);
}

/** Over white, as the model sees it. */
function thumbnailOf(bitmap) {
  const scale = Math.min(1, thumbnailSide / Math.max(bitmap.width, bitmap.height));
  const canvas = Object.assign(document.createElement("canvas"), { width: Math.ceil(bitmap.width * scale), height: Math.ceil(bitmap.height * scale) });
  const context = Object.assign(canvas.getContext("2d"), { fillStyle: "white", imageSmoothingQuality: "high" });
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.drawImage(bitmap, 0, 0, canvas.width, canvas.height);
  return canvas.toDataURL("image/jpeg", 0.85);
}
