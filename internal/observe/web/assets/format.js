// Formats numbers, sizes and times.

const grouped = new Intl.NumberFormat('en-US', {maximumFractionDigits: 0});
const rounded = new Intl.NumberFormat('en-US', {maximumSignificantDigits: 3});
const shortened = new Intl.NumberFormat('en-US', {notation: 'compact', maximumSignificantDigits: 3});
const timeOfDay = new Intl.DateTimeFormat('en-US', {hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23'});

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

export const lagTime = n => n < 120 ? `${rounded.format(n)} s` : duration(n * 1000);

export const clock = time => timeOfDay.format(time);

// zoneOffset is that of the browser at a time, such as +01:00.
export function zoneOffset(time) {
  const minutes = -new Date(time).getTimezoneOffset();
  const digits = n => String(n).padStart(2, '0');
  return `${minutes < 0 ? '-' : '+'}${digits(Math.floor(Math.abs(minutes) / 60))}:${digits(Math.abs(minutes) % 60)}`;
}

// preciseTimestamp is the local time in RFC 3339 with milliseconds, which `clusternode cluster restore --at` accepts.
export function preciseTimestamp(time) {
  const minutes = new Date(time).getTimezoneOffset();
  return new Date(time - minutes * 60000).toISOString().replace('Z', minutes ? zoneOffset(time) : 'Z');
}

export const timestamp = time => preciseTimestamp(time).replace(/\.\d+/, '');

export function slotRanges(ranges, limit = 2) {
  const shown = ranges.slice(0, limit).map(([first, last]) => first === last ? first : `${first}–${last}`).join(', ');
  return ranges.length > limit ? `${shown} and ${integer(ranges.length - limit)} more` : shown;
}
