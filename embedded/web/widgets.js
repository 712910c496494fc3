// The pieces that views are made of.
import {h, redraw} from './dom.js';
import {TONES, count, tone} from './format.js';
import {param, setParams} from './route.js';

const ICONS = {
  sites: 'M3 12a9 9 0 1 0 18 0a9 9 0 1 0-18 0h18M12 3c-5 5-5 13 0 18c5-5 5-13 0-18',
  overview: 'M4 4h6v8H4zM14 4h6v4h-6zM14 12h6v8h-6zM4 16h6v4H4z',
  applications: 'M6 3v12a3 3 0 1 0 .01 0M18 9a3 3 0 1 0-.01 0c0 5-4 9-9 9',
  pods: 'M12 3l8 4.5v9L12 21l-8-4.5v-9zM4 7.5l8 4.5l8-4.5M12 12v9',
  nodes: 'M4 4h16v6H4zM4 14h16v6H4zM8 7h.01M8 17h.01',
  events: 'M3 12h4l3-8l4 16l3-8h4',
  timeline: 'M3 12a9 9 0 1 0 18 0a9 9 0 1 0-18 0M12 7v5l3 3',
  health: 'M12 20C-3 10 7 0 12 8c5-8 15 2 0 12z',
  back: 'M19 12H5M11 6l-6 6l6 6',
  'fleet-applications': 'M12 3l9 5l-9 5l-9-5zM3 12l9 5l9-5M3 16l9 5l9-5',
  fleets: 'M4 6h16M4 12h11M4 18h6M16 15l4 3l-4 3',
  sources: 'M8 12a4 4 0 1 0 8 0a4 4 0 1 0-8 0M2 12h6M16 12h6',
  search: 'M4 11a7 7 0 1 0 14 0a7 7 0 1 0-14 0M16 16l5 5',
  user: 'M8 8a4 4 0 1 0 8 0a4 4 0 1 0-8 0M4 21c1-8 15-8 16 0',
  fit: 'M4 9V4h5M15 4h5v5M20 15v5h-5M9 20H4v-5',
};

export const icon = name => h('svg.icon', {viewBox: '0 0 24 24', 'aria-hidden': true}, h('path', {d: ICONS[name]}));
export const badge = (state, shade = tone(state)) => h('span.badge', {class: shade}, state);
export const empty = text => h('p.empty', text);
export const card = (title, ...content) => h('section.card', title && h('h2', title), content);
export const heading = (title, ...more) => h('.heading', h('h1', title), more);
export const maybeLink = (href, text) => href ? h('a', {href}, text) : h('span', text);
export const named = (href, name, below) => h('.named', maybeLink(href, name), below && h('small', below));

export const facts = all =>
  h('dl.facts', Object.entries(all).filter(([, value]) => value).map(([name, value]) => h('', h('dt', name), h('dd', value))));

export const pairs = labels => Object.entries(labels ?? {}).map(pair => pair.join('='));
export const labelLinks = (list, labels) => labels && h('.labels', pairs(labels).map(pair => h('a', {href: `${list}?q=${encodeURIComponent(pair)}`}, pair)));

const modules = new Map();

// Draws a view from a module that is loaded on first use, which keeps the first page small.
export function lazy(file, draw) {
  if (!modules.has(file)) {
    modules.set(file, null);
    import(file).catch(error => error).then(result => redraw(modules.set(file, result)));
  }
  const module = modules.get(file);
  return module instanceof Error ? empty('This part of the page could not be loaded. Reload the page.') : module ? draw(module) : empty('Loading…');
}

// What stands in place of a feed's data while there is none.
export const waiting = feed => feed.error ? empty(feed.error.message) : !feed.loaded && !feed.items?.length && empty('Loading…');

// On a phone a row's first two cells are a line, and the others stand below them.
export const table = (heads, rows) => h('table',
  h('thead', h('tr', heads.map(head => h('th', head)))),
  h('tbody', rows.map(cells => h('tr', cells.map(cell => h('td', cell))))));

// Parts are [tone, amount].
export const bar = parts => h('.bar', parts.filter(([, n]) => n > 0).map(([shade, n]) => h('i', {class: shade, style: `flex-grow:${n}`})));

// [state, how often], best first.
export function tally(states) {
  const counts = new Map();
  for (const state of states) counts.set(state, (counts.get(state) ?? 0) + 1);
  return [...counts].sort(([a], [b]) => TONES.indexOf(tone(b)) - TONES.indexOf(tone(a)) || a.localeCompare(b));
}

// A button that sets a setting of the address, and takes it back.
export function toggle(selector, name, value, ...content) {
  const on = param(name) === value;
  return h('button' + selector, {'aria-pressed': String(on), onclick: () => setParams({[name]: !on && value})}, content);
}

export const stateChips = counts => counts.map(([state, n]) => toggle('.chip', 'state', state, h('i.dot', {class: tone(state)}), state, h('b', count(n))));

let typing;
addEventListener('hashchange', () => clearTimeout(typing));

export const filterBox = placeholder => h('input.filter', {
  type: 'search', placeholder, 'aria-label': placeholder, value: param('q'), autocapitalize: 'off', spellcheck: 'false',
  oninput({target}) {
    clearTimeout(typing);
    typing = setTimeout(() => setParams({q: target.value, rows: ''}), 150);
  },
});

// Only so many rows are in the document, however many there are.
export function paged(heads, items, cells, step = 50, setting = 'rows') {
  const rows = Math.max(step, +param(setting) || 0);
  return [table(heads, items.slice(0, rows).map(cells)),
    items.length > rows && h('button.more', {onclick: () => setParams({[setting]: rows + 100})}, `Show more · ${count(rows)} of ${count(items.length)}`)];
}
