// The running slot migrations and their progress.

import {countSlots} from './cluster.js';
import {byId, h, render} from './dom.js';
import {count, slotRanges} from './format.js';
import {pager} from './pager.js';

const pages = pager('migrations-pager', 4, 'migrations', draw);
let cluster;

// The last states of an atomic migration are named after a failover, although no node has failed.
const stateText = state => state.startsWith('failover-') ? 'transferring ownership' : state;

const bar = (value, label) => h('span', {class: 'progress'}, h('progress', {value, 'aria-label': label}), `${Math.floor(value * 100)}%`);

function scalingEntry({state, shards, scaling: {slots_moved: moved, slots_total: total}}) {
  return h('li', {key: 'scaling'},
    h('div', null,
      h('p', null, `Scaling to ${count(shards, 'shard')}`),
      h('small', null, `${count(moved, 'slot')} moved · ${count(total - moved, 'slot')} left · ${state}`)),
    bar(moved / total, 'Slots moved'));
}

// While the cluster scales, a migration is one of many batches, and has no bar of its own.
function entry({source, target, slots, atomic, state, message, progress}) {
  const details = [`Batch of ${count(countSlots(slots), 'slot')}: ${slotRanges(slots)}`, atomic ? 'atomic' : 'key by key', stateText(state), message];
  return h('li', {key: `${source} ${target}`},
    h('div', null,
      h('p', null, `${cluster.nameOf(source)} → ${cluster.nameOf(target)}`),
      h('small', null, details.filter(Boolean).join(' · '))),
    !cluster.state.autopilot.scaling && (progress === null
      ? h('span', {class: 'muted'}, 'Progress unknown')
      : bar(progress, 'Keys of this batch that are sent')));
}

function draw() {
  const {migrations, autopilot} = cluster.state;
  byId('migrations-part').hidden = migrations.length === 0 && !autopilot.scaling;
  byId('migrations-hint').hidden = Boolean(autopilot.scaling);
  render(byId('migrations'), [autopilot.scaling && scalingEntry(autopilot), ...pages.select(migrations).map(entry)]);
}

export function showMigrations(next) {
  cluster = next;
  draw();
}
