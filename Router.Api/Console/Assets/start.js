// Starts the parts of the page.

import { startAlone } from "./chat/alone.js";
import { startAttachments } from "./chat/attachments.js";
import { startComposer } from "./chat/composer.js";
import { startList } from "./chat/list.js";
import { startLog } from "./chat/log.js";
import { startMeter } from "./chat/meter.js";
import { startPicker } from "./chat/picker.js";
import { on, startSession } from "./chat/session.js";
import { remember } from "./experts/charts.js";
import { refresh, startExperts } from "./experts/experts.js";
import { startBanner } from "./governance/banner.js";
import { startGovernance } from "./governance/view.js";
import { startKeys } from "./keys/view.js";
import { startLearning } from "./learning/view.js";
import { startMachines } from "./machines/view.js";
import { startMemories } from "./memories/view.js";
import { startModels } from "./models/view.js";
import { startOwner } from "./owner/mark.js";
import { drawIcons } from "./page/dom.js";
import { startNumbers } from "./page/numbers.js";
import { isDoor, startPages } from "./page/pages.js";
import { startPanel } from "./page/panels.js";
import { startSelfPrompt } from "./selfprompt/view.js";
import { startSettings } from "./settings/settings.js";
import { startThinking } from "./settings/thinking.js";
import { showNoToken } from "./tokens/panel.js";

drawIcons();
startPages();
startNumbers();
startSettings();
startPanel();
showNoToken();
on("opened", showNoToken);
on("grew", ({ tokens }) => tokens.forEach(remember));
startLog();
startList();
startComposer();
startAttachments();
startMeter();
startPicker();
startThinking();
startSession();
startAlone();
startBanner();
startExperts();
if (!isDoor) {
  startModels();
  startGovernance();
  startSelfPrompt();
  startMachines();
  startLearning();
  startMemories();
  startKeys();
  startOwner();
}
document.addEventListener("settings", refresh);
