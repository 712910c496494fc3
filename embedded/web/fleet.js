// At a hub: the fleet's sites, its rollout, and the rollouts before.
import {actions} from './actions.js';
import {commitOf} from './commits.js';
import {h} from './dom.js';
import {ago, count, duration, revision, tone} from './format.js';
import {kinds, listOf, stateOf} from './kinds.js';
import {byLabels, entries, inChosenState, matching, objectTable, statesOf} from './lists.js';
import {polled} from './live.js';
import {waitingMachines} from './machines.js';
import {placeOf, siteMap} from './map.js';
import {param, path, rootHref} from './route.js';
import {badge, bar, card, empty, facts, filterBox, maybeLink, named, paged, table, toggle, waiting} from './widgets.js';

const ALERTS_REFRESH_MS = 10e3, SHOWN_ALERTS = 5, SHOWN_LINES = 5;

// Beside the list of sites a wave is a filter, and elsewhere a link to its sites.
function wave({name, sites = 0, updated = 0, healthy = 0, degraded = 0}) {
  const settled = healthy + degraded, link = (...content) => h('a.wave', {href: `${rootHref('sites')}?wave=${encodeURIComponent(name)}`}, content);
  return (path()[0] === 'fleets' ? link : toggle.bind(null, '.wave', 'wave', name))(
    h('b', name), h('small', degraded > 0 && h('span.bad', `${count(degraded)} degraded · `), `${count(healthy)} of ${count(sites)}`),
    bar([['good', healthy], ['bad', degraded], ['busy', updated - settled], ['rest', sites - Math.max(updated, settled)]]));
}

const byline = ({author, time}) => [author, ago(time)].filter(Boolean).join(' · ');

// Beside the list of sites, only the first few lines are shown.
function statusLines(title, shade, lines = []) {
  const shown = path()[0] === 'fleets' ? lines : lines.slice(0, SHOWN_LINES);
  return lines.length > 0 && h('.notice', {class: shade}, h('b', title), shown.map(line => h('p', line)),
    shown.length < lines.length && h('a', {href: rootHref('fleets')}, `and ${count(lines.length - shown.length)} more`));
}

const alertRow = ({name, severity, site, revision: commit, description, startsAt}) => [named('', name), badge(severity, severity === 'critical' ? 'bad' : 'warn'),
  maybeLink(site && rootHref('sites', site), site ?? revision(commit)), h('time', ago(startsAt)), description];

// `receivers` is missing if the user may not see them.
function receiverNotices({receivers}) {
  if (receivers?.length === 0) return h('small', 'No notifications are sent, because the hub has no AlertReceiver.');
  return receivers?.filter(({message}) => message).map(({name, state, message}) => h('p.notice.warn', `AlertReceiver ${name} is ${state}: ${message}`));
}

// A long list is fetched less often: every 110 s for 10,000 alerts.
const alertsFeed = () => polled('/v1-skerry/hub/alerts', {query: byLabels()}, ({alerts}) => ALERTS_REFRESH_MS + 10 * alerts.length);

function staleNotice() {
  const alert = alertsFeed().value?.alerts.find(({name}) => name === 'HubDatastoreUnavailable');
  return alert && h('p.notice.bad', `These states may be outdated, because the hub cannot store what its sites report. ${alert.description}`);
}

function alertsCard() {
  const feed = alertsFeed();
  const alerts = [...feed.value?.alerts ?? []].sort((a, b) => (b.severity === 'critical') - (a.severity === 'critical'));
  const none = byLabels().labelSelector ? 'No alerts are firing for sites with these labels.' : 'No alerts are firing.';
  return h('.alerts', card(['Alerts', alerts.length > 0 && h('small', count(alerts.length))], waiting(feed) || [
    receiverNotices(feed.value),
    alerts.length ? paged(['Alert', 'Severity', 'Subject', 'Since', 'Description'], alerts, alertRow, SHOWN_ALERTS, 'alerts') : h('p', none)]));
}

function rollOut(fleet) {
  const status = fleet.status ?? {}, commit = commitOf(status.revision);
  return card(['Rollout', badge(stateOf(kinds.fleets, fleet))],
    commit?.message && named(rootHref('fleets'), commit.message, byline(commit)),
    facts({Commit: revision(status.revision), 'Last complete': revision(status.stableRevision)}),
    status.message && h('p', revision(status.message)),
    statusLines('Objects that reach no site', 'bad', status.undelivered), statusLines('Notes', 'warn', status.notes),
    h('.waves', status.waves?.map(wave)), actions(kinds.fleets, fleet));
}

export const commitTable = commits => table(['Commit', 'Revision', 'Author', 'Time'],
  commits.map(commit => [named('', commit.message ?? '(no message)'), h('code', revision(commit.revision)), commit.author, h('time', ago(commit.time))]));

function rolloutRow({revision: rolledOut, state, message, startedAt, finishedAt}) {
  const commit = commitOf(rolledOut);
  return [named('', commit?.message ?? revision(rolledOut), commit?.message && [revision(rolledOut), commit.author].filter(Boolean).join(' · ')), badge(state),
    h('time', ago(startedAt)), finishedAt && h('time', `took ${duration(new Date(finishedAt) - new Date(startedAt))}`), revision(message)];
}

export const fleetParts = fleet => [staleNotice(), rollOut(fleet), card('Rollout history', fleet.status?.history?.length
  ? table(['Commit', 'State', 'Started', 'Duration', 'Message'], fleet.status.history.map(rolloutRow)) : empty('No rollout has been recorded yet.'))];

export function rolloutsView() {
  const feed = listOf(kinds.fleets);
  return feed.items[0] ? fleetParts(feed.items[0]) : waiting(feed) || empty('This hub follows no repository yet.');
}

export function fleetView() {
  const feed = listOf(kinds.sites, byLabels()), fleets = listOf(kinds.fleets), at = param('at'), chosenWave = param('wave');
  const found = matching(entries(kinds.sites, feed))
    .filter(entry => (!at || placeOf(entry) === at) && (!chosenWave || entry.object.status.wave === chosenWave));
  const chosen = inChosenState(found), hasMap = chosen.some(placeOf);
  return [
    staleNotice(),
    !feed.error && h('.tiles', toggle('.tile', 'state', '', h('span', feed.loaded ? 'Sites' : 'Sites so far'), h('b', count(found.length))),
      statesOf(found).map(([state, n]) => toggle('.tile', 'state', state, h('span', h('i.dot', {class: tone(state)}), state), h('b', count(n))))),
    h(hasMap ? '.split' : '.stack', hasMap && siteMap(chosen, `fleet ${param('q')} ${at}`),
      fleets.items[0] ? rollOut(fleets.items[0]) : card('Rollout', waiting(fleets) || empty('This hub follows no repository yet.'))),
    waitingMachines(),
    alertsCard(),
    card('', h('.tools', filterBox('Filter sites, or label=value'),
      ['at', 'wave'].filter(param).map(name => toggle('.chip', name, param(name), `${name} ${param(name)} ×`))),
    waiting(feed) || objectTable(kinds.sites, chosen)),
  ];
}
