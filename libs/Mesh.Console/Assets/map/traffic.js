// What the picture shows as moving: the requests that run, and each short one for long enough to be seen.

const minShown = 1500;   // ms

/** `onExpired` is called when something that was only kept for the eye is to go. */
export function traffic(onExpired) {
  const [flows, models] = [new Map(), new Map()];
  let timer = 0;
  const isShown = seen => Boolean(seen) && (seen.isCurrent || seen.until > performance.now());

  function note(known, id, value, isCurrent) {
    const until = known.has(id) && isCurrent ? known.get(id).until : performance.now() + minShown;
    known.set(id, { value, isCurrent, until });
  }

  function schedule() {
    clearTimeout(timer);
    const ends = [...flows.values(), ...models.values()].filter(seen => !seen.isCurrent && isShown(seen)).map(({ until }) => until);
    if (ends.length === 0) return;
    timer = setTimeout(() => {
      schedule();
      onExpired();
    }, Math.min(...ends) - performance.now() + 1);
  }

  return {
    /** Takes an answer of /mesh/map. Null: nothing is known, so nothing moves. */
    hear(map) {
      for (const known of [flows, models])
        for (const [id, seen] of known)
          if (map && isShown(seen)) seen.isCurrent = false;
          else known.delete(id);
      if (map) {
        const isRunning = map.flows.some(({ running }) => running > 0);
        for (const flow of map.flows) note(flows, `${flow.from} ${flow.to}`, flow, flow.running > 0);
        for (const { id, busy } of [...map.chains, ...map.nodes.flatMap(node => node.models)]) if (busy) note(models, id, null, isRunning);
      }
      schedule();
    },
    flows: () => [...flows.values()].filter(isShown).map(({ value }) => value),
    isBusy: model => isShown(models.get(model)),
  };
}
