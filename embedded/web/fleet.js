// At a hub: the fleet with its roll-out, and what one site has told.
import {actions} from './actions.js';
import {h} from './dom.js';
import {count, revision, tone} from './format.js';
import {kinds, listOf, stateOf} from './kinds.js';
import {byLabels, entries, inChosenState, matching, objectTable, statesOf} from './lists.js';
import {placeOf, siteMap} from './map.js';
import {param} from './route.js';
import {badge, bar, card, empty, facts, filterBox, named, table, toggle, waiting} from './widgets.js';

function wave({name, sites = 0, updated = 0, healthy = 0, degraded = 0}) {
  const settled = healthy + degraded;
  return toggle('.wave', 'wave', name,
    h('b', name), h('small', degraded > 0 && h('span.bad', `${count(degraded)} degraded · `), `${count(healthy)} of ${count(sites)}`),
    bar([['good', healthy], ['bad', degraded], ['busy', updated - settled], ['rest', sites - Math.max(updated, settled)]]));
}

export function rollOut(fleet) {
  const status = fleet.status ?? {};
  return card(['Roll-out', badge(stateOf(kinds.fleets, fleet))],
    facts({Commit: revision(status.revision), 'Last complete': revision(status.stableRevision)}),
    status.message && h('p', revision(status.message)), h('.waves', status.waves?.map(wave)), actions(kinds.fleets, fleet));
}

export function fleetView() {
  const feed = listOf(kinds.sites, byLabels()), fleets = listOf(kinds.fleets), at = param('at'), chosenWave = param('wave');
  const found = matching(entries(kinds.sites, feed))
    .filter(entry => (!at || placeOf(entry) === at) && (!chosenWave || entry.object.status.wave === chosenWave));
  const chosen = inChosenState(found);
  return [
    h('.tiles', toggle('.tile', 'state', '', h('span', feed.loaded ? 'Sites' : 'Sites so far'), h('b', count(found.length))),
      statesOf(found).map(([state, n]) => toggle('.tile', 'state', state, h('span', h('i.dot', {class: tone(state)}), state), h('b', count(n))))),
    h('.split', siteMap(chosen, `fleet ${param('q')} ${at}`),
      fleets.items[0] ? rollOut(fleets.items[0]) : card('Roll-out', waiting(fleets) || empty('This hub follows no repository yet.'))),
    card('', h('.tools', filterBox('Filter sites, or label=value'),
      ['at', 'wave'].filter(param).map(name => toggle('.chip', name, param(name), `${name} ${param(name)} ×`))),
    waiting(feed) || objectTable(kinds.sites, chosen)),
  ];
}

export function siteParts({metadata, spec, status = {}}, feed) {
  const {applications = {}, pods = {}, nodes = [], troubles = []} = status;
  const part = (title, well = 0, total = 0, heads, rows) => card([title, h('small', `${well} of ${total} well`)],
    bar([['good', well], ['bad', total - well]]), rows?.length > 0 && table(heads, rows));
  return [
    status.state === 'Offline' && h('p.notice.warn', 'The site is unreachable. This is its last report.'),
    status.problem && h('p.notice.bad', status.problem),
    (status.held || status.waiting || spec.paused) && h('p.notice.warn', `It takes nothing new: ${status.held || status.waiting || 'it is paused'}`),
    h('.halves', h('.stack',
      part('Applications', applications.healthy, applications.total, ['Name', 'State', 'Message'],
        applications.others?.map(({name, state, message}) => [named('', name), badge(state), message])),
      part('Pods', pods.ready, pods.total, ['Name', 'State'], troubles.map(pod => [named('', pod.name, pod.namespace), badge(pod.reason)])),
      part('Nodes', nodes.filter(node => node.ready).length, nodes.length, ['Name', 'State'],
        nodes.map(node => [named('', node.name), badge(node.ready ? 'Ready' : 'NotReady')]))),
    spec.location && siteMap(entries(kinds.sites, feed), metadata.name)),
  ];
}
