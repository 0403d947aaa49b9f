// Votes on models are stored as text in the hashes of promotions. StoredWords.cs and StoredModels.cs say why and how.

const settings = ["keep_alive_seconds", "context_length", "cache_type", "machines"];
const listOf = ({ purpose, until }) => until === 1 && /^(voters|models)-/.exec(purpose)?.[1];

/** The configuration with those votes as settings of their own. */
export function readable(configuration) {
  const promotions = configuration?.labels?.promotions ?? [];
  const words = list => promotions.filter(piece => listOf(piece) === list)
    .map(({ hash }) => hash.replace(/../g, byte => String.fromCharCode(parseInt(byte, 16)))).join("").split(" ").filter(Boolean);
  const labels = { promotions: promotions.filter(piece => !listOf(piece)) };
  return { ...configuration, labels, voters: words("voters"), ...Object.fromEntries(words("models").flatMap(entriesOf)) };
}

function entriesOf(word) {
  const [ensemble, voters] = word.split("=");
  if (voters) return [[`ensembles.${decodeURIComponent(ensemble)}.voters`, voters]];
  const [expert, ...values] = word.split(":");
  return settings.map((name, i) => [`models.${expert}.${name}`, values[i] || null]);
}
