// The charts of the cluster's history. uPlot is a global, from its own script.

import {byId, h, render} from './dom.js';
import {bytes, clock, compact, integer, microseconds, missing, percent, timestamp} from './format.js';
import {onThemeChange, themeValue} from './theme.js';

const height = 116;
const shortestSpan = 60; // seconds
const powersOfTwo = Array.from({length: 51}, (_, exponent) => 2 ** exponent);

const charts = [
  {title: 'Commands/s', scope: 'primaries', fields: ['commands_per_second', 'replica_commands_per_second'], format: integer, tick: compact},
  {title: 'Latency', scope: 'mean execution time', fields: ['latency_us'], format: microseconds},
  {title: 'Memory', scope: 'primaries', fields: ['used_memory'], format: bytes, steps: powersOfTwo},
  {title: 'Hit rate', scope: 'of key lookups', fields: ['hit_rate'], format: percent, top: 1},
];

let samples = [];

// withGaps breaks the lines where samples are missing, as they are for the time when nobody had the page open.
function withGaps(history, interval) {
  const steps = history.slice(1).map((sample, i) => sample.time - history[i].time).sort((a, b) => a - b);
  const longest = 5 * Math.max(interval, steps[steps.length >> 1] ?? 0);
  return history.flatMap((sample, i) => i > 0 && sample.time - history[i - 1].time > longest ? [{time: sample.time - interval}, sample] : sample);
}

// showValue shows the sample under the cursor, or else the latest one.
function showValue(chart) {
  const index = chart.plot?.cursor.idx ?? null;
  const sample = samples[index ?? samples.length - 1];
  const [value, replicas] = chart.fields.map(field => sample?.[field] == null ? missing : chart.format(sample[field]));
  render(chart.caption,
    h('h2', null, chart.title),
    h('p', null, h('strong', null, value), h('span', {class: 'muted'}, index !== null && sample ? `at ${timestamp(sample.time)}` : chart.scope)),
    replicas && h('span', {class: 'muted second'}, h('span', {class: 'dashes'}), `replicas ${replicas}`));
}

// timeLabels leaves out a label that the right edge would cut off.
function timeLabels(plot, ticks, axis, space, step) {
  const length = step < 60 ? 8 : 5;
  const room = time => (plot.scales.x.max - time) / step * space;
  return ticks.map(time => room(time) < 3 * length ? null : clock(time * 1000).slice(0, length));
}

// isolated returns the indexes of the values without neighbors, which a line cannot show.
function isolated(plot, series) {
  const values = plot.data[series];
  const indexes = [...values.keys()].filter(i => values[i] != null && values[i - 1] == null && values[i + 1] == null);
  return indexes.length ? indexes : null;
}

function createPlot(chart) {
  const color = name => () => themeValue(name);
  const axis = {stroke: color('muted'), font: `11px ${themeValue('font')}`, ticks: {show: false}, gap: 4};
  const line = name => ({stroke: color(name), width: 1.5, points: {show: false, filter: isolated, size: 4, fill: color(name)}});
  return new uPlot({
    width: chart.area.clientWidth, height,
    padding: [8, 4, 0, 0],
    legend: {show: false},
    cursor: {y: false, drag: {x: false, y: false}, sync: {key: 'history'}, points: {size: 6}},
    scales: {
      x: {range: (_, first, last) => last == null ? [null, null] : [Math.min(first, last - shortestSpan), last]},
      y: {range: (_, least, most) => [0, chart.top ?? (most > 0 ? most * 1.2 : 2)]},
    },
    axes: [
      {...axis, size: 22, space: 70, grid: {show: false}, incrs: [30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21600, 86400],
        values: timeLabels},
      {...axis, size: 56, space: 26, grid: {stroke: color('line'), width: 1}, ...chart.steps && {incrs: chart.steps},
        values: (_, ticks) => ticks.map(value => value === 0 ? '0' : (chart.tick ?? chart.format)(value))},
    ],
    series: [{}, {...line('accent'), fill: color('accent-area')}, {...line('muted'), dash: [4, 3]}].slice(0, chart.fields.length + 1),
    hooks: {setCursor: [() => showValue(chart)]},
  }, columnsOf(chart), chart.area);
}

const columnsOf = chart => [samples.map(sample => sample.time / 1000), ...chart.fields.map(field => samples.map(sample => sample[field] ?? null))];

function draw(chart) {
  chart.area.classList.toggle('no-data', !samples.some(sample => sample[chart.fields[0]] != null));
  if (chart.plot) chart.plot.setData(columnsOf(chart));
  else if (chart.area.clientWidth > 0) chart.plot = createPlot(chart);
  showValue(chart);
}

function moveCursor({plot}, event) {
  const last = samples.length - 1;
  const at = plot?.cursor.idx ?? last;
  const index = {ArrowLeft: at - 1, ArrowRight: at + 1, Home: 0, End: last}[event.key];
  if (index === undefined || !plot || last < 0 || event.altKey || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  plot.setCursor({left: plot.valToPos(samples[Math.max(0, Math.min(index, last))].time / 1000, 'x'), top: 0});
}

render(byId('charts'), charts.map(chart => h('figure', {class: 'card chart'},
  h('figcaption'),
  h('div', {class: 'plot', tabindex: 0, role: 'img', 'aria-label': `Chart: ${chart.title}. The arrow keys select a time.`}))));

charts.forEach((chart, i) => {
  [chart.caption, chart.area] = byId('charts').children[i].children;
  chart.area.addEventListener('keydown', event => moveCursor(chart, event));
  chart.area.addEventListener('blur', () => chart.plot?.setCursor({left: -10, top: -10}));
  new ResizeObserver(() => {
    if (chart.area.clientWidth > 0) chart.plot?.setSize({width: chart.area.clientWidth, height});
  }).observe(chart.area);
});
onThemeChange(() => charts.forEach(chart => chart.plot?.redraw(false)));

export function showCharts({state}) {
  samples = withGaps(state.history, state.interval_ms);
  charts.forEach(draw);
}
