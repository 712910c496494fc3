// One site at a hub: its health, which the hub knows without asking the site, and whether the site can be opened.
import {now} from './api.js';
import {commitOf} from './commits.js';
import {h} from './dom.js';
import {ago, count, duration, revision, tone} from './format.js';
import {hrefTo, kinds, objectNamed, review} from './kinds.js';
import {entries} from './lists.js';
import {siteMap} from './map.js';
import {href, rootHref, site} from './route.js';
import {badge, bar, card, empty, facts, labelLinks, maybeLink, named, table} from './widgets.js';

const SEVERITY_TONES = {__proto__: null, Critical: 'bad', Warning: 'warn', Unknown: 'warn', Info: 'busy'};
const CERTIFICATE_WARNING_MS = 30 * 864e5;

const isStale = ({status}) => ['Offline', 'Revoked'].includes(status?.state);
const lastHeard = ({status}) => status.seen ? `The hub last heard from it ${ago(status.seen)}.` : 'It has never reported.';

function causeRow({severity, reason, message, log, ...object}, stale) {
  const link = !stale && object.name && hrefTo(object);
  return h('.cause', {class: SEVERITY_TONES[severity] ?? 'bad'},
    h('header', badge(reason, SEVERITY_TONES[severity] ?? 'bad'), link && maybeLink(link, `Open ${object.kind}`)),
    h('p', message), log?.length > 0 && h('pre.lines', log.join('\n')));
}

function causesCard(object) {
  const {causes = [], moreCauses, state, message, reported} = object.status ?? {}, stale = isStale(object);
  const withoutCauses = stale ? 'The present state is unknown. The last report named no cause.'
    : state === 'Healthy' ? 'The site reports no problems.' : revision(message) || 'The site has not reported yet.';
  return card([stale ? 'Last known health' : 'Health', reported && !stale && h('small', `changed ${ago(reported)}`)],
    causes.map(cause => causeRow(cause, stale)), moreCauses > 0 && h('p', `And ${count(moreCauses)} more.`), !causes.length && empty(withoutCauses));
}

function certificateRow({name, notAfter}, shown) {
  const left = new Date(notAfter) - now();
  return [named('', name), left < 0 ? badge('Expired') : left < CERTIFICATE_WARNING_MS ? badge('Expiring', 'warn') : shown('Valid'),
    left < 0 ? ago(notAfter) : `in ${duration(left)}`];
}

// Nothing in a stale report is drawn in green.
function reportCards(object) {
  const {applications = {}, pods = {}, nodes = [], troubles = [], versions = {}, backups = [], certificates = []} = object.status ?? {};
  const stale = isStale(object), good = stale ? 'idle' : 'good', age = stale && object.status.seen ? `, ${ago(object.status.seen)}` : '';
  const shown = state => badge(state, tone(state) === 'good' ? good : tone(state));
  const counted = (title, word, well = 0, total = 0, ...content) =>
    card([title, h('small', `${well} of ${total} ${word}${age}`)], total > 0 && bar([[good, well], ['bad', total - well]]), content);
  const rows = (heads, all) => all?.length > 0 && table(heads, all);
  const nodeTotal = Math.max(nodes.length, Object.values(versions).reduce((sum, n) => sum + n, 0));
  return [
    counted('Applications', 'healthy', applications.healthy, applications.total,
      rows(['Name', 'State', 'Message'], applications.others?.map(({name, state, message}) => [named('', name), shown(state), revision(message)]))),
    counted('Pods', 'ready', pods.ready, pods.total, rows(['Name', 'State'], troubles.map(pod => [named('', pod.name, pod.namespace), shown(pod.reason)]))),
    counted('Nodes', 'ready', nodeTotal - nodes.filter(node => !node.ready).length, nodeTotal,
      rows(['Name', 'State', 'Version'], nodes.map(node => [named('', node.name), shown(node.ready ? 'Ready' : 'NotReady'), node.version])),
      Object.keys(versions).length > 1 && h('p', 'Versions differ: ', Object.entries(versions).map(([version, n]) => `${n} × ${version}`).join(', '))),
    backups.length > 0 && card('Backups', table(['Schedule', 'State', 'Last success', 'Message'], backups.map(backup => [
      named('', backup.name, backup.namespace), backup.stale ? badge('Stale', 'warn') : shown(backup.lastSuccessTime ? 'Current' : 'Pending'),
      h('time', ago(backup.lastSuccessTime) || 'never'), backup.message]))),
    certificates.length > 0 && card('Certificates', table(['Name', 'State', 'Expires'], certificates.map(one => certificateRow(one, shown)))),
  ];
}

export function siteSummary(object, feed) {
  const {metadata, spec, status = {}} = object, postponed = status.held || status.waiting || (spec.paused && 'it is paused');
  return [
    isStale(object) && h('p.notice.warn', `The site is ${status.state.toLowerCase()}. ${lastHeard(object)} Everything below is that old.`),
    status.problem && h('p.notice.bad', status.problem),
    postponed && h('p.notice.warn', `Updates are postponed: ${postponed}`),
    causesCard(object),
    card('', facts({Revision: revision(status.revision), Commit: commitOf(status.revision)?.message, Wave: status.wave,
      Skerry: status.version, 'Time zone': spec.timeZone}), labelLinks(rootHref('sites'), metadata.labels)),
    h('.grid', reportCards(object), spec.location && siteMap(entries(kinds.sites, feed), metadata.name)),
  ];
}

const closed = (title, why) => h('section.card.closed', h('h2', title), h('p', why), h('a', {href: href()}, 'Show its last report'));

// What to show in place of the open site's live data; nothing if that can be read. An offline site is not asked.
export function siteObstacle() {
  const feed = objectNamed(kinds.sites, '', site()), [object] = feed.items;
  if (!feed.loaded && !feed.error) return empty('Loading…');
  if (!object && !feed.error) return empty('There is no such Site.');
  if (object && isStale(object)) return closed(`${site()} is ${object.status.state.toLowerCase()}`, `${lastHeard(object)} It can be opened only while it is connected.`);
  const {error, loaded} = review('list', kinds.pods);
  if (error) return closed(`${site()} cannot be opened`, error.message);
  return !loaded && empty(`Connecting to ${site()}…`);
}
