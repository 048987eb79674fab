// Paints the slots as a grid, row by row.

import {downNote, isDown, mostColoredOwners} from './cluster.js';
import {slotCount} from './keyslot.js';
import {themeValue} from './theme.js';

const heatSteps = 8; // --heat-0 to --heat-7 in theme.css

export const columnsFor = width => width < 480 ? 128 : 256;

// The scale follows the square root, so that a few large slots do not hide the differences among the rest.
const heatStep = (value, most) => value <= 0 ? 0 : Math.min(heatSteps - 1, 1 + Math.floor(Math.sqrt(value / most) * (heatSteps - 1)));

// runs yields [first, last, value] for each longest range of slots with the same value.
function* runs(valueOf) {
  let first = 0, value = valueOf(0);
  for (let slot = 1; slot <= slotCount; slot++) {
    const next = slot < slotCount ? valueOf(slot) : undefined;
    if (next === value) continue;
    yield [first, slot - 1, value];
    first = slot;
    value = next;
  }
}

// Grid converts slots to device pixels. Edges are rounded, so that neighbors meet without a seam.
class Grid {
  constructor(canvas) {
    this.columns = columnsFor(canvas.clientWidth);
    this.x = column => Math.round(column * canvas.width / this.columns);
    this.y = row => Math.round(row * canvas.height * this.columns / slotCount);
    this.rowOf = slot => Math.floor(slot / this.columns);
  }

  // boxes returns up to three [x, y, width, height] that cover a range: a partial row, full rows and a partial row.
  boxes(first, last) {
    const boxes = [];
    while (first <= last) {
      const row = this.rowOf(first), column = first % this.columns, left = last - first + 1;
      const columns = Math.min(this.columns - column, left);
      const rows = columns === this.columns ? Math.floor(left / columns) : 1;
      boxes.push([this.x(column), this.y(row), this.x(column + columns) - this.x(column), this.y(row + rows) - this.y(row)]);
      first += columns * rows;
    }
    return boxes;
  }
}

// pattern returns 'stripes', 'cross' or 'dots'. The swatches in page.css look the same.
function pattern(context, kind, color, scale) {
  const tile = document.createElement('canvas');
  const size = tile.width = tile.height = Math.round(6 * scale);
  const pen = tile.getContext('2d');
  pen.strokeStyle = pen.fillStyle = color;
  pen.lineWidth = (kind === 'cross' ? 1 : 1.6) * scale;
  if (kind === 'dots') pen.fillRect(0, 0, Math.round(1.5 * scale), Math.round(1.5 * scale));
  for (const shift of kind === 'dots' ? [] : [-size, 0, size]) {
    pen.moveTo(shift, size);
    pen.lineTo(shift + size, 0);
    if (kind !== 'cross') continue;
    pen.moveTo(shift, 0);
    pen.lineTo(shift + size, size);
  }
  pen.stroke();
  return context.createPattern(tile, 'repeat');
}

// paintBorders separates the slots of different owners.
function paintBorders(context, grid, owners, width) {
  context.fillStyle = themeValue('card');
  for (const [first] of runs(slot => owners[slot])) {
    if (first % grid.columns === 0) continue;
    const [[x, y, , height]] = grid.boxes(first, first);
    context.fillRect(x, y, width, height + width);
  }
  for (const [first, last, differs] of runs(slot => slot >= grid.columns && owners[slot] !== owners[slot - grid.columns])) {
    if (!differs) continue;
    for (let row = grid.rowOf(first); row <= grid.rowOf(last); row++) {
      const [[x, y, length]] = grid.boxes(Math.max(first, row * grid.columns), Math.min(last, (row + 1) * grid.columns - 1));
      context.fillRect(x, y, length, width);
    }
  }
}

// paintLabels names the owner of each range that is tall enough.
function paintLabels(context, grid, cluster, scale) {
  context.font = `500 ${12 * scale}px ${themeValue('font')}`;
  context.textBaseline = 'middle';
  for (const [first, last, owner] of runs(slot => cluster.owners[slot])) {
    const box = grid.boxes(first, last).find(([, , , height]) => height >= 18 * scale);
    if (!box) continue;
    const primary = cluster.shards[owner]?.primary;
    const text = primary ? primary.label + downNote(primary) : cluster.known ? 'No owner' : 'Unknown';
    const [, y, width, height] = box;
    const middle = y + height / 2;
    const length = Math.min(context.measureText(text).width, width - 32 * scale);
    context.fillStyle = themeValue('card');
    context.beginPath();
    context.roundRect(8 * scale, middle - 9 * scale, length + 14 * scale, 18 * scale, 4 * scale);
    context.fill();
    context.fillStyle = themeValue('text');
    context.fillText(text, 15 * scale, middle + scale / 2, length);
  }
}

// paintSlots colors the slots by heat, which is {values, most}, or by owner if it is null. If selected is a shard,
// the other shards fade.
export function paintSlots(canvas, cluster, heat, selected) {
  const scale = devicePixelRatio;
  canvas.width = Math.round(canvas.clientWidth * scale);
  canvas.height = Math.round(canvas.clientHeight * scale);
  if (canvas.width === 0) return;
  const context = canvas.getContext('2d');
  const grid = new Grid(canvas);
  const fill = (style, ranges) => {
    context.fillStyle = style;
    for (const [first, last] of ranges) grid.boxes(first, last).forEach(box => context.fillRect(...box));
  };
  const where = test => [...runs(test)].filter(([, , holds]) => holds);
  // A pattern is easy to miss in a short range, so that also gets an outline.
  const outline = (color, ranges, shorterThan) => {
    context.strokeStyle = color;
    context.lineWidth = 2 * scale;
    for (const [first, last] of ranges) {
      if (last - first < shorterThan) grid.boxes(first, last).forEach(box => context.strokeRect(...box));
    }
  };

  const colors = heat
    ? Array.from({length: heatSteps}, (_, step) => themeValue(`heat-${step}`))
    : cluster.shards.map(shard => themeValue(`shard-${shard.color}`));
  const colorOf = slot => colors[heat ? heatStep(heat.values[slot] ?? 0, heat.most) : cluster.owners[slot]] ?? 'transparent';
  for (const run of runs(colorOf)) fill(run[2], [run]);
  if (heat) fill(pattern(context, 'dots', themeValue('muted'), scale), where(slot => !(heat.values[slot] >= 0)));
  if (selected) fill(themeValue('map-fade'), where(slot => cluster.shardOf(slot) !== selected));
  if (!heat && ['even', 'odd'].includes(selected?.color)) fill(themeValue('accent'), selected.primary.slots);

  if (!cluster.known) fill(pattern(context, 'dots', themeValue('muted'), scale), where(slot => !cluster.shardOf(slot)));
  const unserved = where(slot => cluster.shardOf(slot) ? isDown(cluster.shardOf(slot).primary) : cluster.known);
  fill(themeValue('bad-soft'), unserved);
  fill(pattern(context, 'cross', themeValue('bad'), scale), unserved);
  if (!heat || cluster.shards.length <= mostColoredOwners) paintBorders(context, grid, cluster.owners, Math.max(1, Math.round(scale)));

  const migrating = cluster.state.migrations.flatMap(migration => migration.slots);
  fill(pattern(context, 'stripes', themeValue('text'), scale), migrating);
  outline(themeValue('text'), migrating, 4);
  outline(themeValue('bad'), unserved, grid.columns);
  if (!heat) paintLabels(context, grid, cluster, scale);
}
