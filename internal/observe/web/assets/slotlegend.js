// The legend of the slot map.

import {isDown, mostColoredOwners} from './cluster.js';
import {h, icon} from './dom.js';
import {count, integer, sentence} from './format.js';
import {slotCount} from './keyslot.js';

const item = (swatch, label, detail) =>
  h('li', {key: label}, h('span', {class: `swatch ${swatch}`}), h('span', null, label), detail && h('span', {class: 'muted'}, detail));

const hint = (...text) => h('p', {class: 'hint muted'}, icon('info'), h('span', null, text));

function ownerItems(owners) {
  if (owners.length > mostColoredOwners) return h('li', {class: 'muted'}, `${integer(owners.length)} primaries in alternating tones`);
  return owners.map(shard => item(isDown(shard.primary) ? 'cross' : `shard-${shard.color}`, shard.primary.label, count(shard.slots, 'slot')));
}

function heatItems({values, most, format}) {
  return values.length > 0 && [
    h('li', {key: 'scale', title: 'Square-root scale'}, '0', h('span', {class: 'ramp'}), format(most)),
    values.includes(-1) && item('dots', 'Unknown'),
  ];
}

function heatHints({metric, values, highest, format, estimated, error}) {
  return [
    highest.length > 0 && h('p', {key: 'highest', class: 'muted'},
      `Highest: ${highest.map(slot => `slot ${slot} (${format(values[slot])})`).join(', ')}.`,
      metric === 'load' && ' Load is command execution time per second.'),
    error ? hint(`The values cannot be updated. ${sentence(error)}`) : values.length === 0 && hint('Reading the slots…'),
    estimated && hint(`Estimated: the total of a primary is divided among its slots by ${metric === 'load' ? 'a sample of its commands' : 'key count'}. For measured values, set `,
      h('code', null, 'cluster-slot-stats-enabled yes'), ' on all primaries.'),
  ];
}

export function legend(cluster, heat) {
  const owners = cluster.shards.filter(shard => shard.slots > 0);
  const unserved = owners.reduce((n, shard) => isDown(shard.primary) ? n : n - shard.slots, slotCount);
  return [
    h('ul', {class: 'legend', 'aria-label': 'Legend'},
      heat ? heatItems(heat) : ownerItems(owners),
      cluster.state.migrations.length > 0 && item('stripes', 'Migrating'),
      unserved > 0 && (cluster.known
        ? item('cross', 'Not served', count(unserved, 'slot'))
        : item('dots', 'Owner unknown'))),
    heat && heatHints(heat),
  ];
}
