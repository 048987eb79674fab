// Reads keys, memory or load per slot, while the map is colored by one of them.

import {readSlots} from './api.js';
import {bytes, count, microseconds} from './format.js';
import {poll} from './poll.js';

const formats = {
  keys: n => count(Math.round(n), 'key'),
  memory: n => bytes(Math.round(n)),
  load: n => `${microseconds(n)}/s`,
};

function describe(metric, {values = [], estimated = false, time = 0}) {
  const highest = [];
  values.forEach((value, slot) => {
    if (value <= (values[highest[2]] ?? 0)) return;
    highest.push(slot);
    highest.sort((a, b) => values[b] - values[a]).splice(3);
  });
  return {metric, time, values, estimated, highest, most: values[highest[0]] ?? 0, format: formats[metric], error: ''};
}

// watchSlots calls show with the current heat, first at once without values. It returns a function that stops it.
// An ended session needs no handling here, because the poll of the state notices it.
export function watchSlots(metric, show) {
  let heat = describe(metric, {});
  show(heat);
  return poll(() => readSlots(metric), reply => {
    show(heat = describe(metric, reply));
    return heat.values.length ? 3000 : 500;
  }, error => {
    show({...heat, error: error.message});
    return 3000;
  });
}
