// Finds models on the hub. The router asks it, and says what fits.

import { get } from "../page/client.js";
import { $ } from "../page/dom.js";
import { offerOf } from "./add.js";
import { change } from "./change.js";

export const startSearch = find => $("search-hub").addEventListener("submit", event => {
  event.preventDefault();
  change($("search-now"), $("search-told"), async () => {
    $("found-models").replaceChildren();
    $("search-told").textContent = "Searching…";
    const found = await get(`/mesh/search?${new URLSearchParams({ words: $("hub-words").value })}`);
    $("found-models").append(...found.map(({ name, about, source }) => offerOf(name, about, "Add", source, find)));
    return found.length > 0 ? "The most downloaded come first." : "No GGUF model has these words in its name.";
  });
});
