// Lists of objects and of events, and the search over all kinds.
import {h} from './dom.js';
import {TONES, ago, tone} from './format.js';
import {hrefTo, kinds, listOf, stateOf} from './kinds.js';
import {href, param} from './route.js';
import {badge, card, empty, filterBox, heading, named, paged, stateChips, tally, toggle, waiting} from './widgets.js';

const words = () => param('q').split(/\s+/).filter(Boolean);
// Words with "=" are labels, which the server selects by.
export const byLabels = () => ({labelSelector: words().filter(word => word.includes('=')).join() || undefined});

function matcher() {
  const wanted = words().filter(word => !word.includes('=')).map(word => word.toLowerCase());
  return text => wanted.every(word => text.toLowerCase().includes(word));
}

// Neither objects nor the arrays of feeds ever change, so what is made of them is made once.
const made = new WeakMap();
const once = (source, make) => made.get(source) ?? made.set(source, make()).get(source);

// Parts of a custom kind have any form, and one tenant's object must not spoil everybody's list.
const cellsOf = (kind, object) => Object.values(kind.columns).map(cell => {
  try {
    return String(cell(object) ?? '');
  } catch {
    return '?';
  }
});

function entryOf(kind, object) {
  const {namespace = '', name} = object.metadata, state = stateOf(kind, object);
  const text = [namespace, name, state, ...cellsOf(kind, object)].join(' ');
  return {kind, object, namespace, name, state, text, order: `${TONES.indexOf(tone(state))} ${namespace} ${name}`};
}

export const worstFirst = (a, b) => a.order < b.order ? -1 : 1;
export const entries = (kind, {items}) => once(items, () => items.map(o => once(o, () => entryOf(kind, o))).sort(worstFirst));

export function matching(all) {
  const matches = matcher();
  return all.filter(({text}) => matches(text));
}

export function inChosenState(all) {
  const chosen = param('state');
  return all.filter(({state}) => !chosen || state === chosen);
}

// The chosen state stays among them, so that the choice can be taken back.
export function statesOf(all) {
  const counts = tally(all.map(({state}) => state)), chosen = param('state');
  return !chosen || counts.some(([state]) => state === chosen) ? counts : [...counts, [chosen, 0]];
}

export function objectTable(kind, found, step) {
  if (!found.length) return empty(`No ${kind.title.toLowerCase()}${param('q') ? ' match' : ''}.`);
  return paged(['Name', 'State', ...Object.keys(kind.columns)], found, ({object, namespace, name, state}) =>
    [named(href(kind.plural, namespace, name), name, namespace), badge(state), ...cellsOf(kind, object)], step);
}

export function listView(kind) {
  const feed = listOf(kind, byLabels()), found = matching(entries(kind, feed));
  return card('', h('.tools', filterBox('Filter, or label=value'), stateChips(statesOf(found))),
    waiting(feed) || objectTable(kind, inChosenState(found)));
}

export const events = (fieldSelector, namespace, atHub) => listOf({api: 'v1', plural: 'events', atHub}, {fieldSelector}, namespace);
const timeOf = event => event.series?.lastObservedTime ?? event.lastTimestamp ?? event.eventTime ?? event.metadata.creationTimestamp;

export function eventTable(feed, step) {
  const matches = matcher(), found = feed.items.filter(e => matches(`${e.involvedObject.name} ${e.reason} ${e.message}`));
  if (!found.length) return waiting(feed) || empty('Nothing has happened lately.');
  return paged(['Object', 'Reason', 'Message', 'When'], found.sort((a, b) => timeOf(b).localeCompare(timeOf(a))), event => {
    const {involvedObject: about, reason, type, message, count} = event;
    return [named(hrefTo(about), about.name, about.kind), badge(reason, tone(type)), message,
      h('time', ago(timeOf(event)), count > 1 && ` · ${count} ×`)];
  }, step);
}

export const eventsView = () => card('',
  h('.tools', filterBox('Filter events'), toggle('.chip', 'only', 'warnings', h('i.dot.warn'), 'Warnings')),
  eventTable(events(param('only') ? 'type=Warning' : undefined)));

export function searchView(isListed) {
  const searched = words().length ? Object.values(kinds).filter(isListed) : [];
  const feeds = searched.map(kind => listOf(kind, byLabels()));
  const found = searched.map((kind, i) => matching(entries(kind, feeds[i]))).filter(some => some.length);
  const nothing = feeds.every(feed => feed.loaded || feed.error) ? 'Nothing matches.' : 'Searching…';
  return [heading('Search'), h('.tools.large', filterBox('Name, state, image, address, or label=value')),
    found.map(some => card(some[0].kind.title, objectTable(some[0].kind, some, 8))),
    !found.length && empty(searched.length ? nothing : `Finds: ${Object.values(kinds).filter(isListed).map(({title}) => title).join(', ')}.`)];
}
