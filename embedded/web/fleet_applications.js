// The applications of all sites, from the hub's inventory. No site is asked, and offline sites count with their last report.
import {commitOf} from './commits.js';
import {h} from './dom.js';
import {TONES, ago, count, revision, tone} from './format.js';
import {kinds, stateOf} from './kinds.js';
import {byLabels, matching} from './lists.js';
import {polled} from './live.js';
import {param, path, rootHref} from './route.js';
import {badge, bar, card, empty, filterBox, heading, named, paged, waiting} from './widgets.js';

const PAGE = 'fleet-applications', REFRESH_MS = 10e3, MOST_SITES = 200;

const inventory = query => polled('/v1-skerry/hub/inventory', {query: {resource: 'applications', ...query}}, () => REFRESH_MS);
const sitesText = number => `${count(number)} ${number === 1 ? 'site' : 'sites'}`;
const rank = state => TONES.indexOf(tone(state));
const known = state => state === '<none>' ? 'Pending' : state;
const mostFirst = counts => Object.entries(counts ?? {}).sort(([, a], [, b]) => b - a);

// An applied revision is COMMIT/DIGEST, and the digest differs between sites that have different values.
const commitId = applied => applied.split('/')[0];

function sitesByCommit(byRevision = {}) {
  const counts = Object.create(null);
  for (const [applied, n] of Object.entries(byRevision)) counts[commitId(applied)] = (counts[commitId(applied)] ?? 0) + n;
  return mostFirst(counts);
}

// The worst state at any site. While a site is offline, the application is not known to be healthy.
function fleetState({health = {}, phase = {}, staleSites}) {
  const [worst = 'Pending'] = [...Object.keys(health), ...Object.keys(phase)].map(known).sort((a, b) => rank(a) - rank(b));
  return tone(worst) === 'good' && staleSites > 0 ? 'Offline' : worst;
}

function stateBadge(application) {
  const state = fleetState(application);
  return state === 'Offline' ? badge(`${sitesText(application.staleSites)} offline`, 'warn') : badge(state);
}

// Offline sites may be any of the healthy ones, so that many are not drawn in green.
function healthCell({health, staleSites = 0}) {
  const counts = mostFirst(health).map(([state, n]) => [known(state), n]);
  const parts = ([state, n]) => tone(state) === 'good' ? [['good', Math.max(0, n - staleSites)], ['idle', Math.min(n, staleSites)]] : [[tone(state), n]];
  return h('.spread', bar(counts.flatMap(parts)),
    counts.map(([state, n]) => `${count(n)} ${state}`).join(' · '), staleSites > 0 && ` (${count(staleSites)} as last reported)`);
}

const commitText = applied => applied === '<none>' ? 'Not applied yet' : commitOf(applied)?.message ?? revision(commitId(applied));

// Sites that the answer does not cover completely.
function omissions({notReported = [], truncated = [], rejected = []} = {}) {
  const notice = (names, text) => names.length > 0 &&
    h('p.notice.warn', `${text} ${sitesText(names.length)}: ${names.slice(0, 5).join(', ')}${names.length > 5 ? ', …' : '.'}`);
  return [notice(notReported, 'No inventory has been received from'), notice(truncated, 'The inventory is incomplete for'),
    notice(rejected, 'The hub has rejected the inventory of')];
}

function applicationRow(application) {
  const {namespace, name, appliedRevision} = application, [[commonest] = ['<none>'], ...others] = sitesByCommit(appliedRevision);
  return [named(rootHref(PAGE, namespace, name), name, namespace !== 'kube-system' && namespace), stateBadge(application), healthCell(application),
    [commitText(commonest), others.length > 0 && ` and ${others.length} more`]];
}

function applicationList() {
  const feed = inventory({as: 'summary', siteSelector: byLabels().labelSelector}), {items = [], sites} = feed.value ?? {};
  const found = matching(items.map(item => ({item, text: `${item.name} ${fleetState(item)}`}))).map(({item}) => item)
    .sort((a, b) => rank(fleetState(a)) - rank(fleetState(b)));
  return [heading('Applications'), omissions(sites), card('', h('.tools', filterBox('Filter, or a site label=value')),
    waiting(feed) || (found.length ? paged(['Name', 'State', 'Sites', 'Commit'], found, applicationRow) : empty('No applications.')))];
}

function revisionRow([applied, sites]) {
  const commit = commitOf(applied);
  return [named('', commitText(applied), commit?.message && revision(applied)), sitesText(sites), commit?.author, h('time', ago(commit?.time))];
}

function siteRow({site, ...application}) {
  const {namespace, name} = application.metadata, state = stateOf(kinds.applications, application);
  return [named(site.stale ? rootHref('sites', site.name) : rootHref('sites', site.name, 'applications', namespace, name), site.name),
    badge(site.stale ? 'Offline' : state), commitText(application.status?.appliedRevision ?? '<none>'),
    site.stale && `It was ${state} in its last report, ${ago(site.reportedAt)}.`];
}

// The first sites of each of three queries, so that the few with a problem are found among thousands.
function sitesCard(query) {
  const names = param('q').split(/\s+/).filter(word => word && !word.includes('='));
  const selected = {...query, siteSelector: byLabels().labelSelector, site: names[0], limit: MOST_SITES};
  const feeds = ['status.health!=Healthy', 'status.phase!=Synced', undefined].map(fieldSelector => inventory({...selected, fieldSelector}));
  const bySite = new Map(feeds.flatMap(feed => feed.value?.items ?? []).map(item => [item.site.name, item]));
  const rankOf = item => rank(item.site.stale ? 'Offline' : stateOf(kinds.applications, item));
  const found = [...bySite.values()].sort((a, b) => rankOf(a) - rankOf(b));
  return card('Sites', h('.tools', filterBox('A site\'s name, or label=value')),
    feeds.map(waiting).find(Boolean) ?? (found.length ? paged(['Site', 'State', 'Commit', ''], found, siteRow) : empty('No sites match.')),
    feeds[2].value?.continue && h('p', `Only the first ${MOST_SITES} healthy and unhealthy sites are listed. Filter to find others.`));
}

function applicationPage(namespace, name) {
  const feed = inventory({as: 'summary', namespace, name}), [application] = feed.value?.items ?? [];
  return [
    h('.crumbs', h('a', {href: rootHref(PAGE)}, 'Applications')), heading(name, application && stateBadge(application)), omissions(feed.value?.sites),
    application ? [
      card(['Commits in use', h('small', sitesText(application.sites))], healthCell(application),
        paged(['Commit', 'Sites', 'Author', 'Committed'], sitesByCommit(application.appliedRevision), revisionRow, 10)),
      sitesCard({namespace, name}),
    ] : waiting(feed) || empty('No site reports this application.')];
}

export const applicationsView = () => path().length === 3 ? applicationPage(...path().slice(1)) : applicationList();
