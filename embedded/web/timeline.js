// The flight recorder: what happened in a period, the resource use in it, and the pods at a chosen moment.
import {call, now} from './api.js';
import {h} from './dom.js';
import {bytes, cores} from './format.js';
import {apiRoot, hrefTo, kinds, pathOf, scope} from './kinds.js';
import {Feed, TABLE, polled, use} from './live.js';
import {param, setParams} from './route.js';
import {badge, card, empty, filterBox, named, table, toggle, waiting} from './widgets.js';

const MINUTE = 60e3, HOUR = 60 * MINUTE, DAY = 24 * HOUR;
const SPANS = {__proto__: null, '1 hour': HOUR, '6 hours': 6 * HOUR, '1 day': DAY, '7 days': 7 * DAY, '30 days': 30 * DAY}, DEFAULT_SPAN = '6 hours';
const TYPES = {Changes: 'change', Events: 'event', Restarts: 'restart', Outages: 'link,power,gap'};
const SAMPLE_PERIOD = 5 * MINUTE, MOST_SAMPLES = 500, AFTER_MOMENT = 5 * MINUTE, REFRESH = 20e3, LATE_ENTRIES = MINUTE;
const FIRST_ENTRIES = 100, MOST_ENTRIES = 5000, MOST_MARKS = 300, MOST_PODS = 500;

const recorder = () => `${apiRoot()}/v1-skerry/history`;
const iso = time => new Date(time).toISOString();
const timeOf = ({time}) => Date.parse(time);
const timeParam = name => Date.parse(param(name)) || null;
const localTime = time => iso(time - new Date(time).getTimezoneOffset() * MINUTE).slice(0, 19);
const clock = time => new Date(time).toLocaleTimeString('en-GB');
const day = time => new Date(time).toLocaleDateString('en-GB', {weekday: 'short', day: 'numeric', month: 'short'});
const moment = time => `${day(time)} ${clock(time)}`;
const toneOf = ({warning, type}) => !warning ? 'idle' : type === 'restart' || type === 'power' ? 'bad' : 'warn';

// A feed of the `span` that ends at `until`. Without `until` it follows the present.
class Period extends Feed {
  constructor(path, query, span, until) {
    Object.assign(super(path), {query, span, until});
  }

  fetch(since, signal) {
    return call(this.path, {query: {...this.query, since: iso(since), until: this.until && iso(this.until)}, signal});
  }

  get since() {
    return (this.until ?? now()) - this.span;
  }
}

// Entries, oldest first. After the first answer it asks only for the latest.
class Entries extends Period {
  items = [];

  async step(signal) {
    const since = Math.max(this.since, this.answeredAt - LATE_ENTRIES || 0), {entries, truncated, now, recordedSince} = await this.fetch(since, signal);
    const all = [...truncated ? [] : this.items.filter(entry => timeOf(entry) < since), ...entries];
    this.truncated ||= truncated || all.length > this.query.limit;
    Object.assign(this, {items: all.slice(-this.query.limit), answeredAt: Date.parse(now), recordedSince: Date.parse(recordedSince)});
    this.fresh();
    return this.until ? DAY : REFRESH;
  }
}

class Usage extends Period {
  async step(signal) {
    this.series = (await this.fetch(this.since, signal)).series;
    this.fresh();
    return this.until ? DAY : this.series.length ? SAMPLE_PERIOD : REFRESH;
  }
}

function periodFeed(Kind, name, query, span, until) {
  const path = `${recorder()}/${name}`;
  return use([path, query, span, until], () => new Kind(path, query, span, until < now() ? until : null));
}

function entryList(query, span, until) {
  const limit = Math.min(MOST_ENTRIES, +param('rows') || FIRST_ENTRIES);
  return periodFeed(Entries, 'timeline', {...query, types: param('types'), limit}, span, until);
}

// The sum of all series as [time, cores, bytes], or null where nothing was measured.
function totals(series, start, end) {
  const period = Math.max(SAMPLE_PERIOD, (end - start) / MOST_SAMPLES), steps = Math.floor((end - start) / period);
  return Array.from({length: steps + 1}, (_, i) => {
    const time = end - (steps - i) * period;
    const points = series.map(({points}) => points.findLast(([seconds]) => seconds * 1000 <= time)).filter(point => point?.[0] * 1000 > time - 1.5 * period);
    return points.length ? points.reduce(([, cpu, memory], point) => [time, cpu + point[1] / 1000, memory + +point[2]], [time, 0, 0]) : null;
  });
}

function usageChart(title, samples, column, format, {percent, at, end}) {
  const known = samples.filter(Boolean), top = Math.max(...known.map(sample => sample[column])) * 1.25 || 1;
  const runs = [], xy = sample => `${percent(sample[0])} ${100 - 100 * sample[column] / top}`;
  samples.forEach((sample, i) => sample && (samples[i - 1] ? runs.at(-1).push(sample) : runs.push([sample])));
  const shown = samples[Math.round(percent(at ?? end) / 100 * (samples.length - 1))];
  return h('figure.chart',
    h('figcaption', h('small', title), h('b', shown ? format(shown[column]) : '–'), h('small.top', format(top))),
    h('svg', {viewBox: '0 0 100 100', preserveAspectRatio: 'none', 'aria-hidden': true}, h('path.grid', {d: 'M0 0H100M0 50H100M0 100H100'}),
      h('path.area', {d: runs.map(run => `M${percent(run[0][0])} 100L${run.map(xy).join('L')}V100z`).join('')}),
      h('path.line', {d: runs.map(run => `M${run.map(xy).join('L')}h0`).join('')}), shown && h('path.line.mark', {d: `M${xy(shown)}h0`})));
}

function plot(marks, {span, until, start, end, at}) {
  const percent = time => Math.max(0, Math.min(100, 100 * (time - start) / span));
  const usage = periodFeed(Usage, 'usage', {namespace: scope.namespace}, span, until), samples = totals(usage.series ?? [], start, end);
  const onclick = ({currentTarget, x}) => {
    const {left, width} = currentTarget.getBoundingClientRect();
    setParams({at: iso(Math.round((start + span * (x - left) / width) / 1000) * 1000), rows: ''});
  };
  const mark = entry => h('i', {class: toneOf(entry), title: `${moment(entry.time)}: ${entry.message}`,
    style: `left:${percent(timeOf(entry))}%;width:${percent(Date.parse(entry.until) || timeOf(entry)) - percent(timeOf(entry))}%`});
  return [
    h('.plot', {onclick},
      samples.some(Boolean) ? [usageChart('CPU', samples, 1, cores, {percent, at, end}), usageChart('Memory', samples, 2, bytes, {percent, at, end})]
        : waiting(usage) || empty('No resource use was recorded in this period. It is sampled every five minutes.'),
      h('small', 'Restarts and outages'), h('.marks', marks.items.map(mark)),
      at >= start && at <= end && h('.needle', {style: `left:${percent(at)}%`})),
    h('.axis', h('small', moment(start)), h('small', until ? moment(end) : 'now'))];
}

function controls({span, until, start, end, at}) {
  const endingAt = time => time < now() - MINUTE ? iso(time) : '';
  const move = by => setParams({until: endingAt(end + by * span / 2), rows: ''});
  const choose = time => setParams({at: time ? iso(Math.min(time, now())) : '', rows: '', ...(time < start || time > end) && {until: endingAt(time + span / 2)}});
  return h('.tools',
    h('select', {'aria-label': 'Period', value: param('span') in SPANS ? param('span') : DEFAULT_SPAN,
      onchange: ({target: {value}}) => setParams({span: value, until: at ? endingAt(at + SPANS[value] / 2) : param('until')})},
    Object.keys(SPANS).map(name => h('option', name))),
    h('button', {onclick: () => move(-1)}, '‹ Earlier'), h('button', {disabled: !until, onclick: () => move(1)}, 'Later ›'),
    h('input.moment', {type: 'datetime-local', step: 1, 'aria-label': 'Moment', value: at ? localTime(at) : '',
      onchange: ({target}) => (!target.value || target.value > '2000') && choose(Date.parse(target.value))}),
    (at || until) && h('button', {onclick: () => setParams({at: '', until: '', rows: ''})}, 'Now'));
}

function podsCard(at, marks) {
  const path = recorder() + '/objects' + pathOf(kinds.pods, scope.namespace).slice(apiRoot().length);
  const feed = polled(path, {query: {at: iso(at)}, headers: TABLE}, () => DAY), {columnDefinitions = [], rows = []} = feed.value ?? {};
  const gap = marks.items.find(entry => timeOf(entry) <= at && at < Date.parse(entry.until));
  const podRow = ({cells, object}) => {
    const {Name, Ready, Status, Restarts, Node} = Object.fromEntries(columnDefinitions.map(({name}, i) => [name, String(cells[i])]));
    const [ready, all] = Ready.split('/'), restarts = parseInt(Restarts);
    return [named('', Name, object?.metadata.namespace), badge(Status === 'Running' && ready !== all ? 'Unready' : Status),
      `${Ready} ready`, restarts > 0 && `${restarts} ×`, Node !== '<none>' && Node];
  };
  return card(`Pods at ${moment(at)}`,
    gap && h('p.notice.warn', `Nothing was recorded at that moment (${gap.reason}). This is the state at ${moment(gap.time)}.`),
    waiting(feed) || (rows.length ? table(['Name', 'State', 'Containers', 'Restarts', 'Node'], rows.slice(0, MOST_PODS).map(podRow)) : empty('There were no pods.')),
    rows.length > MOST_PODS && h('p', `The first ${MOST_PODS} of ${rows.length} are shown. Choose a namespace.`));
}

const fieldChange = ({path, from, to}) => h('', path, ': ', from != null && h('del.bad', from), from != null && to != null && ' → ',
  to != null && h('ins.good', to));

function entryRow(entry, choose) {
  const {time, reason, message, kind, namespace, name, user, log, changes} = entry, at = timeParam('at');
  return h('li', {'aria-current': timeOf(entry) === at && 'time'},
    choose ? h('button.when', {title: 'Show the pods at this moment', onclick: () => choose(time)}, clock(time)) : h('time.when', clock(time)),
    h('', h('header', badge(reason, toneOf(entry)), name && named(hrefTo(entry), name), h('small', [kind, namespace, user && `by ${user}`].filter(Boolean).join(' · '))),
      changes?.length ? h('pre.fields', changes.map(fieldChange)) : h('p', message), log?.length > 0 && h('pre.lines', log.join('\n'))));
}

function entriesCard(title, feed, choose) {
  const wanted = param('q').toLowerCase(), limit = feed.query.limit;
  const found = feed.items.filter(({name = '', reason, message, user = ''}) => `${name} ${reason} ${message} ${user}`.toLowerCase().includes(wanted)).reverse();
  return card(title,
    h('.tools', filterBox('Filter entries'), Object.entries(TYPES).map(([label, types]) => toggle('.chip', 'types', types, label))),
    !found.length ? waiting(feed) || empty(wanted ? 'No entry matches.' : 'Nothing was recorded in this period.')
      : h('ol.entries', found.map((entry, i) => [(!i || day(entry.time) !== day(found[i - 1].time)) && h('li.day', day(entry.time)), entryRow(entry, choose)])),
    feed.truncated && limit < MOST_ENTRIES && h('button.more', {onclick: () => setParams({rows: limit * 3})}, 'Show earlier entries'));
}

export function timelineView() {
  const span = SPANS[param('span')] ?? SPANS[DEFAULT_SPAN], until = timeParam('until'), at = timeParam('at'), end = until ?? now();
  const period = {span, until, at, end, start: end - span}, {namespace} = scope;
  const marks = periodFeed(Entries, 'timeline', {namespace, types: 'restart,link,power,gap', limit: MOST_MARKS}, span, until);
  if (marks.error) return card('', controls(period), empty(`The flight recorder cannot be read: ${marks.error.message}`));
  return [
    card('', controls(period), plot(marks, period),
      h('p', h('small', 'Click the chart or a time to see the pods at that moment. ', `Times are in ${Intl.DateTimeFormat().resolvedOptions().timeZone}.`,
        marks.recordedSince > period.start && ` The record begins on ${moment(marks.recordedSince)}.`,
        marks.truncated && ` Only the last ${MOST_MARKS} restarts and outages are marked.`))),
    at && podsCard(at, marks),
    entriesCard(at ? 'Before and just after that moment' : 'What happened', entryList({namespace}, span, at ? at + AFTER_MOMENT : until), time => {
      setParams({at: time, rows: ''});
      scrollTo(0, 0);
    }),
  ];
}

// The entries about one object and what it owns. They outlive the object.
export function historyCard({plural, api}, namespace, name) {
  const resource = api === 'v1' ? plural : `${plural}.${api.split('/')[0]}`;
  return entriesCard('', entryList({namespace, resource, name}, SPANS['30 days'], null));
}
