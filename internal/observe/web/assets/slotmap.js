// The slot map: its coloring, the key box, and inspection with a pointer or the keyboard.

import {downNote} from './cluster.js';
import {byId, h, render} from './dom.js';
import {hashTag, keySlot, slotCount} from './keyslot.js';
import {markOwner} from './shards.js';
import {columnsFor, paintSlots} from './slotcanvas.js';
import {legend} from './slotlegend.js';
import {watchSlots} from './slotmetrics.js';
import {onThemeChange} from './theme.js';

const map = byId('map');
const canvas = byId('map-canvas');
const keyBox = byId('key');

let cluster = null;
let heat = null; // null: colored by owner
let stopWatching = null;
let cursor = null; // the inspected slot
let columns = columnsFor(0);
let painted = {}; // what the canvas shows

const clamp = (n, most) => Math.max(0, Math.min(n, most));
const slotOfKey = () => keyBox.value === '' ? null : keySlot(keyBox.value);

function describeSlot(slot) {
  const primary = cluster.shardOf(slot)?.primary;
  const migration = cluster.migrationOf(slot);
  const value = heat?.values[slot];
  return [
    primary ? `owned by ${cluster.nameOf(primary.id)}${downNote(primary)}`
      : cluster.known ? 'no owner' : 'owner unknown',
    migration && `migrating to ${cluster.nameOf(migration.target)}`,
    value >= 0 && (heat.estimated ? 'about ' : '') + heat.format(value),
  ].filter(Boolean).join(' · ');
}

function place(marker, slot) {
  marker.hidden = slot === null;
  if (slot === null) return;
  marker.style.left = `${(slot % columns + 0.5) / columns * 100}%`;
  marker.style.top = `${(Math.floor(slot / columns) + 0.5) * columns / slotCount * 100}%`;
}

function drawCursor() {
  place(byId('map-cursor'), cursor);
  map.ariaValueNow = cursor ?? 0;
  map.ariaValueText = `Slot ${cursor ?? 0} · ${describeSlot(cursor ?? 0)}`;
  render(byId('map-readout'), cursor === null
    ? h('span', {class: 'muted'}, 'Point at a slot, or use the arrow keys.')
    : [h('strong', null, `Slot ${cursor}`), ` · ${describeSlot(cursor)}`]);
}

function draw() {
  if (!cluster) return;
  const slot = slotOfKey();
  const selected = slot === null ? undefined : cluster.shardOf(slot);
  const tag = hashTag(keyBox.value);
  render(byId('key-result'), slot !== null && [
    h('code', null, keyBox.value), ' is in ', h('strong', null, `slot ${slot}`), ` · ${describeSlot(slot)}`,
    tag && [' · hash tag ', h('code', null, tag)],
  ]);
  render(byId('map-legend'), legend(cluster, heat));
  place(byId('map-key'), slot);
  drawCursor();

  // Most updates change only metrics of nodes, which the map does not show.
  const layout = JSON.stringify([
    selected?.id, cluster.known,
    cluster.shards.map(({primary, color}) => primary && [primary.label, downNote(primary), primary.slots, color]),
    cluster.state.migrations.map(migration => migration.slots),
  ]);
  if (painted.layout === layout && painted.heat === heat) return;
  painted = {layout, heat};
  paintSlots(canvas, cluster, heat, selected);
}

function repaint() {
  columns = columnsFor(canvas.clientWidth);
  painted = {};
  draw();
}

function inspect(slot) {
  cursor = slot;
  drawCursor();
}

function inspectPointer(event) {
  const {left, top, width, height} = canvas.getBoundingClientRect();
  const rows = slotCount / columns;
  const row = clamp(Math.floor((event.clientY - top) / height * rows), rows - 1);
  inspect(row * columns + clamp(Math.floor((event.clientX - left) / width * columns), columns - 1));
}

function colorBy(metric) {
  stopWatching?.();
  stopWatching = heat = null;
  if (metric === 'owner') return draw();
  stopWatching = watchSlots(metric, next => {
    heat = next;
    draw();
  });
}

map.addEventListener('pointermove', inspectPointer);
map.addEventListener('pointerdown', inspectPointer);
map.addEventListener('click', inspectPointer); // A finger leaves the map before the map gets the focus.
map.addEventListener('pointerleave', () => document.activeElement === map || inspect(null));
map.addEventListener('focus', () => inspect(cursor ?? slotOfKey() ?? 0));
map.addEventListener('blur', () => inspect(null));
map.addEventListener('keydown', event => {
  const step = {
    ArrowLeft: -1, ArrowRight: 1, ArrowUp: -columns, ArrowDown: columns, PageUp: -2048, PageDown: 2048, Home: -slotCount, End: slotCount,
  }[event.key];
  if (!step || event.altKey || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  inspect(clamp(cursor + step, slotCount - 1));
});
keyBox.addEventListener('input', () => {
  draw();
  markOwner(slotOfKey());
});
byId('metric').addEventListener('change', event => colorBy(event.target.value));
new ResizeObserver(repaint).observe(map);
onThemeChange(repaint);

export function showSlotMap(next) {
  cluster = next;
  draw();
}

// resetSlotMap forgets the viewer's key and coloring, and stops reading slot metrics.
export function resetSlotMap() {
  keyBox.value = '';
  byId('metric').querySelector('[value=owner]').checked = true;
  colorBy('owner');
  markOwner(null);
}
