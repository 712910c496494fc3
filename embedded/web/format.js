// Numbers, times and states in words.
import {now} from './api.js';

export const count = number => (number ?? 0).toLocaleString('en');
const rounded = number => +number.toPrecision(3);
export const cores = amount => amount < 1 ? `${+(amount * 1000).toFixed(amount < 0.01 ? 1 : 0)} m` : `${rounded(amount)} cores`;
export const revision = text => text?.replace(/(?:sha\d+:)?([0-9a-f]{8})[0-9a-f]{32,}/g, '$1');

export function bytes(amount) {
  const power = Math.max(0, Math.min(4, Math.floor(Math.log2(amount) / 10)));
  return `${rounded(amount / 1024 ** power)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

export function quantity(text = '0') {
  const [, number, letter, binary] = /^(.*?)([numkKMGTP]?)(i?)$/.exec(text);
  return number * (binary ? 1024 : 1000) ** (letter ? 'num kMGTP'.indexOf(letter.replace('K', 'k')) - 3 : 0);
}

const UNITS = {y: 31536e6, d: 864e5, h: 36e5, m: 6e4, s: 1e3};

export function duration(ms) {
  const unit = Object.keys(UNITS).find(unit => ms >= 2 * UNITS[unit]) ?? 's';
  return `${Math.max(0, Math.floor(ms / UNITS[unit]))} ${unit === 'm' ? 'min' : unit}`;
}

export const ago = time => time ? `${duration(now() - new Date(time))} ago` : '';
// Of an age in a table: "3h5m".
export const timeOfAge = age => age && [...age.matchAll(/(\d+)([ydhms])/g)].reduce((time, [, n, unit]) => time - n * UNITS[unit], now());

// Worst first. A state that is not named here is bad: there are many ways to fail.
export const TONES = ['bad', 'warn', 'busy', 'idle', 'good'];
const STATES = {
  warn: 'Offline Held Paused OutOfSync Warning Cordoned Changed Extra Unready',
  busy: 'Progressing Pending Waiting ContainerCreating PodInitializing Terminating Deleting',
  idle: 'Superseded Revoked Suspended Normal Idle',
  good: 'Healthy Ready Running Synced Complete Completed Succeeded Bound Active Current Valid',
};
const TONE_OF = new Map(Object.entries(STATES).flatMap(([tone, states]) => states.split(' ').map(state => [state, tone])));
export const tone = state => TONE_OF.get(state) ?? 'bad';

export function yaml(value, indent = '') {
  const nested = item => item && typeof item === 'object' && Object.keys(item).length;
  const plain = /^(?!(true|false|null|yes|no|on|off|y|n)$)[a-z/][-\w./]*$/i;
  if (!nested(value)) return typeof value === 'string' && plain.test(value) ? value : JSON.stringify(value);
  const deeper = indent + '  ';
  const head = (key, item) => Array.isArray(value) ? '- ' : `${yaml(key)}:${nested(item) ? '\n' + deeper : ' '}`;
  return Object.entries(value).map(([key, item]) => head(key, item) + yaml(item, deeper)).join('\n' + indent);
}
