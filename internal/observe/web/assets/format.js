// Formats numbers, sizes and times.

const grouped = new Intl.NumberFormat('en-US', {maximumFractionDigits: 0});
const rounded = new Intl.NumberFormat('en-US', {maximumSignificantDigits: 3});
const shortened = new Intl.NumberFormat('en-US', {notation: 'compact', maximumSignificantDigits: 3});
const timeOfDay = new Intl.DateTimeFormat('en-US', {hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23'});
const dayOfYear = new Intl.DateTimeFormat('en-US', {month: 'short', day: 'numeric'});

export const missing = '–';
export const integer = n => grouped.format(n);
export const compact = n => shortened.format(n);
export const percent = share => `${Math.round(share * 1000) / 10}%`;
export const count = (n, one, many = `${one}s`) => `${integer(n)} ${n === 1 ? one : many}`;
export const sentence = text => text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? '' : '.');

function scaled(n, base, units) {
  let unit = 0;
  for (; n >= base && unit < units.length - 1; unit++) n /= base;
  return `${n >= 100 ? integer(n) : rounded.format(n)} ${units[unit]}`;
}

export const bytes = n => scaled(n, 1024, ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']);
export const microseconds = n => scaled(n, 1000, ['µs', 'ms', 's']);

export function duration(milliseconds) {
  const seconds = Math.max(0, Math.floor(milliseconds / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172800) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86400)} days`;
}

export const clock = time => timeOfDay.format(time);

// moment includes the date unless it is the date of now.
export function moment(time, now) {
  const today = new Date(time).toDateString() === new Date(now).toDateString();
  return today ? clock(time) : `${dayOfYear.format(time)}, ${clock(time)}`;
}

export function slotRanges(ranges, limit = 2) {
  const shown = ranges.slice(0, limit).map(([first, last]) => first === last ? first : `${first}–${last}`).join(', ');
  return ranges.length > limit ? `${shown} and ${integer(ranges.length - limit)} more` : shown;
}
