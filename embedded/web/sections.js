// The sections of the page. They differ between an ordinary cluster, a hub, and a site that is open at a hub.
import {h} from './dom.js';
import {fleetView, rolloutsView} from './fleet.js';
import {kinds, listOf, may, offered} from './kinds.js';
import {eventsView} from './lists.js';
import {polled} from './live.js';
import {overview} from './overview.js';
import {href, path, rootHref, site} from './route.js';
import {icon, lazy} from './widgets.js';

const FLEET = {title: 'Fleet', pages: ['sites'], view: fleetView};
const FLEET_APPLICATIONS = {
  title: 'Applications', pages: ['fleet-applications'], ownHeading: true, view: () => lazy('./fleet_applications.js', module => module.applicationsView()),
};
const ROLLOUTS = {title: 'Rollouts', pages: ['fleets'], view: rolloutsView};
const HEALTH = {title: 'Health', pages: ['health']};
const OVERVIEW = {title: 'Overview', pages: ['overview'], view: overview};
const DELIVERY = {title: 'Delivery', pages: ['applications', 'sources', 'rollouts']};
const SOURCES = {title: 'Sources', pages: ['sources']};
const WORKLOADS = {
  title: 'Workloads', pages: ['pods', 'deployments', 'statefulsets', 'daemonsets', 'jobs', 'cronjobs', 'services', 'ingresses', 'persistentvolumeclaims'],
};
const NODES = {title: 'Nodes', pages: ['nodes']};
const EVENTS = {title: 'Events', pages: ['events'], view: eventsView};
const TIMELINE = {title: 'Timeline', pages: ['timeline'], view: () => lazy('./timeline.js', module => module.timelineView())};

// These three return undefined until the server has answered.
function isHub() {
  const {error, value} = polled('/ui/about');
  return error ? false : value?.hub;
}

function exists(kind) {
  const allowed = offered(kind) && may('list', kind), feed = allowed && listOf(kind, {}, '');
  return allowed && (feed.loaded || feed.error ? feed.items.length > 0 : undefined);
}

// A hub has no nodes unless some have joined it.
const runsPods = () => isHub() === false || (isHub() && exists(kinds.nodes));

export const hasRecorder = () => Boolean(site()) || !isHub();
export const sectionsKnown = () => Boolean(site()) || ![runsPods(), offered(kinds.sites)].includes(undefined);

// A site's sections are fixed, so that its health can be shown without a request to it.
export function sections() {
  if (site()) return [HEALTH, DELIVERY, WORKLOADS, NODES, EVENTS, TIMELINE];
  if (!isHub()) return [FLEET, OVERVIEW, DELIVERY, WORKLOADS, NODES, EVENTS, TIMELINE];
  const fleet = [FLEET, ...offered(kinds.sites) ? [FLEET_APPLICATIONS] : [], ROLLOUTS];
  if (runsPods()) return [...fleet, OVERVIEW, DELIVERY, WORKLOADS, NODES, EVENTS];
  return [...fleet, exists(kinds.applications) ? {...DELIVERY, pages: ['applications', 'sources']} : SOURCES, EVENTS];
}

// Whether a search should look for this kind.
export const isListed = kind => sections().some(({pages}) => pages.includes(kind.plural)) && offered(kind);
export const pagesOf = section => section.pages.filter(page => !kinds[page] || offered(kinds[page]));
export const currentPage = () => path()[0] ?? (site() ? 'health' : sections().flatMap(pagesOf)[0]);

export function navigation() {
  const link = (section, page) =>
    page && h('a', {href: href(page), 'aria-current': section.pages.includes(currentPage())}, icon(section.pages[0]), section.title);
  return h('nav.sections', site() && h('a.back', {href: rootHref('sites')}, icon('back'), 'Fleet'),
    sectionsKnown() && sections().map(section => link(section, (site() ? section.pages : pagesOf(section))[0])));
}
