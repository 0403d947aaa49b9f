// A row of thumbnails.

import { announce, element, iconButton } from "../page/dom.js";
import { fileOf } from "./files.js";

/** With onRemove, each has a button that takes it out of the row. */
export const thumbnails = (images, onRemove) => element("ul", { className: "images", ariaLabel: "Images" }, ...images.map(image => thumbnail(image, onRemove)));

export function thumbnail(image, onRemove) {
  const picture = element("img", { alt: image.name, title: image.name });
  const item = element("li", {}, picture, onRemove && iconButton("close", `Remove ${image.name}`, () => {
    item.remove();
    onRemove(image);
    announce(`Removed ${image.name}.`);
  }));
  fileOf(image).then(file => {
    if (file) picture.src = file.thumbnail;
    else picture.replaceWith(element("span", { textContent: `${image.name} is no longer stored.` }));
  });
  return item;
}
