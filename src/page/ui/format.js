// Turns times, numbers and names into text.  All times are UTC.

/** @type {[name: string, seconds: number][]} */
const UNITS = [['year', 31536000], ['day', 86400], ['hour', 3600], ['minute', 60], ['second', 1]];

/** @param {number} n */
export const number = n => n.toLocaleString('en-US');

/**
 * @param {number} n
 * @param {string} noun in the singular
 */
export const count = (n, noun) => `${number(n)} ${noun}${n === 1 ? '' : 's'}`;

/**
 * Rounded down, in the largest unit of which there are two or more.
 * @param {number} seconds
 */
export function span(seconds) {
  const s = Math.abs(seconds);
  const [name, size] = UNITS.find(([, unit]) => s >= 2 * unit) ?? ['second', 1];
  return count(Math.floor(s / size), name);
}

/**
 * Exact, for a setting.
 * @param {number} seconds
 */
export function duration(seconds) {
  const [name, size] = UNITS.slice(1).find(([, unit]) => seconds % unit === 0) ?? ['second', 1];
  return count(seconds / size, name);
}

/** @param {number} seconds from now */
export const fromNow = seconds => seconds < 0 ? `${span(seconds)} ago` : `in ${span(seconds)}`;

/** @param {string} time */
export const secondsTo = time => (Date.parse(time) - Date.now()) / 1000;

/** @param {string} time */
export const second = time => time.slice(0, 19).replace('T', ' ');

/** @param {string} time */
export const minute = time => second(time).slice(0, 16);

/** @param {string} time */
export const day = time => time.slice(0, 10);

/** @param {string[]} names */
export const list = names => new Intl.ListFormat('en').format(names);

/** @param {string} text */
export const capitalize = text => text.charAt(0).toUpperCase() + text.slice(1);

/**
 * One word for a POSIX shell.
 * @param {string} text
 */
export const shellWord = text => /^[\w./:@=,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
