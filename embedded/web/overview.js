// One cluster at a look.
import {h} from './dom.js';
import {count, tone} from './format.js';
import {kinds, listOf, offered} from './kinds.js';
import {entries, eventTable, events, worstFirst} from './lists.js';
import {href} from './route.js';
import {usageCard} from './usage.js';
import {badge, bar, card, empty, named, paged, tally, waiting} from './widgets.js';

const WATCHED = ['sites', 'fleets', 'nodes', 'applications', 'sources', 'rollouts', 'deployments', 'statefulsets', 'daemonsets', 'pods'];

function tile(all) {
  const {plural, title} = all[0].kind, states = all.map(({state}) => state);
  return h('a.tile', {href: href(plural)}, h('span', title),
    h('b', count(states.filter(state => tone(state) === 'good').length), h('small', ` of ${count(all.length)}`)),
    bar(tally(states).map(([state, n]) => [tone(state), n])));
}

export function overview() {
  const shown = WATCHED.map(plural => kinds[plural]).filter(offered), feeds = shown.map(kind => listOf(kind));
  const groups = shown.map((kind, i) => entries(kind, feeds[i])).filter(all => all.length), all = groups.flat();
  const troubles = all.filter(({state}) => ['bad', 'warn'].includes(tone(state))).sort(worstFirst);
  const row = ({kind, namespace, name, state, object: {status}}) => [
    named(href(kind.plural, namespace, name), name, [kind.kind, namespace].filter(Boolean).join(' · ')), badge(state),
    status?.message ?? status?.conditions?.find(c => c.status !== 'True' && c.message && (namespace || c.type === 'Ready'))?.message];
  const verdict = feeds.some(feed => feed.staleSince) ? 'The present state is unknown.' : 'All is well.';
  return [
    h('.tiles', groups.map(tile)),
    card('Needs attention', troubles.length ? paged(['Name', 'State', 'Why'], troubles, row, 8) : feeds.map(waiting).find(Boolean) ?? empty(verdict)),
    all.filter(({kind}) => kind === kinds.nodes).slice(0, 3).map(({object, name}) => usageCard(object, name)),
    card('Warnings', eventTable(events('type=Warning'), 6)),
  ];
}
